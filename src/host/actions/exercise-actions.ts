/** The actions behind an exercise's commands, code lenses and panel buttons. */
import { relative } from 'node:path';
import * as vscode from 'vscode';
import { byTrack, type LabInfo, mine } from '../../protocol/catalogue.ts';
import { documentUri } from '../editor/document-viewer.ts';
import { saveIfDirty } from '../exercises/exercise-files.ts';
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

/** Runs the chosen scene, or the one that is named, on the learner's file. */
export async function runExercise(host: Host, target: Target = {}): Promise<void> {
  const lab = await openExercise(host, target);
  if (lab) await runScene(host, { ...target, lab: lab.id, client: mine });
}

/** Starts the next lab in the course. After the last one, asks for a lab. */
export async function startNextLab(host: Host): Promise<void> {
  const labs = byTrack(await host.catalogue()).flatMap((group) => group.labs);
  const at = labs.findIndex(({ id }) => id === host.session.state.lab?.id);
  await startLab(host, labs[at + 1]?.id);
}

/** Shows the next hint in the panel; after the last one, offers the solution. */
export async function showHint(host: Host, target: Target = {}): Promise<void> {
  const lab = await openExercise(host, target);
  if (!lab) return;
  const { length } = lab.exercise.hints;
  let none = false;
  await host.progress.change(lab, (before) => {
    none = before.hints >= length;
    return none ? before : { ...before, hints: before.hints + 1 };
  });
  if (!none) return;
  const all = vscode.l10n.t('These were all hints; they are in the panel. What is left is the solution.');
  offerCommand(all, vscode.l10n.t('Show Solution'), commands.showSolution, { lab: lab.id });
}

/** Compares the learner's file with the solution. */
export async function showSolution(host: Host, { lab: id }: Target = {}): Promise<void> {
  const lab = await resolveLab(host, id);
  if (!lab) return;
  const file = await host.exercises.ensure(lab);
  await host.progress.change(lab, (before) => (before.solutionSeen ? before : { ...before, solutionSeen: true }));
  const title = vscode.l10n.t('{0}: your code ↔ our solution', localize(lab.title));
  const place = { viewColumn: vscode.ViewColumn.One, preview: true };
  await vscode.commands.executeCommand('vscode.diff', file, documentUri(lab.exercise.solution), title, place);
}

/** Toggles the mark that a scene is done, whatever its verdict. */
export async function markDone(host: Host, target: Target = {}): Promise<void> {
  const lab = await resolveLab(host, target.lab);
  if (!lab) return;
  const scene = target.scene ?? host.session.chosenIn(lab).scene;
  const { withMark } = await import('../../course/exercises/progress.ts');
  await host.progress.change(lab, (before) => withMark(before, scene));
}

/** After confirmation, backs up the learner's file and replaces it with the starter. */
export async function resetExercise(host: Host, { lab: id }: Target = {}): Promise<void> {
  const lab = await resolveLab(host, id);
  if (!lab) return;
  const file = await host.exercises.ensure(lab);
  const again = vscode.l10n.t('Begin Again');
  const question = vscode.l10n.t('Begin the exercise “{0}” again?', localize(lab.title));
  const detail = vscode.l10n.t('Your file is kept beside the new one. What you have passed in this lab is forgotten.');
  if ((await vscode.window.showWarningMessage(question, { modal: true, detail }, again)) !== again) return;
  await saveIfDirty(file);
  const kept = await host.exercises.reset(lab);
  await host.progress.forget(lab);
  if (host.session.state.lab?.id === lab.id) await resetLab(host);
  await openExercise(host, { lab: lab.id });
  const name = relative(vscode.workspace.getWorkspaceFolder(file)?.uri.fsPath ?? '', kept);
  void vscode.window.showInformationMessage(vscode.l10n.t('Your file is kept as {0}.', name));
}
