/** Switches an exercise to another programming language, and sets up new projects. */
import * as vscode from 'vscode';
import { projectOf } from '../../common/workspace/exercise-projects.ts';
import { adviseOnCompletion } from '../exercises/completion-advice.ts';
import { languagesOf, pickLanguage } from '../exercises/language-choice.ts';
import { localize } from '../ui/notifications.ts';
import type { Host, Target } from './host.ts';
import { resolveLab, selectExercise } from './lab-actions.ts';
import { compileExercise } from './run-scene.ts';

/** Prompts for a language and opens the exercise in it. The files and results in other languages are kept. */
export async function changeLanguage(host: Host, { lab: id }: Target = {}): Promise<void> {
  const lab = await resolveLab(host, id);
  if (!lab) return;
  if (languagesOf(lab).length === 1) {
    const name = localize(lab.title);
    const message = localize(
      `The “${name}” exercise is available only in TypeScript.`,
      `“${name}”的练习仅支持 TypeScript。`,
    );
    return void vscode.window.showInformationMessage(message);
  }
  const language = await pickLanguage(lab, await host.exercises.workspace(lab));
  await host.exercises.ensure(lab, language);
  await selectExercise(host, lab);
  await host.progress.refresh();
}

/** Builds a new project right away. This installs its dependencies and reports a missing toolchain. */
export async function setUpProject(host: Host, file: string): Promise<void> {
  const project = projectOf(file);
  if (!project) return;
  await compileExercise(host, file);
  await adviseOnCompletion(project);
}
