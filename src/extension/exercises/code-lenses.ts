/** The Check, Run, Debug, Hint and Language code lenses in an exercise. */
import * as vscode from 'vscode';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { exerciseLanguages, languageOfFile } from '../../common/protocol/exercise-languages.ts';
import { folderName } from '../../common/workspace/exercise-paths.ts';
import { commands } from '../manifest-ids.ts';
import { localize } from '../ui/notifications.ts';
import type { ExerciseFiles } from './exercise-files.ts';
import { languagesOf } from './language-choice.ts';
import { lensLine } from './lens-line.ts';

export function registerLenses(
  exercises: ExerciseFiles,
  catalogue: () => Promise<readonly LabInfo[]>,
): vscode.Disposable {
  const selector = { scheme: 'file', pattern: `**/${folderName}/**` };
  const changed = new vscode.EventEmitter<void>();
  const provider = vscode.languages.registerCodeLensProvider(selector, {
    onDidChangeCodeLenses: changed.event,
    async provideCodeLenses(document) {
      const language = languageOfFile(document.fileName);
      const lab = language && exercises.labOf(document.uri, await catalogue());
      if (!lab) return [];
      const line = lensLine(document.getText(), language);
      const range = new vscode.Range(line, 0, line, 0);
      const lens = (title: string, command: string): vscode.CodeLens =>
        new vscode.CodeLens(range, { title, command, arguments: [{ lab: lab.id }] });
      const name = exerciseLanguages[language].name;
      const languageTitle = `$(code) ${localize(`Language: ${name}`, `语言：${name}`)}`;
      return [
        lens(`$(checklist) ${localize('Check My Code', '检查我的代码')}`, commands.checkMyCode),
        lens(`$(play) ${localize('Run scene', '运行场景')}`, commands.runExercise),
        ...(language === 'typescript'
          ? [lens(`$(debug-alt) ${localize('Debug scene', '调试场景')}`, commands.debugScene)]
          : []),
        lens(`$(lightbulb) ${localize('Hint', '提示')}`, commands.hint),
        ...(languagesOf(lab).length > 1 ? [lens(languageTitle, commands.changeLanguage)] : []),
      ];
    },
  });
  return vscode.Disposable.from(
    provider,
    changed,
    exercises.onDidSelect(() => changed.fire()),
  );
}
