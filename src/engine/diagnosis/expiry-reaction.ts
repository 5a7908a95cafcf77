/**
 * Finds a key that expired in a time skip, and the line that set its TTL. TTLs are read from the commands, because a
 * history records the state of only the keys that the lab watches.
 */
import { formatDuration } from '../../common/protocol/duration.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import { text } from '../../common/protocol/text.ts';
import type { Evidence, Finding } from './evidence.ts';
import { commandText, exchangeText, phrase, quote, sentences, taskText } from './phrases.ts';
import type { Command } from './trace.ts';

interface Ttl {
  readonly key: string;
  /** In nanoseconds. */
  readonly length: number;
  readonly command: Command;
  readonly line: SourceLine | undefined;
}

const argumentsOf = ({ invoke: { value } }: Command): string[] => (Array.isArray(value) ? value.map(String) : []);

export function expiryReaction(evidence: Evidence): Finding | undefined {
  const { faults, commands, tasks } = evidence;
  const locks = new Set(
    // A library can add a prefix to the lock's key.
    tasks.flatMap(({ invoke, commands }) => [
      invoke.key,
      ...commands
        .filter(
          (one) =>
            invoke.operation === 'acquire' &&
            argumentsOf(one).includes('NX') &&
            argumentsOf(one).includes(String(invoke.value)),
        )
        .map((one) => one.invoke.key),
    ]),
  );
  for (const skip of faults.filter(({ fault }) => fault === 'time-skip').toReversed()) {
    const sent = commands.filter(({ invoke, outcome }) => invoke.time < skip.time && outcome === 'ok');
    const latest = new Map(sent.flatMap((one) => ttlsOf(evidence, one)).map((ttl) => [ttl.key, ttl]));
    for (const { key, length, command, line } of [...latest.values()].sort((a, b) => b.length - a.length)) {
      const uses = commands.filter((one) => one.invoke.time > command.invoke.time && argumentsOf(one).includes(key));
      const next = uses.find(({ invoke }) => invoke.time > skip.time);
      const isCanceled = uses.some(
        ({ invoke, name, outcome }) =>
          invoke.time < skip.time && outcome === 'ok' && /^(DEL|UNLINK|PERSIST|SET)$/.test(name),
      );
      // A lock's lease is meant to expire.
      if (locks.has(key) || isCanceled || !next || next.invoke.time < skip.until) continue;
      if (next.invoke.time - command.invoke.time + (skip.length ?? 0) < length) continue;
      const reaction = sentences(
        phrase(
          '{0} set a TTL of {1} on {2}, so the key expired.',
          '{0} 给 {2} 设置了 {1} 的 TTL，这个键因此过期。',
          commandText({ ...command, line }),
          formatDuration(length),
          quote(key),
        ),
        phrase(
          'Later, {0} used the key again, and {1}.',
          '之后 {0} 再次使用这个键，{1}。',
          taskText(next.task),
          exchangeText(next),
        ),
      );
      const advice = text(
        'The code still relies on this key after it expires. Keep the information somewhere that does not expire.',
        '这个键过期后，代码仍然依赖它。请把这些信息存到不会过期的地方。',
      );
      return { reaction, advice, task: next.task, command, line, time: skip.time, isMistake: true, isOrigin: true };
    }
  }
  return undefined;
}

function ttlsOf({ index }: Evidence, command: Command): Ttl[] {
  const args = argumentsOf(command);
  if (command.name !== 'EVAL') return ttlIn([command.name, ...args], command, command.line);
  const resolve = (word: string): string => {
    const [, list, position] = /(KEYS|ARGV)\[(\d+)\]/.exec(word) ?? [];
    if (!list) return word.replace(/["'\\\s]/g, '');
    return args[1 + Number(position) + (list === 'ARGV' ? Number(args[1]) : 0)] ?? '';
  };
  // Prefer the source text, because a history truncates long scripts.
  const lines = index.scriptOf(command.code) ?? [{ code: command.code, line: command.line }];
  return lines.flatMap(({ code, line }) =>
    [...code.matchAll(/call\(([^)]*)\)/g)].flatMap(([, words = '']) =>
      ttlIn(words.split(',').map(resolve), command, line),
    ),
  );
}

function ttlIn([name = '', key = '', ...rest]: readonly string[], command: Command, line: Ttl['line']): Ttl[] {
  const words = [name, ...(/^(set|getex|p?expire|p?setex)$/i.test(name) ? rest : [])];
  const at = words.findIndex((word) => /^(p?expire|p?setex|[pe]x)$/i.test(word));
  const length = Number(words[at + 1]) * (/^p/i.test(words[at] ?? '') ? 1e6 : 1e9);
  return at !== -1 && length > 0 ? [{ key, length, command, line }] : [];
}
