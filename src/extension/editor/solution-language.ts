/** Chooses the programming language in which a lesson shows and runs the solution. */
import * as vscode from 'vscode';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { ExerciseLanguage } from '../../common/protocol/exercise-languages.ts';
import { section } from '../manifest-ids.ts';

const setting = 'exerciseLanguage';

/** Returns the learner's preferred language if a built-in lab has a solution in it, and otherwise TypeScript. */
export function solutionLanguage({ exercise, folder }: LabInfo): ExerciseLanguage {
  const preferred = vscode.workspace.getConfiguration(section).get(setting);
  const variant = exercise.languages?.find(({ language }) => language === preferred);
  return folder === undefined && variant?.solution ? variant.language : 'typescript';
}

/**
 * Saves the learner's choice in their user settings, because workspace settings may be shared with other people. If
 * that file cannot be written, VS Code explains why.
 */
export async function preferLanguage(language: ExerciseLanguage): Promise<void> {
  const configuration = vscode.workspace.getConfiguration(section);
  await configuration.update(setting, language, vscode.ConfigurationTarget.Global).then(undefined, () => undefined);
}
