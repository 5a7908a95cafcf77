/** Detects a lock that never expires, which blocks every other client if its holder freezes or crashes. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { blameLastCommand } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';
import type { Acquisition } from '../model/server-grants.ts';

/** A client that is still waiting after this many lease durations is assumed to wait forever. */
const maxLeasesWaited = 2;

/**
 * Detects a lock that has no server-side expiration and is still blocking a waiter long after the requested lease
 * should have ended. Session-based locks are exempt because they need no lease.
 */
export function checkMissingLease(
  events: readonly HistoryEvent[],
  key: string,
  acquisitions: readonly Acquisition[],
): CheckResult | undefined {
  const run = runModelOf(events);
  const end = run.end;
  for (const { invoke, grant } of acquisitions) {
    const requestedLease = Number(invoke.value) * 1e6;
    if (!grant || !(requestedLease > 0) || grant.state.left !== null || grant.state.session || grant.gone) continue;
    const waiting = run
      .named('acquire', key)
      .find(
        (other) =>
          other.process !== invoke.process &&
          other.completion === undefined &&
          end - Math.max(other.from, grant.state.time) > maxLeasesWaited * requestedLease,
      );
    if (!waiting) continue;
    const from = Math.max(waiting.from, grant.state.time);
    const [length, holder, waiter] = [formatElapsed('…', from, end), invoke.process, waiting.process];
    const sentence = text(
      `${holder} acquired ${key} without a lease. ${waiter} waited ${length.en} for the lock and would have waited forever.`,
      `${holder} 加锁 ${key} 时没有设租约：${waiter} 一直在等，${length['zh-cn']}，而且会永远等下去。`,
    );
    return violated('lock-without-lease', sentence, {
      cause: neverExpires(holder),
      operations: [invoke.op, waiting.op],
      ...blameLastCommand(run, invoke.op),
      interval: { from, to: end },
    });
  }
  return undefined;
}

export const neverExpires = (holder: string): Text =>
  text(
    `${holder}'s lock was never deleted, and a lock without a lease never expires.`,
    `${holder} 的锁一直没有被删除，而没有租约的锁永远不会过期。`,
  );
