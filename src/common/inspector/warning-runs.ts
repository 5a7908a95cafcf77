/** Groups warnings by the program run in which they occurred. */
import type { ProgramRun, Snapshot, WarningRecord } from '../protocol/inspector/records.ts';

export interface RunWarnings {
  /** Undefined for warnings that belong to no run, such as those of an attached server. */
  readonly run: ProgramRun | undefined;
  readonly isOver: boolean;
  /** Whether the run is over, a later one has replaced it, and none of its warnings is ongoing. */
  readonly isEarlier: boolean;
  /** Ongoing warnings first, and otherwise newest first. */
  readonly warnings: readonly WarningRecord[];
}

/**
 * Returns the current runs and then the earlier ones, each newest first.
 * @param seenRuns the latest run of each program so far. A snapshot soon forgets a run that had no warnings.
 */
export function warningsByRun(
  { clients, warnings }: Pick<Snapshot, 'clients' | 'warnings'>,
  seenRuns: readonly ProgramRun[] = [],
): RunWarnings[] {
  const known = [...seenRuns, ...[...clients, ...warnings].flatMap(({ run }) => run ?? [])];
  const notable = [...clients.filter(({ connections }) => connections > 0), ...warnings].flatMap(
    ({ run }) => run ?? [],
  );
  // Another program that has come and gone without warnings, such as redis-cli, does not replace a run.
  const isReplaced = (run: ProgramRun, warnedAt = 0): boolean =>
    known.some(({ number, program }) => number > run.number && program === run.program) ||
    notable.some(({ number, since }) => number > run.number && since > warnedAt);
  const sorted = warnings.toSorted(
    (a, b) => Number(b.ongoing === true) - Number(a.ongoing === true) || b.time - a.time,
  );
  return Array.from(Map.groupBy(sorted, ({ run }) => run?.number).values(), (own): RunWarnings => {
    const run = own[0]?.run;
    const isOver = !!run && !clients.some((client) => client.connections > 0 && client.run?.number === run.number);
    return { run, isOver, isEarlier: isOver && isReplaced(run, own[0]?.time) && !own[0]?.ongoing, warnings: own };
  }).sort((a, b) => Number(a.isEarlier) - Number(b.isEarlier) || (b.run?.number ?? 0) - (a.run?.number ?? 0));
}
