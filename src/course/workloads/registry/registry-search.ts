/** The fault search for registry clients. Every client looks up a service whose address keeps changing. */

import { serialQueue } from '../../../common/platform/serial-queue.ts';
import type { HistoryEvent } from '../../../common/protocol/history.ts';
import type { Participant } from '../../../engine/processes/process-spec.ts';
import { withServiceFaults } from '../../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../../engine/search/workload/workload.ts';
import type { LabSearch } from '../../lab-search.ts';
import { EnsembleHarness } from './ensemble-harness.ts';
import { checkLookups, findImpatientLookup, timeout } from './lookup-checker.ts';
import { type Asked, boundaryInputs, inputs, type Request, registerModel, type State, situations } from './model.ts';
import { clientOf, type Registry } from './registry.ts';
import { findUnconfirmedLookup } from './unconfirmed-lookup.ts';

export const lookups = {
  model: registerModel,
  inputs,
  steps: [['ordinary'], ['moved']],
  horizon: twelveHours,
  capacity: 4,
} satisfies Partial<Workload<Request, State, Asked>>;

/** Lets the service deregister, and another one register. */
export function withDeployer(processes: readonly Participant[]): Participant[] {
  const deployer = { file: 'cap/deployer.ts', runs: { part: 'payments', operations: ['register'] } };
  return processes.map((one) => (one.name === 'payments' ? { ...one, ...deployer } : one));
}

/** The pause in which a fault is injected does not excuse a lookup that gives up early. */
export const withoutPauses = (events: readonly HistoryEvent[]): HistoryEvent[] =>
  events.filter((event) => event.type !== 'fault' || event.fault !== 'stop');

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

export function registrySearch(registry: Registry, scene: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  const [{ servers }, { watch }, processes] = [registry, scene, withDeployer(scene.processes)];
  const clients = servers.map(clientOf);
  const workload: Workload<Request, State, Asked> = {
    ...lookups,
    boundaryInputs,
    situations: situations(timeout),
    // The checker verifies availability, because it depends on elections.
    contract: {},
    async start({ stage, tracker }) {
      const ensemble = await EnsembleHarness.start(stage, registry);
      const inTurn = serialQueue();
      return {
        async send({ address, service = 'payments', leaves }) {
          const lookUp = (): Promise<unknown> =>
            Promise.all(
              clients.map((one) => tracker.allUp().then(() => stage.client(one).ask('lookup', { service }).done)),
            );
          const register = (at: string | null): Promise<unknown> =>
            stage.client('payments').ask('register', { service, address: at, through: ensemble.leader }).done;
          if (leaves) await register(null).then(lookUp);
          await inTurn(async () => address && (service === 'payments' ? ensemble.move(address) : register(address)));
          await lookUp();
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
      if (result.outcome === 'violated') return result;
      return findUnconfirmedLookup(events, registry) ?? findImpatientLookup(withoutPauses(events), timeout) ?? result;
    },
  };
}
