/** Grades one solution like a learner's exercise: the scenes run first, followed by a complete systematic search. */
import { formatLines } from '../../src/cli/output/output.ts';
import { formatScene } from '../../src/cli/output/scene-result.ts';
import { formatSearch } from '../../src/cli/output/search-result.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import { isComplete, searchSeconds } from '../../src/common/protocol/search-result.ts';
import { HumanError } from '../../src/common/text/errors.ts';
import { isFailure, isInconclusiveFromLoad, isUntested } from '../../src/common/verdicts/scene-evidence.ts';
import { hardestFirst, type Lab } from '../../src/course/lab.ts';
import type { SavedRun } from '../../src/course/session/run-presenter.ts';
import { failedToStart } from '../../src/engine/diagnosis/diagnose.ts';
import { isInfrastructureFailure } from '../../test/support/labs/infrastructure-retry.ts';
import type { SearchCase } from '../../test/support/search/search-cases.ts';
import { type OpenLab, runSearch, withCode } from '../../test/support/search/search-runs.ts';

export interface GradeOptions {
  readonly searchOnly: boolean;
  /** Whether to shrink and replay a failure that the search finds. */
  readonly confirm: boolean;
  readonly seed: number;
  /** The time after which a search that has finished its systematic runs stops trying random schedules. */
  readonly seconds?: number;
}

export interface Grade {
  /** `error` means that the code could not be tested, for example because a server stopped. */
  readonly verdict: 'passed' | 'failed' | 'incomplete' | 'does-not-compile' | 'error';
  /** Either `search` or `scene:<id>`. */
  readonly caughtBy?: string;
  /** The ID of the failure, such as `held-by-two`. */
  readonly finding?: string;
  readonly runs: number;
  /** The text that `dlab` prints for the failed scene or the search. */
  readonly report: string;
  readonly line?: Verdict['line'];
  readonly history?: string;
  /** A description of each run that neither passed nor failed. */
  readonly inconclusive: readonly string[];
}

const loadErrors = ['does-not-compile', 'does-not-fit'];

/**
 * Stops at the first failure. A run is repeated only to confirm a failure that a slow machine can cause.
 * @throws The signal's reason if aborted.
 */
export async function gradeSolution(
  open: OpenLab,
  lab: Lab,
  subject: SearchCase,
  options: GradeOptions,
): Promise<Grade> {
  try {
    if (options.searchOnly) return await gradeSearch(open, lab, subject, options);
    const scenes = await gradeScenes(open, lab, subject);
    if (scenes.verdict === 'failed') return scenes;
    const search = await gradeSearch(open, lab, subject, options);
    return {
      ...search,
      verdict: search.verdict === 'passed' ? scenes.verdict : search.verdict,
      runs: scenes.runs + search.runs,
      inconclusive: [...scenes.inconclusive, ...search.inconclusive],
    };
  } catch (error) {
    open.signal.throwIfAborted();
    if (!(error instanceof HumanError)) throw error;
    const verdict = loadErrors.includes(error.code) ? 'does-not-compile' : 'error';
    return { verdict, finding: error.code, runs: 0, report: error.message, inconclusive: [] };
  }
}

/**
 * Runs the exercise's scenes in parallel, and cancels the remaining scenes after a failure. An inconclusive
 * scene rejects a correct solution, because it keeps the exercise from being solved, but never catches a wrong one.
 * A scene that load made inconclusive does neither.
 * @throws HumanError if the code cannot be loaded or a server stops.
 */
export function gradeScenes({ session, signal }: OpenLab, lab: Lab, subject: SearchCase): Promise<Grade> {
  return withCode(lab, subject, signal, async (code): Promise<Grade> => {
    const pending = new Map(
      hardestFirst(lab).map(({ id }) => [id, session.runInBackground({ ...code, scene: id }, signal)]),
    );
    const settled = Promise.allSettled(pending.values());
    const inconclusive: string[] = [];
    let runs = 0;
    let complete = true;
    try {
      for (const [scene, running] of pending) {
        const run = await running;
        const { verdict } = run;
        const { reason = '' } = verdict;
        runs++;
        if ([...loadErrors, 'service-down'].includes(reason))
          throw new HumanError(reason, verdict.sentence, verdict.cause);
        requireStarted(verdict);
        const { lines = [] } = formatScene(
          { lab: lab.id, scene, client: subject.id, runtime: 'processes', page: undefined },
          run,
        );
        const report = formatLines(lines).trimEnd();
        const grade = sceneGrade(subject.kind, verdict);
        if (grade === 'incomplete') complete = false;
        if (grade === 'failed') return { ...failureOf(`scene:${scene}`, run), runs, report, inconclusive };
        if (grade === 'incomplete' || isUntested(verdict)) inconclusive.push(report);
      }
      return { verdict: complete ? 'passed' : 'incomplete', runs, report: '', inconclusive };
    } finally {
      await session.abort();
      await settled;
    }
  });
}

export function sceneGrade(
  kind: SearchCase['kind'],
  verdict: Pick<Verdict, 'outcome' | 'reason' | 'name' | 'busy'>,
): Grade['verdict'] {
  if (verdict.outcome === 'holds') return 'passed';
  if (isInconclusiveFromLoad(verdict)) return 'incomplete';
  return isInfrastructureFailure(verdict) || (kind === 'wrong' && !isFailure(verdict)) ? 'incomplete' : 'failed';
}

/** @throws HumanError if the code failed before it handled any operation, which says nothing about its logic. */
export function requireStarted({ outcome, diagnosis, sentence, cause }: Verdict): void {
  if (outcome === 'aborted' && diagnosis?.reaction.en === failedToStart.en)
    throw new HumanError('did-not-start', sentence, cause);
}

async function gradeSearch(
  open: OpenLab,
  lab: Lab,
  subject: SearchCase,
  { confirm, seed, seconds }: GradeOptions,
): Promise<Grade> {
  // A complete search ignores the budget until its systematic runs are done, and spends the rest on random schedules.
  const limits =
    confirm || seconds
      ? ({ extent: 'whole', seconds: seconds ?? 1 } as const)
      : ({ extent: 'brief', seconds: searchSeconds.max } as const);
  const { result, inconclusive } = await runSearch(open, lab, subject, { ...limits, seed });
  if (result.found) requireStarted(result.verdict);
  const { lines = [] } = formatSearch({ lab: lab.id, client: subject.id, runtime: 'processes' }, result);
  const details = {
    runs: result.tries,
    report: formatLines(lines).trimEnd(),
    inconclusive: inconclusive.map(({ sentence }) => `search: ${sentence.en}`),
  };
  if (result.found) return { ...failureOf('search', result), ...details };
  return { verdict: isComplete(result) ? 'passed' : 'incomplete', ...details };
}

function failureOf(
  caughtBy: string,
  { verdict, file }: Pick<SavedRun, 'verdict' | 'file'>,
): Omit<Grade, 'runs' | 'report' | 'inconclusive'> {
  return { verdict: 'failed', caughtBy, finding: verdict.name ?? verdict.reason, line: verdict.line, history: file };
}
