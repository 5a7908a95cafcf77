/** Asks for an exercise's programming language, and remembers the answer for new exercises. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import * as vscode from 'vscode';
import { exerciseFile } from '../../common/platform/files/exercise-paths.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { type ExerciseLanguage, exerciseLanguages } from '../../common/protocol/exercise-languages.ts';
import { cancelledError } from '../../common/text/errors.ts';
import { preferLanguage, preferredLanguage } from '../editor/code-language.ts';
import { commands } from '../manifest-ids.ts';
import { localize, offerCommand } from '../ui/notifications.ts';

/** Returns the languages in which a lab has starter code. */
export function languagesOf({ exercise }: LabInfo): ExerciseLanguage[] {
  return ['typescript', ...(exercise.languages ?? []).map(({ language }) => language)];
}

/**
 * Returns the language for a lab that has no exercise file yet. Prompts unless the user has a preferred language.
 * @throws HumanError 'cancelled'
 */
export async function languageForNewExercise(lab: LabInfo, workspace: string): Promise<ExerciseLanguage> {
  const offered = languagesOf(lab);
  const preferred = preferredLanguage();
  if (!preferred) return offered.length > 1 ? pickLanguage(lab, workspace) : 'typescript';
  if (offered.includes(preferred)) return preferred;
  const { name } = exerciseLanguages[preferred];
  const message = vscode.l10n.t('“{0}” has no {1} exercise, so it opens in TypeScript.', localize(lab.title), name);
  if (offered.length === 1) void vscode.window.showInformationMessage(message);
  else offerCommand(message, vscode.l10n.t('Change Language'), commands.changeLanguage, { lab: lab.id });
  return 'typescript';
}

/**
 * Prompts for a language, and makes it the preferred language.
 * @throws HumanError 'cancelled'
 */
export async function pickLanguage(lab: LabInfo, workspace: string): Promise<ExerciseLanguage> {
  const current = exerciseFile(workspace, lab.id);
  const items = languagesOf(lab).map((language) => {
    const { name, extension } = exerciseLanguages[language];
    const file = exerciseFile(workspace, lab.id, extension);
    const exists = existsSync(file);
    const variant = lab.exercise.languages?.find((each) => each.language === language);
    const notes = [
      ...(exists && file === current ? [vscode.l10n.t('selected')] : []),
      ...(variant && !variant.solution ? [vscode.l10n.t('hints and solution in TypeScript')] : []),
    ];
    const detail = exists ? vscode.l10n.t('Continue with {0}', relative(workspace, file)) : requirementOf(language);
    return { label: name, description: notes.join(' · '), detail, language };
  });
  const chosen = await vscode.window.showQuickPick(items, {
    title: localize(lab.title),
    placeHolder: vscode.l10n.t('Choose a language for the exercise. You can change it later.'),
    // The panel takes the focus when it opens.
    ignoreFocusOut: true,
  });
  if (!chosen) throw cancelledError();
  await preferLanguage(chosen.language);
  return chosen.language;
}

function requirementOf(language: ExerciseLanguage): string {
  switch (language) {
    case 'typescript':
      return vscode.l10n.t('Nothing to install');
    case 'java':
      return vscode.l10n.t('A Maven project. Requires JDK 17 or later');
    case 'python':
      return vscode.l10n.t('A project with its own virtual environment. Requires Python 3.9 or later');
    case 'go':
      return vscode.l10n.t('A Go module. Requires Go 1.18 or later');
  }
}
