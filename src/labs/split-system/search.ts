/** The workload on which a report is searched for what breaks it: it is asked for again and again, while others change what it tells. */

import type { Workload } from '../../engine/search/workload.ts';
import { Attendance, faultsOn, over, silencesOn, trialsOn } from '../service-search.ts';
import { askedAtOnce } from '../situations.ts';
import { judgeReports, judgeSplit } from './judge.ts';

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
export function reportSearch(base: Pick<Workload, 'processes' | 'sharing' | 'watch'>): Workload {
  return {
    ...base,
    faults: [
      ...faultsOn('orders', { boundaries, links: asked }),
      ...silencesOn('orders', { boundaries, links: asked, most: silence }),
    ],
    trials: trialsOn({ processes: ['orders'], answers: links, silent: links, most: silence }),
    situations: [
      askedAtOnce('orders', 'report', async (stage) => {
        const [orders, dba] = [stage.client('orders'), stage.client('dba')];
        await dba.ask('split', {}).ok();
        await Promise.all([1, 2].map(() => over(orders.ask('report', {}))));
        await over(dba.ask('truth', {}));
      }),
    ],
    // Who was not heard may be asked again, which takes more calls.
    judge: (events) => (events.some(({ type }) => type === 'fault') ? judgeReports : judgeSplit)(events),
    async play(stage) {
      const attendance = new Attendance(stage);
      const [orders, dba] = [stage.client('orders'), stage.client('dba')];
      /** Asks until somebody lives long enough to answer, well or badly; then for what should have been said. */
      const report = async (): Promise<void> => {
        do await attendance.carryOut(() => orders.ask('report', {}));
        while (attendance.misses('orders'));
        await over(dba.ask('truth', {}));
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
