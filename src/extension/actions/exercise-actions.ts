/** The actions behind an exercise's commands, code lenses and panel buttons. */
import { relative } from 'node:path';
import * as vscode from 'vscode';
import { noSolutionNotice, solutionFor } from '../../common/course/exercise-hints.ts';
import { byTrack } from '../../common/course/tracks.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { folderName } from '../../common/workspace/exercise-paths.ts';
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
  const lab = await resolveLab(host, target.lab);
  if (!lab) return;
  const { scene } = host.session.chosenIn(lab);
  await selectExercise(host, lab);
  await runScene(host, { scene, ...target, lab: lab.id, client: mine });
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
  const all = localize(
    'All hints are already shown in the panel. If you are still stuck, compare your code with the solution.',
    '所有提示都已显示在面板中。如果还没有思路，可以对照参考答案。',
  );
  offerCommand(all, localize('Show Solution', '参考答案'), commands.showSolution, { lab: lab.id });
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
  const name = localize(lab.title);
  const title = localize(`${name}: your code ↔ solution`, `${name}：你的代码 ↔ 参考答案`);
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
  const reset = localize('Reset Exercise', '重新开始');
  const name = localize(lab.title);
  const question = localize(`Reset the “${name}” exercise?`, `要重新开始练习“${name}”吗？`);
  const workspace = await host.exercises.workspace(lab);
  const detail = localize(
    `Your file will be backed up in ${folderName} and replaced with the starter code. Your progress in this lab will be cleared.`,
    `你的文件会先备份到 ${folderName}，再替换为初始代码。这个实验的进度会被清空。`,
  );
  if ((await vscode.window.showWarningMessage(question, { modal: true, detail }, reset)) !== reset) return;
  await saveIfDirty(file);
  const backup = relative(workspace, await host.exercises.reset(lab));
  await host.progress.forget(lab);
  if (host.session.state.lab?.id === lab.id) await resetLab(host);
  await openExercise(host, { lab: lab.id });
  void vscode.window.showInformationMessage(
    localize(`Your file was backed up to ${backup}.`, `原文件已备份为 ${backup}。`),
  );
}
