/** Selects the warnings for the Problems view and the status bar. */

import { warningsByRun } from '../../common/inspector/warning-runs.ts';
import type { Snapshot, WarningRecord } from '../../common/protocol/inspector/records.ts';

export class CurrentWarnings {
  /** The number of times that each warning had occurred when the user dismissed it. */
  readonly #dismissed = new Map<string, number>();
  /** Each program's latest run. A snapshot soon forgets a run that had no warnings. */
  readonly #latestRuns = new Map<string, number>();

  dismiss(warning: string, count: number): void {
    this.#dismissed.set(warning, count);
  }

  /** Omits the warnings of a finished run once the same program runs again, unless their condition still holds. */
  of(snapshot: Pick<Snapshot, 'clients' | 'warnings'>): WarningRecord[] {
    const latest = this.#latestRuns;
    for (const { run } of [...snapshot.clients, ...snapshot.warnings])
      if (run) latest.set(run.program, Math.max(run.number, latest.get(run.program) ?? 0));
    return warningsByRun(snapshot)
      .flatMap(({ run, isOver, warnings }) =>
        run && isOver && run.number !== latest.get(run.program) ? warnings.filter(({ ongoing }) => ongoing) : warnings,
      )
      .filter(({ id, count }) => count > (this.#dismissed.get(id) ?? 0));
  }
}
