/** Break My Code and Search longer: run a fault search in the lab process and report the result. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { isCurrentFailure } from '../../common/course/exercise-results.ts';
import { publishedCaseNames } from '../../common/faults/published-faults.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { coverageToShow } from '../../common/protocol/code-coverage.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import type { ExerciseCheck } from '../../common/protocol/panel-messages.ts';
import {
  isComplete,
  isSupplement,
  type SearchExtent,
  type SearchResult,
  searchSeconds,
} from '../../common/protocol/search-result.ts';
import { faultCaseSceneId, searchSceneId } from '../../common/protocol/search-scenes.ts';
import { text } from '../../common/text/text.ts';
import { exerciseSearchSummary, untestedSituations } from '../../common/verdicts/search-summary.ts';
import { section } from '../manifest-ids.ts';
import type { LabRequestOptions } from '../processes/lab-process.ts';
import { readSearchResult } from '../processes/message-validation.ts';
import { CoverageView } from '../search/coverage-view.ts';
import { SearchDecorations } from '../search/gutter-decorations.ts';
import { localize } from '../ui/notifications.ts';
import type { Host, Target } from './host.ts';
import { resolveLab } from './lab-actions.ts';
import { type Check, runCheck } from './run-check.ts';
import { runScene, setLatestHistory } from './run-scene.ts';

const randomPhase = text(
  'Every planned case passed. Random faults run until the time limit.',
  '计划中的用例已全部通过。正在测试随机故障，直到达到时间上限。',
);

type Marks = { readonly faultMap: SearchDecorations; readonly coverage: CoverageView };
/** Returns whether the learner's code differs from the code that the marks describe. */
let areMarksStale = (): boolean => false;
/** The marks in the editor's gutter. They are created at the first search and last until the window closes. */
let marks: Marks | undefined;

function createMarks({ panel, session }: Host): Marks {
  const faultMap = new SearchDecorations();
  session.onChange(() => faultMap.setStale(areMarksStale()));
  return { faultMap, coverage: new CoverageView(panel, faultMap) };
}

/** Prompts for a time limit, and runs a fault search on the learner's code. */
export async function breakMyCode(host: Host, target: Target): Promise<void> {
  const lab = await resolveLab(host, target.lab);
  if (!lab) return;
  // Fail before prompting if the workspace is untrusted, because the code cannot run there.
  await host.exercises.ensure(lab);
  const seconds = await askSeconds(configuredSeconds());
  if (seconds !== undefined) await runCheck(host, lab, (check) => searchForFaults(host, lab, check, { seconds }));
}

/** Tests pairs of faults and random schedules until the time limit, without repeating the systematic runs. */
export async function searchLonger(host: Host, target: Target = {}): Promise<void> {
  const lab = await resolveLab(host, target.lab);
  if (!lab) return;
  const before = host.session.progressOf(lab.id)?.check;
  const tested = before?.phase === 'search' ? before.note : before?.tested;
  await runCheck(host, lab, (check) => {
    const show = (state: ExerciseCheck): void => check.show({ ...state, tested, untested: before?.untested });
    return searchForFaults(host, lab, { ...check, show }, { seconds: configuredSeconds(), extent: 'random' });
  });
}

export function configuredSeconds(): number {
  return explicitSeconds() ?? searchSeconds.usual;
}

/** Returns the time limit, if the user has set one. */
export function explicitSeconds(): number | undefined {
  const values = vscode.workspace.getConfiguration(section).inspect<number>('search.seconds');
  return values?.workspaceValue ?? values?.globalValue;
}

/**
 * Runs the search of a check, records its result and marks the tested lines. A canceled search can fail, but not pass.
 * @returns whether the search found a failure
 */
export async function searchForFaults(
  host: Host,
  lab: LabInfo,
  { attempt, code, signal, show }: Check,
  limits: { readonly seconds: number; readonly extent?: SearchExtent },
): Promise<boolean> {
  const { seconds, extent } = limits;
  const phase = extent === 'random' ? 'longer' : extent === 'replay' ? 'replay' : 'search';
  const running = { phase, pending: [searchSceneId] } satisfies ExerciseCheck;
  marks ??= createMarks(host);
  const { faultMap, coverage } = marks;
  const keep = async (result: SearchResult, finished: boolean): Promise<void> => {
    if (isSupplement(extent) && !result.found) return;
    if (finished || result.found) await attempt.recordSearch(result);
    areMarksStale = () => host.session.progressOf(lab.id)?.revision !== attempt.revision;
    // After an edit, the line numbers may no longer match.
    faultMap.show([code.mine], (!areMarksStale() && result.places) || [], blamedBy(result));
    if (finished) showCoverage(coverage, result, code.mine);
    if (result.found) await setLatestHistory(host, result.file);
  };
  if (!isSupplement(extent)) coverage.beginSearch();
  show(running);
  let partial: unknown;
  const options: LabRequestOptions = {
    signal,
    progress: (note, fraction = 0, cases) => {
      const count = phase === 'longer' ? { done: Math.floor(fraction * seconds), total: seconds } : cases;
      const isRandom = extent !== 'systematic' && cases && cases.done === cases.total;
      show({ ...running, count, note: isRandom ? randomPhase : note });
    },
    partial: (result) => {
      partial = result;
    },
  };
  const answer = await host.process
    .request({ method: 'search', client: mine, ...code, ...limits }, options)
    .catch(async (error: unknown) => {
      if (partial) await keep(readSearchResult(partial), false);
      throw error;
    });
  const result = readSearchResult(answer);
  await keep(result, true);
  // The verdict reports a failure, and a pass does not clear an earlier failure of the same code.
  const hasFailed = result.found || isCurrentFailure(host.session.progressOf(lab.id)?.results?.[searchSceneId]);
  const note = hasFailed || phase === 'replay' ? undefined : exerciseSearchSummary(result);
  show({ phase, note, untested: untestedSituations(result) });
  return result.found;
}

const caseArgument = v.object({ place: v.number(), trial: v.picklist(publishedCaseNames) });

/**
 * Replays a fault case from the last search in the panel.
 * @param argument the argument of a command link created by {@link SearchDecorations}
 */
export async function runFaultCase(host: Host, argument: unknown): Promise<void> {
  const faultCase = v.parse(caseArgument, argument);
  await host.process.request({ method: 'take', ...faultCase });
  await runScene(host, { scene: faultCaseSceneId, client: mine });
}

/** Prompts for the search's time limit. Returns undefined if the user cancels. */
async function askSeconds(defaultSeconds: number): Promise<number | undefined> {
  const { max } = searchSeconds;
  const answer = await vscode.window.showInputBox({
    title: localize('Break My Code', '攻破我的代码'),
    prompt: localize('Time limit for the fault search, in seconds', '故障搜索的时间上限（秒）'),
    value: String(defaultSeconds),
    validateInput: (value) =>
      isDuration(value, max)
        ? undefined
        : localize(`Enter a whole number from 1 to ${max}.`, `请输入 1 到 ${max} 的整数`),
  });
  return answer === undefined ? undefined : Number(answer);
}

function isDuration(value: string, max: number): boolean {
  return /^\d{1,5}$/.test(value) && Number(value) >= 1 && Number(value) <= max;
}

function blamedBy(result: SearchResult): SourceLine | undefined {
  return result.found ? (result.verdict.line ?? result.verdict.places?.[0]?.line) : undefined;
}

function showCoverage(coverage: CoverageView, result: SearchResult, file: string): void {
  const report = coverageToShow(result);
  if (report) coverage.show({ mine: file, complete: isComplete(result), report });
}
