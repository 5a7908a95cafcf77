/** The actions behind an exercise's commands, code lenses and panel buttons. */
import { relative } from 'node:path';
import * as vscode from 'vscode';
import { noSolutionNotice, solutionFor } from '../../common/course/exercise-hints.ts';
import { byTrack } from '../../common/course/tracks.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { documentUri } from '../editor/document-viewer.ts';
import { saveIfDirty } from '../editor/save-documents.ts';
import { commands } from '../manifest-ids.ts';
import { localize, offerCommand } from '../ui/notifications.ts';
import type { Host, Target } from './host.ts';
import { resetLab, resolveLab, selectExercise, startLab } from './lab-actions.ts';
import { runScene } from './run-scene.ts';

/** Shows the learner's file beside the panel, and selects it for the next run. */
export async function openExercise(host: Host, { lab: id }: Target = {}): Promise<LabInfo | undefined> {
  const lab = await resolveLab(host, id);
  if (lab) await selectExercise(host, lab);
  return lab;
}

/** Runs the specified or selected scene on the learner's code. */
export async function runExercise(host: Host, target: Target = {}): Promise<void> {
  const lab = await openExercise(host, target);
  if (lab) await runScene(host, { ...target, lab: lab.id, client: mine });
}

/** Starts the next lab in the course, or prompts for a lab if the current one is the last. */
export async function startNextLab(host: Host): Promise<void> {
  const labs = byTrack(await host.catalogue()).flatMap((group) => group.labs);
  const at = labs.findIndex(({ id }) => id === host.session.state.lab?.id);
  await startLab(host, labs[at + 1]?.id);
}

/** Shows the next hint in the panel. If no hints are left, offers to show the solution. */
export async function showHint(host: Host, target: Target = {}): Promise<void> {
  const lab = await openExercise(host, target);
  if (!lab) return;
  const { length } = lab.exercise.hints;
  let none = false;
  await host.progress.change(lab, (before) => {
    none = before.hints >= length;
    return none ? before : { ...before, hints: before.hints + 1 };
  });
  host.panel.scrollTo('hint');
  if (!none) return;
  const all = vscode.l10n.t(
    'All hints are already shown in the panel. If you are still stuck, compare your code with the solution.',
  );
  offerCommand(all, vscode.l10n.t('Show Solution'), commands.showSolution, { lab: lab.id });
}

/** Compares the learner's file with the solution. Shows the TypeScript solution if there is none in their language. */
export async function showSolution(host: Host, { lab: id }: Target = {}): Promise<void> {
  const lab = await resolveLab(host, id);
  if (!lab) return;
  const file = await host.exercises.ensure(lab);
  await host.progress.change(lab, (before) => (before.solutionSeen ? before : { ...before, solutionSeen: true }));
  const options = { viewColumn: vscode.ViewColumn.One, preview: true };
  const solution = solutionFor(lab.exercise, file.fsPath);
  if (solution === undefined) {
    await vscode.window.showTextDocument(documentUri(lab.exercise.solution), options);
    return void vscode.window.showInformationMessage(localize(noSolutionNotice(file.fsPath)));
  }
  const title = vscode.l10n.t('{0}: your code ↔ solution', localize(lab.title));
  await vscode.commands.executeCommand('vscode.diff', file, documentUri(solution), title, options);
}

/** Toggles whether a scene is marked as done, regardless of its verdict. */
export async function markDone(host: Host, target: Target = {}): Promise<void> {
  const lab = await resolveLab(host, target.lab);
  if (!lab) return;
  const scene = target.scene ?? host.session.chosenIn(lab).scene;
  const { withMark } = await import('../../course/exercises/progress.ts');
  await host.progress.change(lab, (before) => withMark(before, scene));
}

/** Asks for confirmation, then backs up the learner's file and replaces it with the starter code. */
export async function resetExercise(host: Host, { lab: id }: Target = {}): Promise<void> {
  const lab = await resolveLab(host, id);
  if (!lab) return;
  const file = await host.exercises.ensure(lab);
  const reset = vscode.l10n.t('Reset Exercise');
  const question = vscode.l10n.t('Reset the “{0}” exercise?', localize(lab.title));
  const detail = vscode.l10n.t(
    'Your file will be backed up in the same folder and replaced with the starter code. Your progress in this lab will be cleared.',
  );
  if ((await vscode.window.showWarningMessage(question, { modal: true, detail }, reset)) !== reset) return;
  await saveIfDirty(file);
  const backup = await host.exercises.reset(lab);
  await host.progress.forget(lab);
  if (host.session.state.lab?.id === lab.id) await resetLab(host);
  await openExercise(host, { lab: lab.id });
  const name = relative(vscode.workspace.getWorkspaceFolder(file)?.uri.fsPath ?? '', backup);
  void vscode.window.showInformationMessage(vscode.l10n.t('Your file was backed up to {0}.', name));
}
