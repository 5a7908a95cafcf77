/** The workload on which the exercise, the client of Eureka, is searched for what breaks it. The other two have labs of their own. */
import type { Workload } from '../../engine/search/workload.ts';
import type { Stage } from '../../engine/stage.ts';
import { text } from '../../protocol/text.ts';
import { isAnswer } from '../registry.ts';
import { Attendance, faultsOn, maxAttempts, trialsOn } from '../service-search.ts';
import { first, moved, SystemsFloor } from './floor.ts';
import { judge } from './judge.ts';
import { eureka } from './systems.ts';

const { client, servers, last } = eureka;
const links = servers.map((server) => `${client}>${server}`);
/** As many as it has with two questions. */
const boundaries = 8;

export function lookupSearch({ processes, watch }: Pick<Workload, 'processes' | 'watch'>): Workload {
  return {
    processes: processes.filter(({ name }) => name === client || name === 'payments'),
    watch,
    faults: faultsOn(client, { boundaries, links: servers }),
    situations: [
      {
        id: 'move-during-partition',
        words: text(
          `The service moves while ${last} is cut off. Then ${client} loses one server, and then the other.`,
          `${last} 被断开期间，服务换了地址。随后 ${client} 轮流连不上其中一台。`,
        ),
        play: apart,
      },
    ],
    trials: trialsOn({ processes: [client], answers: links }),
    judge: (events) => judge(events, [eureka]),
    async play(stage) {
      const floor = new SystemsFloor(stage);
      const attendance = new Attendance(stage);
      for (const address of [first, moved]) {
        await floor.register(eureka, address, servers);
        for (let i = 0; i < maxAttempts; i += 1) {
          await attendance.back();
          if (isAnswer((await floor.lookup(eureka).done).value)) break;
        }
      }
    },
  };
}

async function apart(stage: Stage): Promise<void> {
  const floor = new SystemsFloor(stage);
  await floor.register(eureka, first, servers);
  await floor.lookupUntilAnswered(eureka);
  await floor.cut(eureka);
  await floor.register(eureka, moved, servers.slice(0, -1));
  // First without the server that knows, so that the client cannot have heard of it.
  for (const link of links) {
    await stage.fault('cut', link);
    await floor.lookup(eureka).done;
    await stage.heal('cut', link);
    await floor.lookup(eureka).done;
  }
  await stage.heal('cut', last);
  await floor.have(eureka, servers, moved);
}
