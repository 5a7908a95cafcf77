/** Words that several verdicts share, in both languages. */
import { isStatement, verbOf } from '../protocol/commands.ts';
import { formatDuration } from '../protocol/duration.ts';
import type { Invoke } from '../protocol/history.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';
import type { Exclusion } from './mutual-exclusion.ts';

/** How people call a command: 'redis.del' is DEL; an operation of a client stays as it is. */
export function commandName(operation: string): string {
  return operation.includes('.') ? operation.slice(operation.lastIndexOf('.') + 1).toUpperCase() : operation;
}

/** How people call a command with what it does: a statement of SQL by its verb, 'COMMIT PREPARED'. */
export function commandPhrase({ operation, value }: Pick<Invoke, 'operation' | 'value'>): string {
  const [statement] = Array.isArray(value) ? value : [];
  if (!isStatement(operation) || typeof statement !== 'string') return commandName(operation);
  return verbOf(statement);
}

/** 'orders, inventory and accounts' */
export function listing(names: readonly string[]): Text {
  const [last = '', ...others] = names.toReversed();
  if (others.length === 0) return text(last, last);
  const before = others.toReversed();
  return text(`${before.join(', ')} and ${last}`, `${before.join('、')} 和 ${last}`);
}

/** The verdict on mutual exclusion, as a colleague would say it. */
export function exclusionSentence({ key, violation, acquisitions, unknown }: Exclusion): Text {
  if (violation !== undefined) {
    const { first, second } = violation;
    const length = formatDuration(violation.to - violation.from);
    return text(
      `${first.process} and ${second.process} both held ${key} for ${length}.`,
      `${first.process} 和 ${second.process} 同时持有 ${key}，长达 ${length}。`,
    );
  }
  if (acquisitions === 0) return text(`Nobody ever got ${key}.`, `从头到尾没有人拿到过 ${key}。`);
  const extra = unknownPart(unknown);
  if (acquisitions === 1) {
    return text(
      `${key} had one holder at a time: it was taken once${extra.en}.`,
      `${key} 从未被两个人同时持有：加锁成功 1 次${extra['zh-cn']}。`,
    );
  }
  return text(
    `${key} had one holder at a time: it was taken ${acquisitions} times${extra.en}.`,
    `${key} 从未被两个人同时持有：加锁成功 ${acquisitions} 次，一次一个${extra['zh-cn']}。`,
  );
}

function unknownPart(unknown: number): Text {
  if (unknown === 0) return text('', '');
  return text(` (the outcome of ${unknown} more is unknown)`, `（另有 ${unknown} 次结果未知）`);
}
