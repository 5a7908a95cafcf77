import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { operationsOf, successfulAcquires } from '../../core/operations.ts';
import { analyzeHolds } from '../model/hold-intervals.ts';
import { queueOf } from '../model/znode-queue.ts';

export interface SessionEndOptions {
  /** The process that dies with the lock. */
  readonly dead: string;
  /** After how much silence the server ends a session, ms. */
  readonly timeout: number;
  /** How much later it may do so, and the next holder be in, ms: the server's tick, and a waiter's way. */
  readonly slack: number;
}

/**
 * Judges the crash of a holder of `key` whose lock goes with its session: the server must be heard to end it, and the next
 * to get in, within the session timeout and the slack. 'unknown' when it did not die with the lock.
 */
export function checkSessionExpiry(
  events: readonly HistoryEvent[],
  key: string,
  { dead, timeout, slack }: SessionEndOptions,
): CheckResult {
  const lost = analyzeHolds(events, key).holds.find(({ end, process }) => end === 'death' && process === dead);
  if (!lost) {
    const sentence = text(`${dead} did not die holding ${key}.`, `${dead} 并没有在持有 ${key} 时宕机。`);
    return inconclusive('nobody-died', sentence);
  }
  const died = lost.to;
  const node = queueOf(events, key).find(({ owner, to, from }) => owner === dead && from <= died && to > died);
  const next = successfulAcquires(operationsOf(events), key).find(
    ({ invoke, completion }) => invoke.process !== dead && completion.time > died,
  )?.completion;
  const limit = (timeout + slack) * 1e6;
  const end = events.at(-1)?.time ?? died;
  if (!next) {
    const tooSoon = end - died < limit;
    return {
      outcome: tooSoon ? 'unknown' : 'violated',
      name: tooSoon ? 'ended-too-soon' : 'never-recovered',
      sentence: text(
        `${dead} died holding ${key}, and nobody got it in the ${formatDuration(end - died)} after.`,
        `${dead} 持有 ${key} 时宕机，之后 ${formatDuration(end - died)} 里没有人拿到锁。`,
      ),
      operations: [lost.op],
      interval: { from: died, to: end },
    };
  }
  const waited = next.time - died;
  const proof = { operations: [lost.op, next.op], interval: { from: died, to: next.time } };
  if (waited > limit) {
    return {
      outcome: 'violated',
      name: 'recovered-late',
      sentence: text(
        `${dead} died holding ${key}; ${next.process} waited ${formatDuration(waited)}, far longer than a session timeout of ${formatDuration(timeout * 1e6)}.`,
        `${dead} 持有 ${key} 时宕机；${next.process} 等了 ${formatDuration(waited)}，远远超过 ${formatDuration(timeout * 1e6)} 的会话超时。`,
      ),
      ...proof,
    };
  }
  // Heard of a little later than the one whom it let in.
  const gone = formatDuration(Math.min(node?.to ?? next.time, next.time) - died);
  const sentence = text(
    `${dead} died holding ${key}: ZooKeeper ended its session ${gone} later (session timeout ${formatDuration(timeout * 1e6)}), and ${next.process} had the lock after ${formatDuration(waited)}.`,
    `${dead} 持有 ${key} 时宕机：ZooKeeper ${gone} 后结束了它的会话（会话超时 ${formatDuration(timeout * 1e6)}），${next.process} 在 ${formatDuration(waited)} 后拿到锁。`,
  );
  return passed('recovered', sentence, proof.operations);
}
