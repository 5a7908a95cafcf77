/**
 * Finds a key that expired in a time skip, and the line that set its TTL. TTLs are read from the commands, because a
 * history records the state of only the keys that the lab watches.
 */
import { hasTrait } from '../../common/commands/traits.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import { argumentsOf } from '../../common/run-model/json-rows.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { text } from '../../common/text/text.ts';
import type { Evidence, Reaction } from './evidence.ts';
import { commandText, exchangeText, phrase, quote, sentences, taskText } from './phrases.ts';
import type { Command } from './trace.ts';

interface Ttl {
  readonly key: string;
  /** In nanoseconds. */
  readonly length: number;
  readonly command: Command;
  readonly line: SourceLine | undefined;
}

const wordsOf = (command: Command): string[] => argumentsOf(command).map(String);

export function expiryReaction(evidence: Evidence): Reaction | undefined {
  const { run, commands, tasks } = evidence;
  // A library can add a prefix to the lock's key.
  const setsLock = (one: Command): boolean =>
    one.task.name === 'acquire' && wordsOf(one).includes('NX') && wordsOf(one).includes(String(one.task.args));
  const locks = new Set([...tasks, ...commands.filter(setsLock)].map(({ key }) => key));
  for (const skip of run.faultsOf('time-skip').toReversed()) {
    const sent = commands.filter(({ invoke, outcome }) => invoke.time < skip.from && outcome === 'ok');
    const latest = new Map(sent.flatMap((one) => ttlsOf(evidence, one)).map((ttl) => [ttl.key, ttl]));
    for (const { key, length, command, line } of [...latest.values()].sort((a, b) => b.length - a.length)) {
      const uses = commands.filter((one) => one.from > command.from && wordsOf(one).includes(key));
      const next = uses.find(({ from }) => from > skip.from);
      const isCanceled = uses.some(
        ({ invoke, operation, name, outcome }) =>
          invoke.time < skip.from &&
          outcome === 'ok' &&
          (hasTrait(operation, 'deletes') || name === 'PERSIST' || name === 'SET'),
      );
      // A lock's lease is meant to expire.
      if (locks.has(key) || isCanceled || !next || next.from < skip.to) continue;
      if (next.from - command.from + (skip.length ?? 0) < length) continue;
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
      return { reaction, advice, task: next.task, command, line, time: skip.from, isMistake: true, isOrigin: true };
    }
  }
  return undefined;
}

function ttlsOf({ index }: Evidence, command: Command): Ttl[] {
  const args = wordsOf(command);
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
