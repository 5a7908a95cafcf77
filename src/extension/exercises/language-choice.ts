/** Asks for an exercise's programming language, and remembers the answer for new exercises. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import * as vscode from 'vscode';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { type ExerciseLanguage, exerciseLanguages } from '../../common/protocol/exercise-languages.ts';
import { cancelledError } from '../../common/text/errors.ts';
import { exerciseFile } from '../../common/workspace/exercise-paths.ts';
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
  const message = localize(
    `“${localize(lab.title)}” has no ${name} exercise, so it opens in TypeScript.`,
    `“${localize(lab.title)}”没有 ${name} 练习，因此以 TypeScript 打开。`,
  );
  if (offered.length === 1) void vscode.window.showInformationMessage(message);
  else offerCommand(message, localize('Change Language', '切换语言'), commands.changeLanguage, { lab: lab.id });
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
      ...(exists && file === current ? [localize('selected', '当前选择')] : []),
      ...(variant && !variant.solution
        ? [localize('hints and solution in TypeScript', '提示和参考答案为 TypeScript')]
        : []),
    ];
    const path = relative(workspace, file);
    const detail = exists ? localize(`Continue with ${path}`, `继续编辑 ${path}`) : requirementOf(language);
    return { label: name, description: notes.join(' · '), detail, language };
  });
  const chosen = await vscode.window.showQuickPick(items, {
    title: localize(lab.title),
    placeHolder: localize(
      'Choose a language for the exercise. You can change it later.',
      '请选择练习的编程语言，以后可以更改。',
    ),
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
      return localize('Nothing to install', '无需安装任何工具');
    case 'java':
      return localize('A Maven project. Requires JDK 17 or later', 'Maven 项目，需要 JDK 17 或更高版本');
    case 'python':
      return localize(
        'A project with its own virtual environment. Requires Python 3.9 or later',
        '带独立虚拟环境的项目，需要 Python 3.9 或更高版本',
      );
    case 'go':
      return localize('A Go module. Requires Go 1.18 or later', 'Go 模块，需要 Go 1.18 或更高版本');
  }
}
