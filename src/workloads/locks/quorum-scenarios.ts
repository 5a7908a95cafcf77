/** Scripted scenarios for quorum locks, which must be acquired on a majority of servers. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { text } from '../../protocol/text.ts';
import { takeTurn } from './lock-scenarios.ts';

export function quorumScenarios(key: string, servers: readonly string[], lease: number): Scenario[] {
  const minority = Math.floor(servers.length / 2);
  const take = (stage: Stage, name: string) => takeTurn(stage, { key, lease, writes: false }, name, lease / 2);
  return [
    {
      id: 'partition',
      description: text(
        `A can reach only ${minority} masters, and B can reach only the rest.`,
        `A 只连得上 ${minority} 个节点，B 只连得上其余的。`,
      ),
      async run(stage) {
        const links = servers.map((server, i) => `${i < minority ? 'B' : 'A'}>${server}`);
        for (const link of links) await stage.fault('cut', link);
        const taken = Promise.all([take(stage, 'A'), take(stage, 'B')]);
        await Promise.race([taken, delay(2 * lease)]);
        for (const link of links) await stage.heal('cut', link);
        await taken;
      },
    },
    // The remaining servers still form a majority, so the `acquire` call must not throw.
    serversDown('minority-down', servers.slice(minority + 1), async (stage) => {
      for (const client of stage.clients) {
        const acquiring = client.invoke('acquire', key, lease);
        if ((await acquiring.done).type === 'fail') continue;
        await acquiring.ok();
        await client.invoke('release', key).done;
      }
    }),
    // A server that is down causes a connection error, which arrives sooner than a timeout. The client must not count
    // either kind of failure toward the quorum.
    serversDown('majority-down', servers.slice(minority), (stage) =>
      Promise.race([take(stage, 'A'), delay(2 * lease)]),
    ),
  ];
}

function serversDown(id: string, servers: readonly string[], run: (stage: Stage) => Promise<void>): Scenario {
  return {
    id,
    description: text(`${servers.length} masters are down.`, `${servers.length} 个节点宕机了。`),
    async run(stage) {
      for (const server of servers) await stage.fault('kill', server);
      await run(stage);
    },
  };
}
