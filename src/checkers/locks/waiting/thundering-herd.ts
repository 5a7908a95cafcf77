import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { operationsOf } from '../../core/operations.ts';
import { handoversOf } from '../model/handovers.ts';

export interface HerdOptions {
  /** So many waiters a release may wake: the one that is next, and no more than one beside it. */
  readonly mostWoken: number;
}

/**
 * Whether a release of `key` wakes the one whose turn it is, or the herd: a waiter counts as woken when one of its watches
 * tells it of something between a release and the next, or when it asks then and watches nothing. 'unknown' when there never was more than one waiter.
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
    const sentence = text(`No two clients ever waited for ${key} at once.`, `从未有两个客户端同时在等 ${key}。`);
    return inconclusive('no-two-waiters', sentence);
  }
  if (largest.woken.length <= mostWoken) {
    const sentence = text(
      `No release woke more than ${largest.woken.length === 1 ? 'one waiter' : 'two waiters'}: ${count} handovers took ${wakeUps} wake-ups, and ${requests} requests each.`,
      `没有一次释放叫醒超过${largest.woken.length === 1 ? '一' : '两'}个等待者：${count} 次交接共叫醒 ${wakeUps} 次，每次 ${requests} 个请求。`,
    );
    return passed('no-herd', sentence);
  }
  const { release, next, woken, waiters } = largest;
  const vain = woken.find(({ op }) => op !== next?.op) ?? woken[0];
  const operations = operationsOf(events);
  return {
    outcome: 'violated',
    name: 'thundering-herd',
    sentence: text(
      `${release.process}'s release woke ${woken.length} of ${waiters} waiters, and only one could get in.`,
      `${release.process} 的一次释放叫醒了 ${waiters} 个等待者中的 ${woken.length} 个，而能进来的只有一个。`,
    ),
    cause: text(
      `Everybody waits for the same node: ${count} handovers took ${wakeUps} wake-ups, and ${requests} requests each.`,
      `一共交接 ${count} 次，叫醒 ${wakeUps} 次，每次交接 ${requests} 个请求：所有人等的是同一个节点。`,
    ),
    operations: [release.op, ...(next ? [next.op] : []), ...(vain ? [vain.op] : [])],
    ...(vain ? blame(operations, vain.request) : {}),
    interval: { from: release.time, to: largest.until },
  };
}
