/** The workload on which a cart service is searched for what breaks it: changes of a line that are sent at once, and sent again until they are answered. */

import type { Workload } from '../../engine/search/workload.ts';
import type { Stage } from '../../engine/stage.ts';
import { Attendance, faultsOn, silencesOn, trialsOn } from '../service-search.ts';
import { instances, puts, sender, takesOut } from './cart.ts';
import { CartFloor, done } from './floor.ts';
import type { Change } from './naive.ts';

const [struck, other] = instances;
/** More often than a schedule has faults: so often a change is sent until it is answered. */
const tries = 6;
/** As many boundaries as an instance has with a few changes. */
const boundaries = 12;
const links = [`${struck}>carts`, ...instances.map((instance) => `${sender}>${instance}`)];

export function cartSearch(base: Pick<Workload, 'processes' | 'watch' | 'judge'>): Workload {
  return {
    ...base,
    faults: [
      ...faultsOn(struck, { boundaries, links: ['carts'] }),
      ...silencesOn(sender, { boundaries, links: [struck], most: 700 }),
    ],
    trials: trialsOn({ processes: [struck], callers: [sender], answers: links }),
    race: {
      rivals: [
        { process: struck, during: 'write' },
        { process: other, during: 'write' },
      ],
      commands: 3,
      play,
    },
    play,
  };
}

async function play(stage: Stage): Promise<void> {
  const floor = new CartFloor(stage);
  const attendance = new Attendance(stage);
  for (const instance of instances) attendance.keepRunning(instance, () => floor.run(instance));
  const send = async (change: Change): Promise<void> => {
    for (let i = 0; i < tries; i += 1) if (await attendance.carryOut(() => floor.send(change))) return;
  };
  // The second is sent while the first is on its way, and may overtake it.
  await Promise.all([puts, takesOut].map(send));
  // The shop does not remember whether it was answered the first time.
  await send(puts);
  await stage.look();
  await stage.told(done, () => floor.isSettled);
}
