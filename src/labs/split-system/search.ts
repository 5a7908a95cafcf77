/** The fault search for the order report. It requests the report repeatedly while other services update their data. */

import type { LabSearch } from '../../course/lab-search.ts';
import { concurrentRequests } from '../../workloads/services/service-scenarios.ts';
import {
  faultCasesFor,
  linkFaults,
  ProcessTracker,
  processFaults,
  succeeds,
} from '../../workloads/services/service-search.ts';
import { checkReports, checkSplit } from './checker.ts';

/** The services that the report must call after the split. */
const dependencies = ['users', 'goods', 'stock', 'purchasing'] as const;
const links = dependencies.map((owner) => `orders>${owner}`);
/** Number of injection points during three reports. */
const boundaries = 30;
/** Outage duration in milliseconds. It exceeds the call timeout. */
const outageMs = 2600;

/** The updates made between reports. */
const changes = [
  { process: 'stock', operation: 'arrives', request: { id: 2, quantity: 10 } },
  { process: 'users', operation: 'moves', request: { id: 1, city: 'Bergen' } },
] as const;

/**
 * Builds the fault search for the order report. The search injects no database faults, because the report cannot be
 * generated without the orders tables.
 * @param base The participants. The report must run in its own process, because the search kills that process.
 */
export function reportSearch(base: Pick<LabSearch, 'processes' | 'sharing' | 'watch'>): LabSearch {
  return {
    ...base,
    faults: [
      ...processFaults('orders', { boundaries, links: dependencies }),
      ...linkFaults('orders', { boundaries, links: dependencies, most: outageMs }),
    ],
    faultCases: faultCasesFor({ processes: ['orders'], answers: links, silent: links, most: outageMs }),
    scenarios: [
      concurrentRequests('orders', 'report', async (stage) => {
        const [orders, dba] = [stage.client('orders'), stage.client('dba')];
        await dba.ask('split', {}).ok();
        await Promise.all([1, 2].map(() => succeeds(orders.ask('report', {}))));
        await succeeds(dba.ask('truth', {}));
      }),
    ],
    // Do not limit the number of calls if faults were injected, because the client may have had to retry.
    check: (events) => (events.some(({ type }) => type === 'fault') ? checkReports : checkSplit)(events),
    async run(stage) {
      const tracker = new ProcessTracker(stage);
      const [orders, dba] = [stage.client('orders'), stage.client('dba')];
      /** Requests the report, retrying if the orders service crashes. Then records the expected result. */
      const report = async (): Promise<void> => {
        do await tracker.runWhenUp(() => orders.ask('report', {}));
        while (tracker.isDown('orders'));
        await succeeds(dba.ask('truth', {}));
      };
      await dba.ask('split', {}).ok();
      await report();
      for (const { process, operation, request } of changes) {
        await stage.client(process).ask(operation, request).ok();
        await report();
      }
    },
  };
}
