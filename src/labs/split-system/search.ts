/** The fault search for the order report. It requests the report repeatedly while other services update their data. */

import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkReports, checkSplit } from './checker.ts';

/** Runs `roundTwo`. The price service answers calls after either split, so both rounds can share one run. */
const secondRound = 'orders-2';

interface Request {
  /** The number of the update that precedes the report, or 0 for none. */
  readonly n: number;
  readonly process: string;
}

const workload: Workload<Request> = {
  inputs: {
    ordinary: { description: text('a report', '一份报表'), generate: () => ({ n: 0, process: 'orders' }) },
    updated: {
      description: text('a report after an update', '数据更新后的一份报表'),
      generate: (n) => ({ n, process: 'orders' }),
    },
    roundTwo: {
      description: text('a report from roundTwo after an update', '数据更新后由 roundTwo 生成的一份报表'),
      generate: (n) => ({ n, process: secondRound }),
    },
  },
  // An outage is injected into the second execution of a call, so each round reports twice.
  steps: [['ordinary'], ['updated'], ['roundTwo'], ['roundTwo']],
  horizon: twelveHours,
  capacity: 12,
  contract: {
    served: ({ invoke, completion }) => (invoke.operation === 'report' ? completion.type === 'ok' : undefined),
  },
  async start({ stage }) {
    const reports: Promise<unknown>[] = [];
    let updated: Promise<unknown> = Promise.resolve();
    const update = async (n: number): Promise<void> => {
      // The data changes only between reports, so that each report has exactly one correct result.
      await Promise.allSettled(reports);
      await stage
        .client('stock')
        .ask('arrives', { id: 1 + (n % 3), quantity: n })
        .ok();
      await stage
        .client('users')
        .ask('moves', { id: 1 + (n % 3), city: `City ${n}` })
        .ok();
    };
    await stage.client('dba').ask('split', {}).ok();
    return {
      send({ n, process }) {
        if (n > 0) updated = update(n);
        const report = updated
          .then(() => stage.client(process).ask('report', {}).done)
          .then(({ op }) => stage.client('dba').ask('truth', { report: op }).ok());
        reports.push(report);
        return report;
      },
    };
  },
};

/** No time is skipped during a report, because calls to healthy services would time out. */
const overrides = {
  stop: { meanwhile: ['another'], until: { most: 400 } },
  'cut:refuse': { nth: 2, until: { tries: 20, most: 2500 } },
  // A report only reads, so these cases add nothing to an outage and a crash under load.
  'hold:discard-repeatedly': { targets: [] },
  kill: { targets: [] },
} as const;

export function reportSearch({ processes: all, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  const runs = { part: 'roundTwo', operations: ['report'] };
  const processes = all.flatMap((one) => (one.name === 'orders' ? [one, { ...one, name: secondRound, runs }] : one));
  return {
    ...withServiceFaults({ processes, workload, overrides, silence: 2600 }),
    watch,
    // Do not limit the number of calls if faults were injected, because the client may have had to retry.
    check: (events) => (events.some(({ type }) => type === 'fault') ? checkReports : checkSplit)(events),
  };
}
