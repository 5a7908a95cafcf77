/** A lock that no server lets run out: whoever stands still or dies with it keeps everybody out. */

import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { lastCommandOf, operationsNamed, operationsOf } from '../../core/operations.ts';
import type { Acquisition } from '../model/server-grants.ts';

/** After so many of the leases that were asked for, who still waits would wait for ever. */
const maxLeasesWaited = 2;

/**
 * Finds an acquire that is under way still, behind a lock that was to last for so long, had no lease at its server, and was
 * there well after that. A lock that goes with a session needs none.
 */
export function checkMissingLease(
  events: readonly HistoryEvent[],
  key: string,
  acquisitions: readonly Acquisition[],
): CheckResult | undefined {
  const operations = operationsOf(events);
  const end = events.reduce((latest, { time }) => Math.max(latest, time), 0);
  for (const { invoke, grant } of acquisitions) {
    const asked = Number(invoke.value) * 1e6;
    if (!grant || !(asked > 0) || grant.state.left !== null || grant.state.session || grant.gone) continue;
    const waiting = operationsNamed(operations, 'acquire', key).find(
      (other) =>
        other.invoke.process !== invoke.process &&
        other.completion === undefined &&
        end - Math.max(other.invoke.time, grant.state.time) > maxLeasesWaited * asked,
    );
    if (!waiting) continue;
    const from = Math.max(waiting.invoke.time, grant.state.time);
    const [length, holder, waiter] = [formatDuration(end - from), invoke.process, waiting.invoke.process];
    return {
      outcome: 'violated',
      name: 'lock-without-lease',
      sentence: text(
        `${holder} took ${key} without a lease: ${waiter} waited ${length} for it, and would have waited for ever.`,
        `${holder} 加锁 ${key} 时没有设租约：${waiter} 等了 ${length}，而且会一直等下去。`,
      ),
      operations: [invoke.op, waiting.invoke.op],
      ...blame(operations, lastCommandOf(operations, invoke.op)),
      interval: { from, to: end },
    };
  }
  return undefined;
}
