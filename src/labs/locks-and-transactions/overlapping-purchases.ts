/** Overlaps two purchases without assuming how the code under test synchronizes them. */

import { waitForEvent, waitUntilBlocked } from '../../course/workloads/services/wait-for-events.ts';
import { finishes } from '../../engine/search/workload/blocking.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import type { Purchase } from './purchase.ts';
import { instances } from './shop.ts';

/** An instance that sends a command this many times is assumed to be polling for a lock. */
const pollingThreshold = 3;
/** No event reports a wait for a Redis notification, so this many milliseconds of silence also count as waiting. */
const silenceMs = 3000;

interface Overlap {
  /** The point at which the first instance pauses. */
  readonly pause: CrashPointFilter;
  readonly purchases: readonly [Purchase, Purchase];
  /** Runs during the pause, before the second purchase starts. */
  meanwhile?(): Promise<void>;
}

/** Pauses the first purchase until the second has finished or is waiting, then lets both finish. */
export async function overlapPurchases(stage: Stage, { pause, purchases, meanwhile }: Overlap): Promise<void> {
  const [one, two] = instances;
  const point = await stage.crashPoint(one, pause);
  const first = stage.client(one).ask('buy', purchases[0]);
  await point.reached(first);
  await meanwhile?.();
  const second = stage.client(two).ask('buy', purchases[1]);
  if ((await untilStalled(stage, second)) === 'polling') {
    // Delay the next poll. Otherwise, chance would decide whether it lands between an early unlock and the commit.
    const nextPoll = await stage.crashPoint(two, { side: 'before', optional: true });
    await Promise.race([nextPoll.hit, untilStalled(stage, second)]);
    point.release();
    await untilStalled(stage, first);
    nextPoll.release();
  } else point.release();
  await Promise.all([first.done, second.done]);
  await retryAfterError(stage, first, purchases[0]);
  await retryAfterError(stage, second, purchases[1]);
}

/** Resolves when the operation has finished, is blocked or is polling. */
async function untilStalled(stage: Stage, { process, done }: Operation): Promise<'polling' | 'other'> {
  const counts = new Map<string, number>();
  let isPolling = false;
  const polling = waitForEvent(stage, (event) => {
    if (event.type !== 'invoke' || event.process !== process) return false;
    const command = JSON.stringify([event.operation, [event.value].flat()[0]]);
    counts.set(command, (counts.get(command) ?? 0) + 1);
    isPolling = counts.get(command) === pollingThreshold;
    return isPolling;
  });
  const stalled = Promise.race([done, polling, waitUntilBlocked(stage, process)]);
  // An instance is also silent while it is stopped at a breakpoint.
  await (stage.debugged === process ? stalled : finishes(stage, stalled, silenceMs));
  return isPolling ? 'polling' : 'other';
}

/** Code may report a conflict as an error. The customer then retries once, and that uncontended attempt must succeed. */
async function retryAfterError(stage: Stage, attempt: Operation, purchase: Purchase): Promise<void> {
  if ((await attempt.done).type === 'ok') return;
  await stage.refreshState();
  if (stage.latestValue('postgres', `orders/${purchase.order}`) !== null) return;
  await stage.client(attempt.process).ask('buy', purchase).ok();
}
