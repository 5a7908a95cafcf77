/**
 * Defines the fault search for registry clients. The workload changes a service's address while a server is isolated.
 */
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

/** A fault can start at any of the first eight command boundaries, which span a few lookups. */
const boundaries = 8;
/**
 * The condition for ending a partition. After the address changes, the partition continues until the isolated server's
 * client completes one more lookup. The partition never lasts longer than `most` milliseconds.
 */
const partitionEnd = { moment: { when: 'succeeds', operation: 'lookup', nth: 2 }, most: 12_000 } as const;

/**
 * If a lookup sends no command for this many milliseconds, it is assumed to be waiting for the previous lookup. A
 * timeout is needed because no event reports this kind of waiting.
 */
const coalesceWaitMs = 100;

/**
 * The passing verdict to use when a client returned 'unknown' because of a fault. This verdict is safe because the
 * checker looks for stale reads before it reports an 'unknown' response.
 */
const excused: CheckResult = {
  outcome: 'holds',
  name: 'no-stale-read',
  sentence: text(
    "There were no stale reads. A client returned 'unknown' while it was affected by the fault.",
    '没有读到旧地址。故障影响期间，有客户端返回了“未知”。',
  ),
  operations: [],
};

/**
 * The maximum time to wait for commands that are still running after a lookup returns. The limit is needed because a
 * blocking query may wait for changes indefinitely.
 */
const idleWaitMs = 1000;

/** Isolates a follower while its client is idle. An in-flight write would block later reads and hide stale results. */
function cutWhileIdle(registry: Registry): Scenario {
  return {
    id: 'idle-follower-partitioned',
    description: text(
      'A follower is isolated while its client has no requests in flight. Then the service changes its address.',
      '客户端手头没有任何请求时，它连的 Follower 被断开了；随后服务换了地址。',
    ),
    async run(stage) {
      const clients = registry.servers.map(clientOf);
      const inFlight = new Set<number>();
      let changed = (): void => {};
      stage.listen((event) => {
        if (event.type === 'invoke' && clients.includes(event.process)) inFlight.add(event.op);
        if (isCompletion(event) && inFlight.delete(event.op)) changed();
      });
      const ensemble = await EnsembleHarness.begin(stage, registry);
      const idle = new Promise<void>((resolve) => {
        changed = () => inFlight.size === 0 && resolve();
        changed();
      });
      await Promise.race([idle, delay(idleWaitMs)]);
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
  // All clients run the same code, so process faults target only one client. Every server is isolated in turn, because
  // any server could be the leader.
  const client = clientOf(server);
  return {
    processes: base.processes,
    watch: base.watch,
    check(events) {
      const result = base.check(events);
      // A client may return 'unknown' during an election. The workload repeats every lookup afterward.
      const isExcused = result.name === 'needless-refusal' && events.some(({ type }) => type === 'fault');
      return isExcused ? excused : result;
    },
    faults: [
      ...processFaults(client, { boundaries, links: [server] }),
      {
        kind: 'cut',
        targets: servers.map((target) => ({ target, processes: [clientOf(target)] })),
        from: [{ when: 'crash-point', upTo: boundaries }],
        until: { most: partitionEnd.most },
        weight: 4,
      },
    ],
    scenarios: [
      {
        id: 'move-during-lookup',
        description: text(
          `The service changes its address while ${client} is handling a lookup, and then a second lookup arrives.`,
          `${client} 的上一次查询还没结束，服务就换了地址，接着又来了一次查询。`,
        ),
        async run(stage) {
          const ensemble = await EnsembleHarness.begin(stage, registry);
          const read = await stage.crashPoint(client, { side: 'after', words: 'payments' });
          const first = ensemble.startLookup(server);
          await read.reached(first);
          await ensemble.register(newAddress, ensemble.leader, servers);
          const second = ensemble.startLookup(server);
          await Promise.race([second.sent(server), second.done, delay(coalesceWaitMs)]).catch(() => {});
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
      first: [{ id: 'cut:server', targets: servers, until: partitionEnd }],
    }),
    async run(stage) {
      const ensemble = await EnsembleHarness.begin(stage, registry);
      await ensemble.move(newAddress);
      // Wait until a server reports the new address. The checker needs that report to detect stale reads, and the
      // report is recorded only after the registration has returned.
      await Promise.race(servers.map((one) => ensemble.waitForAddress(one, newAddress)));
      await Promise.all(servers.map((one) => ensemble.lookup(one)));
      for (const one of servers) {
        await ensemble.waitForAddress(one, newAddress);
        await ensemble.lookupUntilAnswered(one);
      }
    },
  };
}
