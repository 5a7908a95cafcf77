/** The workload on which whoever asks a registry is searched for what breaks it: the service moves while a server is cut off. */
import { setTimeout as delay } from 'node:timers/promises';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import { isCompletion } from '../../engine/stage/stage.ts';
import { text } from '../../protocol/text.ts';
import { faultCasesFor, processFaults } from '../services/service-search.ts';
import { EnsembleHarness } from './ensemble-harness.ts';
import { newAddress, type RegistryScene } from './partition-scenes.ts';
import { clientOf, type Registry } from './registry.ts';

/** As many boundaries as a client has with a few questions. */
const boundaries = 8;
/** A server is cut off until its client has told where the service is after it has moved, or for so long, ms. */
const apart = { moment: { when: 'succeeds', operation: 'lookup', nth: 2 }, most: 12_000 } as const;

/** A question that has sent nothing after so long waits for the one before it; no event tells that. ms */
const toJoin = 100;

/** What is out of date is looked for before what was refused. */
const excused: CheckResult = {
  outcome: 'holds',
  name: 'no-stale-read',
  sentence: text(
    'No answer was out of date. While the fault was felt, a client said that it did not know.',
    '没有读到旧地址。故障影响期间，有客户端回答了不知道。',
  ),
  operations: [],
};

/** What a client has sent after its answer is waited for so long, ms: a query that watches has no end. */
const toTrail = 1000;

/** A write that is under way when its server is cut off keeps back the reads behind it, and so hides that they would be stale. */
function cutWhileIdle(registry: Registry): Scenario {
  return {
    id: 'idle-follower-partitioned',
    description: text(
      'A follower is cut off while its client has nothing under way. Then the service moves.',
      '客户端手头没有任何请求时，它连的 Follower 被断开了；随后服务换了地址。',
    ),
    async run(stage) {
      const clients = registry.servers.map(clientOf);
      const underWay = new Set<number>();
      let changed = (): void => {};
      stage.listen((event) => {
        if (event.type === 'invoke' && clients.includes(event.process)) underWay.add(event.op);
        if (isCompletion(event) && underWay.delete(event.op)) changed();
      });
      const ensemble = await EnsembleHarness.begin(stage, registry);
      const idle = new Promise<void>((resolve) => {
        changed = () => underWay.size === 0 && resolve();
        changed();
      });
      await Promise.race([idle, delay(toTrail)]);
      const [cut = '', other = ''] = ensemble.followers;
      await stage.fault('cut', cut);
      await ensemble.register(newAddress, ensemble.leader, [ensemble.leader, other]);
      await ensemble.lookup(cut);
      await stage.heal('cut', cut);
      await ensemble.waitForAddress(cut, newAddress);
      await ensemble.lookupUntilAnswered(cut);
    },
  };
}

export function registrySearch(
  registry: Registry,
  base: Pick<RegistryScene, 'processes' | 'watch' | 'check'>,
): LabSearch {
  const { servers } = registry;
  const [server = ''] = servers;
  // All are the same code. One of them is struck itself; each loses its server, since one of these leads.
  const client = clientOf(server);
  return {
    processes: base.processes,
    watch: base.watch,
    check(events) {
      const result = base.check(events);
      // While the servers look for a leader, who is told that nobody knows may say so; all are asked again afterwards.
      const isExcused = result.name === 'needless-refusal' && events.some(({ type }) => type === 'fault');
      return isExcused ? excused : result;
    },
    faults: [
      ...processFaults(client, { boundaries, links: [server] }),
      {
        kind: 'cut',
        targets: servers.map((target) => ({ target, processes: [clientOf(target)] })),
        from: [{ when: 'crash-point', upTo: boundaries }],
        until: { most: apart.most },
        weight: 4,
      },
    ],
    scenarios: [
      {
        id: 'move-during-lookup',
        description: text(
          `The service moves while ${client} is at a question, and then it is asked another.`,
          `${client} 还没答完上一问，服务就换了地址，接着它又被问了一次。`,
        ),
        async run(stage) {
          const ensemble = await EnsembleHarness.begin(stage, registry);
          const read = await stage.crashPoint(client, { side: 'after', words: 'payments' });
          const first = ensemble.startLookup(server);
          await read.reached(first);
          await ensemble.register(newAddress, ensemble.leader, servers);
          const second = ensemble.startLookup(server);
          await Promise.race([second.sent(server), second.done, delay(toJoin)]).catch(() => {});
          read.release();
          await Promise.all([first.done, second.done]);
        },
      },
      cutWhileIdle(registry),
    ],
    faultCases: faultCasesFor({
      processes: [client],
      callers: servers.filter((one) => one !== server).map(clientOf),
      answers: [`${client}>${server}`],
      first: [{ id: 'cut:server', targets: servers, until: apart }],
    }),
    async run(stage) {
      const ensemble = await EnsembleHarness.begin(stage, registry);
      await ensemble.move(newAddress);
      // An answer is stale only by a server's word, which comes later than the reply to the move.
      await Promise.race(servers.map((one) => ensemble.waitForAddress(one, newAddress)));
      await Promise.all(servers.map((one) => ensemble.lookup(one)));
      for (const one of servers) {
        await ensemble.waitForAddress(one, newAddress);
        await ensemble.lookupUntilAnswered(one);
      }
    },
  };
}
