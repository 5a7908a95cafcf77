/** Two payments of which the second comes while the first is at work. */
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { waitForCommands, waitForCompletion, waitUntilBlocked } from '../../workloads/services/wait-for-events.ts';
import { instances } from './instances.ts';

/** The moment before the money is taken: whatever is done first to keep others out is done. */
export const beforeCharge: CrashPointFilter = { side: 'before', service: 'accounts', words: 'update account' };
/** Whoever looks so often looks until it sees something. */
const manyLooks = 20;

/** The first instance stands still before it charges, until the second has served its request or waits. Both have to be answered. */
export async function overlapPayments(
  stage: Stage,
  askFirst: () => Operation,
  askSecond: () => Operation,
): Promise<void> {
  const [one, two] = instances;
  const point = await stage.crashPoint(one, beforeCharge);
  const first = askFirst();
  const stands = await point.reached(first);
  const [over, waiting] = [waitForCompletion(stage, two, 'pay'), waitUntilBlocked(stage, two)];
  const looking = waitForCommands(stage, two, ['postgres.query', 'redis.get'], manyLooks);
  const second = askSecond();
  if (stands) {
    await Promise.race([over, waiting, looking, second.done]);
    point.release();
  }
  await Promise.all([first.ok(), second.ok()]);
}
