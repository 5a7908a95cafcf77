/** Sends a second payment request while the first is still being processed. */

import {
  waitForCommands,
  waitForCompletion,
  waitUntilBlocked,
} from '../../course/workloads/services/wait-for-events.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { instances } from './instances.ts';

/**
 * The crash point just before the account is debited. If the code uses a lock or claims a key to prevent duplicates,
 * that step has already happened.
 */
export const beforeCharge: CrashPointFilter = { side: 'before', service: 'accounts', words: 'update account' };
/** An instance that sends this many queries is assumed to be polling for the first request's result. */
const pollingThreshold = 20;

/**
 * Pauses the first instance before it charges, until the second instance has responded, is blocked or is polling. Both
 * requests must get a response.
 */
export async function overlapPayments(
  stage: Stage,
  askFirst: () => Operation,
  askSecond: () => Operation,
): Promise<void> {
  const [one, two] = instances;
  const point = await stage.crashPoint(one, beforeCharge);
  const first = askFirst();
  const isPaused = await point.reached(first);
  const [over, waiting] = [waitForCompletion(stage, two, 'pay'), waitUntilBlocked(stage, two)];
  const polling = waitForCommands(stage, two, ['postgres.query', 'redis.get'], pollingThreshold);
  const second = askSecond();
  if (isPaused) {
    await Promise.race([over, waiting, polling, second.done]);
    point.release();
  }
  await Promise.all([first.ok(), second.ok()]);
}
