/**
 * Locates a race by moving the pause of a failed run. If the failure occurs with a pause after a read, and disappears with
 * a pause before it, the other requests changed what that read had seen.
 */
import type { AppFault, AppPoint } from '../../common/protocol/app/cases.ts';
import { memoized } from '../../common/run-model/interval-index.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Execution } from '../run/execution.ts';
import { activityOf, faultTime, isRead, isSameTask } from '../run/record/steps.ts';
import type { CaseRun } from '../run/run-case.ts';
import { pointKey } from '../run/trace.ts';
import { hasTimedOut } from '../run/unsettled.ts';
import { snapshotReads } from './equivalent-pauses.ts';
import type { RaceWindow } from './findings.ts';
import { conflicts, footprintOf } from './footprint.ts';
import type { ScenarioRunner } from './scenario-runner.ts';
import { tryLocks } from './try-locks.ts';

/** The most reads that one pause moves past. Each costs a run. */
const maxReads = 20;

interface Move {
  /** The position of the moving pause among the faults. */
  readonly index: number;
  /** The commands that the pause can move to. */
  readonly steps: readonly Execution[];
}

/** Returns undefined if the failure is not a race on a read, or if the runs that would show it cannot finish. */
export async function locateRace(runner: ScenarioRunner, run: CaseRun): Promise<RaceWindow<Execution> | undefined> {
  const { injected, trace } = run.stage;
  const { signal, progress, log } = runner.deployment.sandbox;
  const isInterleaving = injected.every(({ fault: { fault } }) => fault === 'pause' || fault === 'skip-time');
  if (!run.violation || !injected[0] || !isInterleaving || signal.aborted) return undefined;
  // Such a failure comes from what the requests share in one process.
  if (run.planned.oneInstance) return undefined;
  // Each further run of a hang would wait for the timeout.
  if (run.violation.kind === 'failOn' && hasTimedOut(run.stage)) return undefined;
  const moves = injected.map((one, index): Move => {
    const earlier = trace.steps.filter((step) => isSameTask(step, one.step) && (step.time ?? 0) <= faultTime(one));
    return { index, steps: earlier };
  });
  // A request that overtook the pause may have read data that the paused request had only begun to change.
  if (injected.length === 1)
    moves.push({ index: 1, steps: trace.steps.filter((step) => activityOf(step) && step.overtakes) });
  const { scenario } = runner;
  progress(text(`${scenario}: moving the pause to locate the race`, `${scenario}：正在移动暂停点以定位竞争`), 1);
  let window: RaceWindow<Execution> | undefined;
  try {
    for (const move of moves) window ??= await findWindow(runner, run, move);
    if (window) return { ...window, trials: await tryLocks(runner, run, window.read) };
  } catch (error) {
    // The finding stands without its explanation.
    if (!signal.aborted && !(error instanceof HumanError)) throw error;
    log(`Could not explain the race: ${errorMessage(error)}`);
  }
  return window;
}

/** Moves the pause back, one read at a time, until the failure disappears. */
async function findWindow(
  runner: ScenarioRunner,
  run: CaseRun,
  { index, steps }: Move,
): Promise<RaceWindow<Execution> | undefined> {
  const { planned, stage } = run;
  const original = planned.faults[index];
  const pausedAt = async (point: AppPoint): Promise<CaseRun> => {
    if (original && pointKey(original) === pointKey(point)) return run;
    const moved: AppFault = { fault: original?.fault ?? 'pause', ...(original?.ms && { ms: original.ms }), ...point };
    return runner.run({ ...planned, faults: planned.faults.toSpliced(index, 1, moved) });
  };
  // Another invariant can fail because of another read. A failed request can hide whether this one holds.
  const failsAlike = ({ violation }: CaseRun): boolean =>
    violation !== undefined &&
    (violation.invariant === run.violation?.invariant || [violation.kind, run.violation?.kind].includes('failOn'));
  const snapshots = snapshotReads(stage.trace.steps);
  const tasks = new Map(steps.map((step) => [step.parent, step]));
  const othersOf = memoized((step: Execution) =>
    footprintOf(
      stage.trace.steps.filter((other) => !isSameTask(other, step)),
      runner.catalogs,
    ),
  );
  const mayBeRaced = (step: Execution): boolean => {
    const isShared = conflicts(footprintOf([step], runner.catalogs), othersOf(tasks.get(step.parent) ?? step));
    return snapshots.has(step) || (isShared && (isRead(step) || step.command.call !== undefined));
  };
  const reads = steps.filter(mayBeRaced).sort((a, b) => (b.time ?? 0) - (a.time ?? 0));
  for (const read of reads.slice(0, maxReads)) {
    if (!read.after) continue;
    // A poll has no point before it. It starts its work, so a pause there would be a run without faults.
    const passed = read.before && (await pausedAt(read.before));
    if (passed && failsAlike(passed)) continue;
    if (passed && passed.stage.injected.length <= index) return undefined;
    const failed = await pausedAt(read.after);
    const stepsFrom = ({ stage: { injected, trace } }: CaseRun): Execution[] => {
      const paused = injected[index]?.step;
      return paused ? trace.steps.slice(trace.steps.indexOf(paused)).filter((step) => isSameTask(step, paused)) : [];
    };
    if (!failsAlike(failed) || stepsFrom(failed).length === 0) return undefined;
    return { read, failed: stepsFrom(failed), passed: passed && stepsFrom(passed) };
  }
  return undefined;
}
