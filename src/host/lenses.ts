/** The lenses over the learner's file: what can be done with it, where its lock begins. */
import * as vscode from 'vscode';
import { earlierName, folderName } from '../exercises/places.ts';
import type { LabInfo } from '../protocol/catalogue.ts';
import type { Exercises } from './exercise.ts';
import { lineOfExport } from './export-line.ts';
import { commands } from './ids.ts';

export class Lenses implements vscode.CodeLensProvider {
  readonly #exercises: Exercises;
  readonly #catalogue: () => Promise<readonly LabInfo[]>;

  constructor(exercises: Exercises, catalogue: () => Promise<readonly LabInfo[]>) {
    this.#exercises = exercises;
    this.#catalogue = catalogue;
  }

  async provideCodeLenses(document: vscode.TextDocument): Promise<vscode.CodeLens[]> {
    const lab = this.#exercises.labOf(document.uri, await this.#catalogue());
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
  }
}

/** What lenses are for, as VS Code is told: it asks no other file's. */
export const lensed: vscode.DocumentSelector = {
  scheme: 'file',
  language: 'typescript',
  pattern: `**/{${folderName},${earlierName}}/*.[tT][sS]`,
};
