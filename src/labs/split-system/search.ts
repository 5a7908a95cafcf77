/** The fault search for the order report. It requests the report repeatedly while other services update their data. */

import type { LabSearch } from '../../course/lab-search.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkReports, checkSplit } from './checker.ts';
import { boundaryInputs, inputs, type Request, reportModel, type State, situations } from './model.ts';
import type { Report } from './report-history.ts';

/** Runs `roundTwo`. The price service answers calls after either split, so both rounds can share one run. */
const secondRound = 'orders-2';

const workload: Workload<Request, State, Report> = {
  model: reportModel,
  inputs,
  boundaryInputs,
  situations,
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
    // The data changes only between reports, so that each report has exactly one correct result.
    const update = (statements: readonly string[]): Promise<unknown> =>
      Promise.allSettled(reports).then(() => stage.client('clerk').ask('edit', { statements }).ok());
    await stage.client('dba').ask('split', {}).ok();
    return {
      send({ statements, isRoundTwo }) {
        if (statements.length > 0) updated = update(statements);
        const report = updated
          .then(() => stage.client(isRoundTwo ? secondRound : 'orders').ask('report', {}).done)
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
  const clerk = part('clerk', { file: 'split-system/clerk.ts', operations: ['edit'], reaches: ['postgres'] });
  const processes = [clerk, ...all].flatMap((one) =>
    one.name === 'orders' ? [one, { ...one, name: secondRound, runs }] : one,
  );
  return {
    ...withServiceFaults({ processes, workload, overrides, silence: 2600 }),
    watch,
    // Do not limit the number of calls if faults were injected, because the client may have had to retry.
    check: (events) => (events.some(({ type }) => type === 'fault') ? checkReports : checkSplit)(events),
  };
}
