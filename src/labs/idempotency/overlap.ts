/** Two payments of which the second comes while the first is at work. */
import type { Where } from '../../engine/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage.ts';
import { asked, firstServed, waits } from '../moments.ts';
import { instances } from './instances.ts';

/** The moment before the money is taken: whatever is done first to keep others out is done. */
export const beforeCharge: Where = { side: 'before', service: 'accounts', words: 'update account' };
/** Whoever looks so often looks until it sees something. */
const manyLooks = 20;

/** The first instance stands still before it charges, until the second has served its request or waits. Both have to be answered. */
export async function overlap(stage: Stage, askFirst: () => Operation, askSecond: () => Operation): Promise<void> {
  const [one, two] = instances;
  const point = await stage.crashPoint(one, beforeCharge);
  const first = askFirst();
  const stands = await point.reached(first);
  const [over, waiting] = [firstServed(stage, two, 'pay'), waits(stage, two)];
  const looking = asked(stage, two, ['postgres.query', 'redis.get'], manyLooks);
  const second = askSecond();
  if (stands) {
    await Promise.race([over, waiting, looking, second.done]);
    point.letGo();
  }
  await Promise.all([first.ok(), second.ok()]);
}
