/** Break My Code: runs a fault search in the lab process and reports the result. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { mine } from '../../common/protocol/client-ids.ts';
import { coverageToShow } from '../../common/protocol/code-coverage.ts';
import { failureRemains, isCurrentFailure } from '../../common/protocol/exercise-results.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import { publishedCaseNames } from '../../common/protocol/published-faults.ts';
import type { SearchResult } from '../../common/protocol/search-result.ts';
import {
  faultCaseSceneId,
  isComplete,
  searchSceneId,
  searchSeconds,
  searchSummary,
} from '../../common/protocol/search-result.ts';
import { commands, section } from '../manifest-ids.ts';
import { withEditorPaths } from '../search/coverage-paths.ts';
import { localize, showingErrors } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import type { Host, Target } from './host.ts';
import { resolveLab, selectExercise } from './lab-actions.ts';
import { beginAttempt } from './record-attempt.ts';
import { prepareExercise, runScene, setLatestHistory } from './run-scene.ts';

/**
 * Runs a fault search on the learner's code, and records the result.
 * @param ask whether to prompt for a time limit. If false, the search uses the configured limit but may run longer to
 * finish testing every injection point and interleaving.
 */
export async function breakMyCode(host: Host, target: Target, ask: boolean): Promise<void> {
  const lab = await resolveLab(host, target.lab);
  if (!lab) return;
  // Fail before prompting if the workspace is untrusted, because the code cannot run there.
  await host.exercises.ensure(lab);
  const defaultSeconds = vscode.workspace.getConfiguration(section).get<number>('search.seconds', searchSeconds.usual);
  const seconds = ask ? await askSeconds(defaultSeconds) : defaultSeconds;
  if (seconds === undefined) return;
  await selectExercise(host, lab);
  await host.starter.open(lab);
  using attempt = await beginAttempt(host, lab);
  const exercise = await prepareExercise(host, attempt);
  host.coverage.beginSearch();
  const title = vscode.l10n.t('Searching for faults');
  const answer = await withProgress(title, vscode.ProgressLocation.Notification, (options) =>
    host.process.request(
      { method: 'search', client: mine, ...exercise, seconds, extent: ask ? undefined : 'whole' },
      options,
    ),
  );
  const result = (await import('../processes/message-validation.ts')).readSearchResult(answer);
  await attempt.recordSearch(result);
  const progress = host.session.progressOf(lab.id);
  // After an edit, the line numbers may no longer match.
  const isCurrent = progress?.revision === attempt.revision;
  host.faultMap.show([exercise.mine], (isCurrent && result.places) || [], blamedBy(result));
  await showCoverage(host, result, exercise.mine);
  if (result.found) await setLatestHistory(host, result.file);
  if (!result.found && isCurrentFailure(progress?.results?.[searchSceneId])) {
    void vscode.window.showWarningMessage(vscode.l10n.t('This search found no failure. {0}', localize(failureRemains)));
  } else if (!result.found && !isCurrent) {
    void vscode.window.showWarningMessage(
      vscode.l10n.t('The search found no failure, but your code changed while it ran. Run it again.'),
    );
  } else {
    showResult(result, host);
  }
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
    title: vscode.l10n.t('Break My Code'),
    prompt: vscode.l10n.t('Time limit for the fault search, in seconds'),
    value: String(defaultSeconds),
    validateInput: (value) =>
      isDuration(value, max) ? undefined : vscode.l10n.t('Enter a whole number from 1 to {0}.', max),
  });
  return answer === undefined ? undefined : Number(answer);
}

function isDuration(value: string, max: number): boolean {
  return /^\d{1,5}$/.test(value) && Number(value) >= 1 && Number(value) <= max;
}

function blamedBy(result: SearchResult): SourceLine | undefined {
  return result.found ? (result.verdict.line ?? result.verdict.places?.[0]?.line) : undefined;
}

async function showCoverage({ coverage }: Host, result: SearchResult, file: string): Promise<void> {
  const report = coverageToShow(result);
  if (report) coverage.show({ mine: file, complete: isComplete(result), report: await withEditorPaths(report, file) });
}

function showResult(result: SearchResult, { viewer, session, log }: Host): void {
  const summary = localize(searchSummary(result));
  if (!result.found) {
    void vscode.window.showInformationMessage(summary);
    return;
  }
  const open = vscode.l10n.t('Open Panel');
  const show = vscode.l10n.t('Show Line');
  const line = blamedBy(result);
  void vscode.window.showWarningMessage(summary, open, ...(line ? [show] : [])).then((chosen) =>
    showingErrors(log, async () => {
      if (chosen === open) await vscode.commands.executeCommand(commands.openPanel);
      if (chosen === show && line) await viewer.showLine(line, session.state.mine);
    }),
  );
}
