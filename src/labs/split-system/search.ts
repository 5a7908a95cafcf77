/** The workload on which a report is searched for what breaks it: it is asked for again and again, while others change what it tells. */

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

/** Whom the report has to ask, once the tables are split. */
const asked = ['users', 'goods', 'stock', 'purchasing'] as const;
const links = asked.map((owner) => `orders>${owner}`);
/** As many boundaries as three reports have. */
const boundaries = 30;
/** Longer than a call waits, ms. */
const silence = 2600;

/** What becomes different between two reports. */
const changes = [
  { process: 'stock', operation: 'arrives', request: { id: 2, quantity: 10 } },
  { process: 'users', operation: 'moves', request: { id: 1, city: 'Bergen' } },
] as const;

/** @param base the report in a process of its own, since it dies; its own database is always there: without it nobody can report */
export function reportSearch(base: Pick<LabSearch, 'processes' | 'sharing' | 'watch'>): LabSearch {
  return {
    ...base,
    faults: [
      ...processFaults('orders', { boundaries, links: asked }),
      ...linkFaults('orders', { boundaries, links: asked, most: silence }),
    ],
    faultCases: faultCasesFor({ processes: ['orders'], answers: links, silent: links, most: silence }),
    scenarios: [
      concurrentRequests('orders', 'report', async (stage) => {
        const [orders, dba] = [stage.client('orders'), stage.client('dba')];
        await dba.ask('split', {}).ok();
        await Promise.all([1, 2].map(() => succeeds(orders.ask('report', {}))));
        await succeeds(dba.ask('truth', {}));
      }),
    ],
    // Who was not heard may be asked again, which takes more calls.
    check: (events) => (events.some(({ type }) => type === 'fault') ? checkReports : checkSplit)(events),
    async run(stage) {
      const tracker = new ProcessTracker(stage);
      const [orders, dba] = [stage.client('orders'), stage.client('dba')];
      /** Asks until somebody lives long enough to answer, well or badly; then for what should have been said. */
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
