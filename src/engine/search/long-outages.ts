/** Plans outages that outlast every retry, so that recovery has more than one batch of work to catch up on. */
import { sourceOf } from '../../common/faults/faults.ts';
import type { Schedule } from './fault-schedule.ts';
import { overflowScripts } from './workload/generate-scripts.ts';
import type { Workload } from './workload/workload.ts';

/** Code that attempts nothing for `idle` has given up. `most` leaves half of a run's time limit for recovery. */
const until = { idle: 2000, most: 30_000, sever: true } as const;
/** The outage also ends after this many failed attempts per request, in case the code never gives up. */
const triesPerRequest = 12;

/** @param batchSize The largest `LIMIT` or `COUNT` that the code has sent. */
export function longOutages(workload: Workload, links: readonly string[], batchSize: number, seed: number): Schedule[] {
  return links.flatMap((target) =>
    overflowScripts(workload, batchSize).map((script): Schedule => {
      const from = { when: 'start', process: sourceOf(target), nth: 1 } as const;
      const tries = triesPerRequest * script.steps.length;
      return { seed, script, faults: [{ kind: 'cut', target, from, until: { ...until, tries } }] };
    }),
  );
}
