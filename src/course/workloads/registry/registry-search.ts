/** The fault search for registry clients. Every client looks up a service whose address keeps changing. */

import { serialQueue } from '../../../common/platform/serial-queue.ts';
import { text } from '../../../common/text/text.ts';
import { withServiceFaults } from '../../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../../engine/search/workload/workload.ts';
import type { LabSearch } from '../../lab-search.ts';
import { EnsembleHarness } from './ensemble-harness.ts';
import { checkLookups } from './lookup-checker.ts';
import { clientOf, type Registry } from './registry.ts';
import { findUnconfirmedLookup } from './unconfirmed-lookup.ts';

/** A request is the address that the service moves to before the lookup, if any. */
export const lookups = {
  inputs: {
    moved: { description: text('a lookup after a move', '地址变更后的一次查询'), generate: (n) => `10.0.1.${n}:8080` },
    ordinary: { description: text('a lookup', '一次查询'), generate: () => undefined },
  },
  steps: [['ordinary'], ['moved']],
  horizon: twelveHours,
  capacity: 4,
} satisfies Partial<Workload<string | undefined>>;

/** No time is skipped during a lookup, because its timeout would hide a stale result. */
const meanwhile = ['others', 'another'] as const;
const off = { targets: [] };
/** Outages hit the lookup after the move, when a cached address is stale. One crash case suffices for a reader. */
export const overrides = {
  stop: { meanwhile, repeats: 1 },
  'cut:refuse': { nth: 2 },
  'cut:short': { nth: 2 },
  kill: off,
  'freeze:long': off,
};

export function registrySearch(
  registry: Registry,
  { processes, watch }: Pick<LabSearch, 'processes' | 'watch'>,
): LabSearch {
  const { servers } = registry;
  const clients = servers.map(clientOf);
  const workload: Workload<string | undefined> = {
    ...lookups,
    // The checker verifies availability, because it depends on elections.
    contract: {},
    async start({ stage }) {
      const ensemble = await EnsembleHarness.start(stage, registry);
      const inTurn = serialQueue();
      return {
        async send(address) {
          await inTurn(async () => address && ensemble.move(address));
          await Promise.all(servers.map((server) => ensemble.lookup(server)));
        },
        settle: () => Promise.all(servers.map((server) => ensemble.lookupUntilAnswered(server))),
      };
    },
  };
  // A long partition lasts until the isolated server's client has completed the lookup after the move.
  const most = 12_000;
  const moment = { when: 'succeeds', operation: 'lookup', nth: 2 } as const;
  const { faults, faultCases } = withServiceFaults({
    ...{ processes, workload, overrides, faulted: clients.slice(0, 1) },
    cases: [
      { id: 'cut:server', until: { most }, meanwhile, appliesAt: ({ side }) => side === 'before' },
      { id: 'cut:server', until: { most, moment }, appliesAt: ({ side }) => side === 'after' },
    ],
  });
  // Any server could be the leader, so each one is isolated in turn.
  const targets = servers.map((target) => ({ target, processes: [clientOf(target)] }));
  return {
    ...{ processes, watch, workload },
    faults: [...faults, { kind: 'cut', targets, from: [{ when: 'crash-point', upTo: 8 }], until: { most }, weight: 4 }],
    faultCases: { ...faultCases, visited: clients.map((process, i) => ({ process, caller: i > 0 })) },
    check(events) {
      const result = checkLookups(events, registry, 'retried');
      return result.outcome === 'violated' ? result : (findUnconfirmedLookup(events, registry) ?? result);
    },
  };
}
