/** Extends the registry fault search with a scenario in which Consul briefly has two leaders. */
import { setTimeout as delay } from 'node:timers/promises';
import type { HistoryEvent } from '../../common/protocol/history.ts';
import { activeFaults } from '../../common/run-model/history-indexes.ts';
import { lastCommandOf, operationsOf } from '../../common/run-model/operations.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { EnsembleHarness } from '../../course/workloads/registry/ensemble-harness.ts';
import { lookupsOf } from '../../course/workloads/registry/lookup-history.ts';
import { newAddress, type RegistryScene } from '../../course/workloads/registry/partition-scenes.ts';
import { type Registry, roleKey } from '../../course/workloads/registry/registry.ts';
import { registrySearch } from '../../course/workloads/registry/registry-search.ts';
import { blame } from '../../engine/checkers/core/blame.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { violated } from '../../engine/checkers/core/check-result.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { maxLag } from '../../engine/scheduling/concurrency-limit.ts';
import type { Scenario } from '../../engine/search/scenario.ts';

/** Pause in milliseconds. It exceeds the heartbeat timeout set in `src/servers/consul/executable.ts`. */
const longPause = 4200;
/**
 * How long to let a server process messages that arrived before the partition. A fixed delay is needed because no event
 * signals that processing has finished.
 */
const drainMs = 150;

/**
 * Returns whether the first lookup after the address change came too late. A lookup is too late if the old leader has
 * already stepped down or is about to step down.
 */
function askedTooLate(events: readonly HistoryEvent[]): boolean {
  const model = runModelOf(events);
  const move = model.states.find(({ value }) => value === newAddress);
  const asked = move && model.named('lookup').find(({ from }) => from > move.time);
  if (!asked) return true;
  const reached = asked.from + maxLag * 1e6;
  const roles = model.statesOf(roleKey).filter(({ time }) => time < reached);
  const latest = new Map(roles.map(({ service, value }) => [service, value]));
  return [...latest.values()].filter((value) => value === 'leader').length < 2;
}

/**
 * Finds a read that relied on the leader's lease instead of a quorum. If the lease expires before the follower
 * restarts, the cluster never has two leaders at once. In that case, the unconfirmed read is the only evidence of the
 * bug.
 */
function findUnconfirmedRead(events: readonly HistoryEvent[], registry: Registry): CheckResult | undefined {
  const faultAt = activeFaults(events);
  const lookup = lookupsOf(events, registry).find(({ address, server, from, to }) => {
    const cut = faultAt(server, from);
    return address !== undefined && cut !== undefined && cut === faultAt(server, to);
  });
  if (!lookup) return undefined;
  const { op, client, server, from, to } = lookup;
  const operations = operationsOf(events);
  const sentence = text(
    `${client} returned an address for payments, although ${server} was isolated and could not confirm it.`,
    `${server} 已经被断开，无法确认地址，${client} 却仍然返回了 payments 的地址。`,
  );
  return violated('read-without-majority', sentence, {
    cause: text(
      'The leader relies on its lease to serve reads. The address happened to be correct this time, but the other servers can elect a new leader before that lease expires.',
      'Leader 只凭租约处理读请求，可租约还没到期，其他节点就可能已经选出了新 Leader。这一次只是地址碰巧还没变。',
    ),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
    interval: { from, to },
  });
}

/**
 * Builds a scenario with two leaders. An isolated leader keeps its role for one second, on the assumption that no
 * follower will vote for another candidate that soon. A restarted follower breaks this assumption, because it can vote
 * immediately.
 */
function twoLeaders(registry: Registry): Scenario {
  return {
    id: 'two-leaders',
    description: text(
      'One follower restarts just as the other resumes from a long pause. They elect a new leader before the old, isolated leader steps down.',
      '一个 Follower 刚重启，另一个正好从长时间的停顿中醒来。它们选出了新 Leader，而被断开的旧 Leader 还以为自己在任。',
    ),
    async run(stage) {
      const ensemble = await EnsembleHarness.begin(stage, registry);
      const { leader: old, followers } = ensemble;
      const [sleeper = '', restarted = ''] = followers;
      // Restart this follower to clear stale connections from an earlier election. Otherwise, it would request votes
      // over a dead connection.
      await stage.fault('restart', sleeper);
      // Isolate the follower so that no heartbeats from the leader are waiting when it resumes.
      await stage.fault('cut', sleeper);
      await stage.fault('freeze', sleeper);
      await delay(longPause, undefined, { signal: stage.signal });
      await stage.fault('cut', old);
      const early = delay(drainMs).then(() => ensemble.lookup(old));
      early.catch(() => {});
      await stage.heal('cut', sleeper);
      // Do not await the restart yet, because it completes only after the server has a leader.
      const back = stage.fault('restart', restarted);
      await Promise.race([stage.client('operator').ask('startedAnew', { server: restarted }).ok(), back]);
      await stage.heal('freeze', sleeper);
      await ensemble.register(newAddress, await ensemble.waitForNewLeader(), [sleeper]);
      await Promise.all([early, ensemble.lookup(old)]);
      await stage.heal('cut', old);
      await back;
      await ensemble.waitForAddress(old, newAddress);
      await ensemble.lookupUntilAnswered(old);
    },
    missed: askedTooLate,
    check: (events) => findUnconfirmedRead(events, registry),
  };
}

export function consulSearch(registry: Registry, base: RegistryScene): LabSearch {
  const { processes, scenarios = [], ...search } = registrySearch(registry, base);
  const operator = part('operator', {
    file: 'cap-consul/operator.ts',
    operations: ['startedAnew'],
    reaches: registry.servers,
  });
  return { ...search, processes: [...processes, operator], scenarios: [twoLeaders(registry), ...scenarios] };
}
