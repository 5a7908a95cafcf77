/** The programming language in which lessons show and run their code, and in which new exercises start. */
import * as vscode from 'vscode';
import { type ExerciseLanguage, isExerciseLanguage } from '../../common/protocol/exercise-languages.ts';
import type { Text } from '../../common/text/text.ts';
import { section } from '../manifest-ids.ts';

const setting = 'exerciseLanguage';
const changed = new vscode.EventEmitter<void>();
let failure: Text | undefined;

/** Returns undefined until the learner has chosen a language. */
export function preferredLanguage(): ExerciseLanguage | undefined {
  const preferred = vscode.workspace.getConfiguration(section).get(setting);
  return isExerciseLanguage(preferred) ? preferred : undefined;
}

/** Returns the preferred language, unless its code cannot be built. */
export function codeLanguage(): ExerciseLanguage {
  return (!failure && preferredLanguage()) || 'typescript';
}

/** Returns why code in the preferred language cannot be built, if a build has failed. */
export function toolchainFailure(): Text | undefined {
  return failure;
}

/** A failure lasts until a setting changes, the learner chooses a language or the window closes. */
export function setToolchainFailure(reason: Text | undefined): void {
  failure = reason;
  changed.fire();
}

export function onCodeLanguageChange(listener: () => void): vscode.Disposable {
  return vscode.Disposable.from(
    changed.event(listener),
    vscode.workspace.onDidChangeConfiguration(
      (event) => event.affectsConfiguration(section) && setToolchainFailure(undefined),
    ),
  );
}

/**
 * Saves the learner's choice in their user settings, because workspace settings may be shared with other people. If
 * that file cannot be written, VS Code explains why.
 */
export async function preferLanguage(language: ExerciseLanguage): Promise<void> {
  const configuration = vscode.workspace.getConfiguration(section);
  await configuration.update(setting, language, vscode.ConfigurationTarget.Global).then(undefined, () => undefined);
  setToolchainFailure(undefined);
}
