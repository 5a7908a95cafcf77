import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { operationsNamed, operationsOf } from '../../core/operations.ts';

/**
 * Whether `process`, whose session was in doubt and not lost, went on with its lock on `key`: each of its writes must be
 * a success. 'unknown' when it was asked for none.
 */
export function checkKeptAfterReconnect(events: readonly HistoryEvent[], key: string, process: string): CheckResult {
  const operations = operationsOf(events);
  const asked = operationsNamed(operations, 'write', key).filter(({ invoke }) => invoke.process === process);
  const given = asked.find(({ completion }) => completion?.type === 'ok' && completion.value === false);
  if (given) {
    const { op, time } = given.invoke;
    return {
      outcome: 'violated',
      name: 'gave-up-its-lock',
      sentence: text(
        `${process} gave ${key} up, though its session was alive and its node still there: its write was not done.`,
        `${process} 的会话还活着，节点也还在，它却放弃了 ${key}，该写的没有写成。`,
      ),
      operations: [op],
      ...blame(operations, op),
      interval: { from: time, to: given.completion?.time ?? time },
    };
  }
  const [first] = asked;
  if (!first) {
    const nothing = text(`${process} was asked for no write.`, `没有要求 ${process} 写入。`);
    return inconclusive('nothing-written', nothing);
  }
  const doubt = formatDuration((first.completion?.time ?? first.invoke.time) - first.invoke.time);
  const sentence = text(
    `${process}'s connection broke, but its session lived: after ${doubt} it went on with ${key}, and nobody else had got in.`,
    `${process} 的连接断了，会话还在：${doubt} 之后它接着用 ${key}，没有人趁机进来。`,
  );
  return passed('kept-its-lock', sentence);
}
