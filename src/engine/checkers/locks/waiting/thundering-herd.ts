import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { operationsOf } from '../../../../common/run-model/operations.ts';
import { counted, text } from '../../../../common/text/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';
import { handoversOf } from '../model/handovers.ts';

/** Options for checking that releasing a lock does not wake too many waiters (a thundering herd). */
export interface HerdOptions {
  /**
   * Maximum number of waiters that may wake up when the lock is released. The limit should allow for the next waiter in
   * line and at most one more.
   */
  readonly mostWoken: number;
}

/**
 * Checks that releasing `key` wakes the next waiter instead of all waiters. A waiter counts as woken if, between two
 * releases, it receives a watch notification or polls without a watch. The result is inconclusive if there was never
 * more than one waiter.
 */
export function checkThunderingHerd(
  events: readonly HistoryEvent[],
  key: string,
  { mostWoken }: HerdOptions,
): CheckResult {
  const handovers = handoversOf(events, key);
  const [largest] = handovers.toSorted((a, b) => b.woken.length - a.woken.length);
  const wakeUps = handovers.reduce((sum, { woken }) => sum + woken.length, 0);
  const requests = (handovers.reduce((sum, one) => sum + one.requests, 0) / Math.max(1, handovers.length)).toFixed(1);
  const count = handovers.length;
  if (!largest?.woken.length || !handovers.some(({ waiters }) => waiters > 1)) {
    const sentence = text(
      `No release of ${key} woke a client while several clients were waiting.`,
      `没有出现多个客户端同时等待 ${key}、并由释放操作唤醒的情况。`,
    );
    return inconclusive('no-two-waiters', sentence);
  }
  const cost = `In total, ${counted(count, 'handoff')} caused ${counted(wakeUps, 'wakeup')}, with ${requests} requests per handoff.`;
  if (largest.woken.length <= mostWoken) {
    const sentence = text(
      `No release woke more than ${counted(largest.woken.length, 'waiter')}. ${cost}`,
      `每次释放最多唤醒 ${largest.woken.length} 个等待者：${count} 次交接共唤醒 ${wakeUps} 次，每次 ${requests} 个请求。`,
    );
    return passed('no-herd', sentence);
  }
  const { release, next, woken, waiters } = largest;
  const wasted = woken.find(({ op }) => op !== next?.op) ?? woken[0];
  const sentence = text(
    `${release.process}'s release woke ${woken.length === waiters ? 'all' : `${woken.length} of`} ${waiters} waiters, but only one could acquire the lock.`,
    `${release.process} 的一次释放唤醒了 ${waiters} 个等待者中的 ${woken.length} 个，而能进来的只有一个。`,
  );
  const cause = text(
    `All clients wait on the same node. ${cost}`,
    `一共交接 ${count} 次，唤醒 ${wakeUps} 次，每次交接 ${requests} 个请求：所有人等的是同一个节点。`,
  );
  return violated('thundering-herd', sentence, {
    cause,
    operations: [release.op, ...(next ? [next.op] : []), ...(wasted ? [wasted.op] : [])],
    ...blame(operationsOf(events), wasted?.request),
    interval: { from: release.time, to: largest.until },
  });
}
