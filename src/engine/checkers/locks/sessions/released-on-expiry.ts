import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';
import { findRecovery } from '../leases/crash-recovery.ts';
import { queueOf } from '../model/znode-queue.ts';

/** Options for checking that a crashed holder's lock becomes available when its session expires. */
export interface SessionEndOptions {
  /** The process that crashes while holding the lock. */
  readonly dead: string;
  /** Session timeout in milliseconds. */
  readonly timeout: number;
  /**
   * Extra time allowed after the session timeout, in milliseconds. It covers one server tick and one round trip by the
   * next waiter.
   */
  readonly slack: number;
}

/**
 * Checks that the session-based lock `key` becomes available after its holder crashes. The next client must acquire the
 * lock within `timeout + slack` ms. The result is inconclusive if the process did not crash while holding the lock or
 * if the run ended too soon.
 */
export function checkSessionExpiry(
  events: readonly HistoryEvent[],
  key: string,
  { dead, timeout, slack }: SessionEndOptions,
): CheckResult {
  const lost = findRecovery(events, key, dead);
  if (!lost) {
    const sentence = text(`${dead} did not crash while holding ${key}.`, `${dead} 并没有在持有 ${key} 时宕机。`);
    return inconclusive('nobody-died', sentence);
  }
  const { killedAt: died, next } = lost;
  const node = queueOf(events, key).find(({ owner, to, from }) => owner === dead && from <= died && to > died);
  const limit = (timeout + slack) * 1e6;
  const { end } = runModelOf(events);
  if (!next) {
    const tooSoon = end - died < limit;
    return {
      outcome: tooSoon ? 'unknown' : 'violated',
      name: tooSoon ? 'ended-too-soon' : 'never-recovered',
      sentence: text(
        `${dead} crashed while holding ${key}, and no client acquired the lock in the next ${formatDuration(end - died)}.`,
        `${dead} 持有 ${key} 时宕机，之后 ${formatDuration(end - died)} 里没有人拿到锁。`,
      ),
      operations: [lost.op],
      interval: { from: died, to: end },
    };
  }
  const { waited } = next;
  const proof = { operations: [lost.op, next.op], interval: { from: died, to: next.acquiredAt } };
  if (waited > limit) {
    const sentence = text(
      `${dead} crashed while holding ${key}. ${next.process} waited ${formatDuration(waited)}, far longer than the session timeout of ${formatDuration(timeout * 1e6)}.`,
      `${dead} 持有 ${key} 时宕机；${next.process} 等了 ${formatDuration(waited)}，远远超过 ${formatDuration(timeout * 1e6)} 的会话超时。`,
    );
    return violated('recovered-late', sentence, proof);
  }
  // The node's deletion may be observed slightly later than the acquisition that it unblocked.
  const gone = formatDuration(Math.min(node?.to ?? next.acquiredAt, next.acquiredAt) - died);
  const sentence = text(
    `${dead} crashed while holding ${key}. Its ZooKeeper session expired ${gone} later (session timeout ${formatDuration(timeout * 1e6)}), and ${next.process} acquired the lock ${formatDuration(waited)} after the crash.`,
    `${dead} 持有 ${key} 时宕机：ZooKeeper ${gone} 后结束了它的会话（会话超时 ${formatDuration(timeout * 1e6)}），${next.process} 在 ${formatDuration(waited)} 后拿到锁。`,
  );
  return passed('recovered', sentence, proof.operations);
}
