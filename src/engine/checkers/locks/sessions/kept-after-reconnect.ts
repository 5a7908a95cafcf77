import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { text } from '../../../../common/text/text.ts';
import { blameOperation, intervalOf } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';
import { explainResponse } from '../../core/explain-response.ts';
import { sentWrite } from '../fencing/store-writes.ts';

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
    const mistaken = text(
      `${process} treated a dropped connection as a lost lock. A ZooKeeper lock lasts until the session expires.`,
      `${process} 把连接中断当成了丢锁。ZooKeeper 的锁在会话过期之前一直有效。`,
    );
    const cause = sentWrite(run, skipped) ? explainResponse(run.operations, op).cause : mistaken;
    const interval = intervalOf(skipped);
    return violated('gave-up-its-lock', sentence, { cause, ...blameOperation(run, op, op), interval });
  }
  if (writes.length === 0) {
    const nothing = text(`${process} was never asked to write.`, `没有要求 ${process} 写入。`);
    return inconclusive('nothing-written', nothing);
  }
  const unsure = writes.find(({ completion }) => completion?.type !== 'ok');
  if (unsure) {
    const unknown = text(`The outcome of ${process}'s write is unknown.`, `${process} 的写入结果未知。`);
    return inconclusive('write-outcome-unknown', unknown, [unsure.op]);
  }
  const sentence = text(
    `${process} kept the lock through a dropped connection and finished its write.`,
    `连接中断过，但 ${process} 保住了锁并完成了写入。`,
  );
  const cause = text(
    `A ZooKeeper lock belongs to the session, not the connection. ${process} reconnected before the session timed out, so its znode stayed in place.`,
    `ZooKeeper 的锁属于会话，而不是连接。${process} 在会话超时之前重连成功，所以它的节点一直都在。`,
  );
  return { ...passed('kept-its-lock', sentence), cause };
}
