/** The search of a registry, and the moment in which a Consul has two leaders. */
import { setTimeout as delay } from 'node:timers/promises';
import { blame } from '../../checkers/core/blame.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { activeFaults } from '../../checkers/core/history-indexes.ts';
import { lastCommandOf, operationsOf } from '../../checkers/core/operations.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { maxLag } from '../../engine/scheduling/concurrency-limit.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { EnsembleHarness } from '../../workloads/registry/ensemble-harness.ts';
import { lookupsOf } from '../../workloads/registry/lookup-history.ts';
import { newAddress, type RegistryScene } from '../../workloads/registry/partition-scenes.ts';
import { type Registry, roleKey } from '../../workloads/registry/registry.ts';
import { registrySearch } from '../../workloads/registry/registry-search.ts';

/** Longer than a follower waits for a word of its leader, ms: `src/servers/consul/executable.ts`. */
const longPause = 4200;
/** What a server had received before its cut, it has read after so long; no event tells that. ms */
const toDrain = 150;

/** Whether the old leader had stepped down, or was about to, when its client was asked after the move. */
function askedTooLate(events: readonly HistoryEvent[]): boolean {
  const said = events.filter((event) => event.type === 'state');
  const move = said.find(({ value }) => value === newAddress);
  const asked =
    move && events.find((one) => one.type === 'invoke' && one.time > move.time && one.operation === 'lookup');
  if (!asked) return true;
  const reached = asked.time + maxLag * 1e6;
  const standings = said.filter(({ key, time }) => key === roleKey && time < reached);
  const latest = new Map(standings.map(({ service, value }) => [service, value]));
  return [...latest.values()].filter((value) => value === 'leader').length < 2;
}

/** An answer that was given by the leader's lease alone. Where a restart outlasts that lease, this is all that can be seen. */
function unvouched(events: readonly HistoryEvent[], registry: Registry): CheckResult | undefined {
  const faultAt = activeFaults(events);
  const lookup = lookupsOf(events, registry).find(({ address, server, from, to }) => {
    const cut = faultAt(server, from);
    return address !== undefined && cut !== undefined && cut === faultAt(server, to);
  });
  if (!lookup) return undefined;
  const { op, client, server, from, to } = lookup;
  const operations = operationsOf(events);
  return {
    outcome: 'violated',
    name: 'read-without-majority',
    sentence: text(
      `${client} said where payments is, though ${server} was cut off and could not know.`,
      `${server} 已经被断开，没法确认地址，${client} 却还是说出了 payments 在哪里。`,
    ),
    cause: text(
      'This time the address was still right. A leader answers by its lease, and the others can elect another before that is over.',
      '这一次地址碰巧还没变。Leader 只凭租约作答，可租约没到期，其他节点就可能已经选出了新 Leader。',
    ),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
    interval: { from, to },
  };
}

/**
 * A leader that is cut off leads on for a second, and counts on its followers to vote for nobody else until then. One that is
 * restarted has forgotten that.
 */
function twoLeaders(registry: Registry): Scenario {
  return {
    id: 'two-leaders',
    description: text(
      'One follower restarts just as the other wakes from a long pause. They elect a leader while the old one, cut off, believes that it leads.',
      '一个 Follower 刚重启，另一个正好从长时间的停顿中醒来。它们选出了新 Leader，而被断开的旧 Leader 还以为自己在任。',
    ),
    async run(stage) {
      const ensemble = await EnsembleHarness.begin(stage, registry);
      const { leader: old, followers } = ensemble;
      const [sleeper = '', restarted = ''] = followers;
      // Or it would ask for votes on a connection of an earlier election, which is dead.
      await stage.fault('restart', sleeper);
      // Or it would find words of the leader when it wakes up.
      await stage.fault('cut', sleeper);
      await stage.fault('freeze', sleeper);
      await delay(longPause, undefined, { signal: stage.signal });
      await stage.fault('cut', old);
      const early = delay(toDrain).then(() => ensemble.lookup(old));
      early.catch(() => {});
      await stage.heal('cut', sleeper);
      // It counts as back only when it has a leader.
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
    check: (events) => unvouched(events, registry),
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
