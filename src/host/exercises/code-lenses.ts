/** The Run, Debug and Hint code lenses above an exercise's default export. */
import * as vscode from 'vscode';
import { folderName, legacyFolderName } from '../../platform/files/exercise-paths.ts';
import type { LabInfo } from '../../protocol/catalogue.ts';
import { commands } from '../manifest-ids.ts';
import { lineOfExport } from './default-export-line.ts';
import type { ExerciseFiles } from './exercise-files.ts';

export function registerLenses(
  exercises: ExerciseFiles,
  catalogue: () => Promise<readonly LabInfo[]>,
): vscode.Disposable {
  const selector = {
    scheme: 'file',
    language: 'typescript',
    pattern: `**/{${folderName},${legacyFolderName}}/*.[tT][sS]`,
  };
  return vscode.languages.registerCodeLensProvider(selector, {
    async provideCodeLenses(document) {
      const lab = exercises.labOf(document.uri, await catalogue());
      if (!lab) return [];
      const line = lineOfExport(document.getText());
      const range = new vscode.Range(line, 0, line, 0);
      const lens = (title: string, command: string): vscode.CodeLens =>
        new vscode.CodeLens(range, { title, command, arguments: [{ lab: lab.id }] });
      return [
        lens(`$(play) ${vscode.l10n.t('Run scene')}`, commands.runExercise),
        lens(`$(debug-alt) ${vscode.l10n.t('Debug scene')}`, commands.debugScene),
        lens(`$(lightbulb) ${vscode.l10n.t('Hint')}`, commands.hint),
      ];
    },
  });
}
