/** "Break my code": asks how long, has the lab process search, and says what came of it. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { type LabInfo, mine } from '../protocol/catalogue.ts';
import type { SourceLine } from '../protocol/history.ts';
import { isTriedEverywhere, trialNames } from '../protocol/places.ts';
import type { SearchResult } from '../protocol/search.ts';
import { brokenScene, searchSeconds, searchSummary } from '../protocol/search.ts';
import type { Actions, Parts, Target } from './actions.ts';
import { commands, section } from './ids.ts';
import { say, showError } from './messages.ts';
import { withProgress } from './progress.ts';

/** What came of a search. */
export interface Searched {
  readonly lab: LabInfo;
  /** The code has held at every place between two commands. */
  readonly held: boolean;
}

/**
 * Searches for faults that break the learner's code. What was found is in sight in the panel, and told.
 * @param ask whether to ask for how long; otherwise the setting says it, and it takes more if that is needed to try every place
 * @returns nothing when the person turns away
 */
export async function breakMyCode(
  actions: Actions,
  parts: Parts,
  target: Target,
  ask: boolean,
): Promise<Searched | undefined> {
  const lab = await actions.lab(target.lab);
  if (!lab) return undefined;
  // Before anything is asked: in an untrusted workspace no code is run.
  await parts.exercises.ensure(lab);
  const usual = vscode.workspace.getConfiguration(section).get<number>('search.seconds', searchSeconds.usual);
  const seconds = ask ? await askSeconds(usual) : usual;
  if (seconds === undefined) return undefined;
  await actions.leaveReplay();
  await actions.takeUp(lab);
  await actions.choose({ client: mine });
  await parts.opening.open(lab);
  const own = await actions.own(lab);
  const title = vscode.l10n.t('Breaking your code');
  const answer = await withProgress(title, vscode.ProgressLocation.Notification, (options) =>
    parts.process.ask({ method: 'search', client: mine, ...own, seconds, extent: ask ? undefined : 'whole' }, options),
  );
  const result = (await import('./checks.ts')).readSearchResult(answer);
  const { found, places } = result;
  if (own.mine !== undefined) parts.faultMap.show(own.mine, places ?? [], blamedBy(result));
  if (result.found) await actions.noteHistory(result.file);
  tell(result, parts);
  return { lab, held: !found && places !== undefined && isTriedEverywhere(places) };
}

const trialArgument = v.object({ place: v.number(), trial: v.picklist(trialNames) });

/** Plays one of the trials of the last search, in sight. @param argument a link of {@link FaultMap} */
export async function watchTrial(actions: Actions, { process }: Parts, argument: unknown): Promise<void> {
  const trial = v.parse(trialArgument, argument);
  await process.ask({ method: 'take', ...trial });
  await actions.run({ scene: brokenScene, client: mine });
}

/** How long to search; nothing when the person turns away. */
async function askSeconds(usual: number): Promise<number | undefined> {
  const { most } = searchSeconds;
  const answer = await vscode.window.showInputBox({
    title: vscode.l10n.t('Break My Code'),
    prompt: vscode.l10n.t('How many seconds to search for faults that break it'),
    value: String(usual),
    validateInput: (value) =>
      isDuration(value, most) ? undefined : vscode.l10n.t('A whole number from 1 to {0}', most),
  });
  return answer === undefined ? undefined : Number(answer);
}

function isDuration(value: string, most: number): boolean {
  return /^\d{1,5}$/.test(value) && Number(value) >= 1 && Number(value) <= most;
}

function blamedBy(result: SearchResult): SourceLine | undefined {
  return result.found ? (result.verdict.line ?? result.verdict.places?.[0]?.line) : undefined;
}

function tell(result: SearchResult, { code, session, log }: Parts): void {
  const summary = say(searchSummary(result));
  if (!result.found) {
    void vscode.window.showInformationMessage(summary);
    return;
  }
  const open = vscode.l10n.t('Open Panel');
  const show = vscode.l10n.t('Show Line');
  const line = blamedBy(result);
  void vscode.window.showWarningMessage(summary, open, ...(line ? [show] : [])).then(async (chosen) => {
    try {
      if (chosen === open) await vscode.commands.executeCommand(commands.openPanel);
      if (chosen === show && line) await code.showLine(line, session.standing.mine);
    } catch (error) {
      showError(error, log);
    }
  });
}
