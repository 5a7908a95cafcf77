/** Keeps a bounded sample of a search's passing runs, to compare a failing run with. */
import type { RunResult } from '../run/plan-runner.ts';

export class PassingRuns {
  readonly runs: RunResult[] = [];

  add(run: RunResult): void {
    if (run.verdict.outcome === 'holds' && this.runs.length < 50) this.runs.push(run);
  }
}
