import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { blameOperation, intervalOf } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';

/**
 * Checks that `process` kept using its lock on `key` after reconnecting to the same session. Every write by the process
 * must succeed. The result is inconclusive if the workload requested no writes or a write's outcome is unknown.
 */
export function checkKeptAfterReconnect(events: readonly HistoryEvent[], key: string, process: string): CheckResult {
  const run = runModelOf(events);
  const writes = run.named('write', key).filter((one) => one.process === process);
  const skipped = writes.find(
    ({ completion }) => completion?.type === 'fail' || (completion?.type === 'ok' && completion.value === false),
  );
  if (skipped) {
    const { op } = skipped;
    const sentence = text(
      `${process} gave up ${key} and skipped its write, even though its session was alive and its node still existed.`,
      `${process} 的会话还活着，节点也还在，它却放弃了 ${key}，该写的没有写成。`,
    );
    return violated('gave-up-its-lock', sentence, { ...blameOperation(run, op, op), interval: intervalOf(skipped) });
  }
  const [first] = writes;
  if (!first) {
    const nothing = text(`${process} was never asked to write.`, `没有要求 ${process} 写入。`);
    return inconclusive('nothing-written', nothing);
  }
  const unsure = writes.find(({ completion }) => completion?.type !== 'ok');
  if (unsure) {
    const unknown = text(`The outcome of ${process}'s write is unknown.`, `${process} 的写入结果未知。`);
    return inconclusive('write-outcome-unknown', unknown, [unsure.op]);
  }
  const delay = formatDuration((first.completion?.time ?? first.from) - first.from);
  const sentence = text(
    `${process} lost its connection, but its session survived. It resumed after ${delay}, and no other client acquired ${key} in the meantime.`,
    `${process} 的连接断了，会话还在：${delay} 之后它继续使用 ${key}，期间没有其他客户端获得锁。`,
  );
  return passed('kept-its-lock', sentence);
}
