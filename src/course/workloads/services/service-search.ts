/** Helpers for the drivers and checkers of the labs that run services. */

import type { ServerState } from '../../../common/protocol/history.ts';
import { text } from '../../../common/text/text.ts';
import type { CheckResult } from '../../../engine/checkers/core/check-result.ts';
import { inconclusive } from '../../../engine/checkers/core/check-result.ts';
import type { Race } from '../../../engine/search/interleavings.ts';
import type { Stage } from '../../../engine/stage/stage.ts';

/**
 * The maximum number of attempts per workload operation. This limit is higher than the number of faults in any
 * schedule.
 */
export const maxAttempts = 6;

/**
 * Starts tracking the keys whose latest state satisfies `isOpen`. The returned set is initially empty and is updated as
 * servers report their state.
 */
export function openKeys(stage: Stage, isOpen: (state: ServerState) => boolean): ReadonlySet<string> {
  const keys = new Set<string>();
  stage.listen((event) => {
    if (event.type !== 'state') return;
    const name = `${event.service} ${event.key}`;
    if (event.value !== null && isOpen(event as ServerState)) keys.add(name);
    else keys.delete(name);
  });
  return keys;
}

/** Repeats `recover` until no key is open. A delayed command can open a key after the first pass. */
export async function recoverUntilClosed(
  stage: Stage,
  open: ReadonlySet<string>,
  recover: () => Promise<unknown>,
): Promise<void> {
  for (let i = 0; i < maxAttempts && (i === 0 || open.size > 0); i++) {
    await recover();
    await stage.refreshState();
  }
}

/**
 * Returns an inconclusive result for an unfinished order. The result is not a failure, because the order may simply
 * have needed more time on a busy machine.
 */
export function stillInProgress(id: string): CheckResult {
  const sentence = text(
    `${id} was still in progress when the run ended, so its outcome is unknown.`,
    `运行结束时 ${id} 还在进行中，结果未知。`,
  );
  return inconclusive('still-under-way', sentence);
}

/** Sends a request, and runs recovery as soon as the race has started or the request has completed. */
export const raceWithRecovery: Race['run'] = (_stage, started, requests) => {
  const ordering = requests.send('ordinary');
  return Promise.all([ordering, Promise.race([started, ordering]).then(() => requests.recover())]);
};
