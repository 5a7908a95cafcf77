/** Wraps long lines in lab code and exercises without changing a setting. VS Code has no API for one editor's wrapping. */
import * as vscode from 'vscode';
import { manualScheme } from '../../common/course/manual-scheme.ts';
import { isExerciseLanguage } from '../../common/protocol/exercise-languages.ts';
import { scheme } from '../manifest-ids.ts';
import { implementationLine } from './implementation-line.ts';

/** Gives read-only code a language of its own, for which package.json turns wrapping on and the minimap off. */
export function wrapLabDocuments(): vscode.Disposable {
  return vscode.workspace.onDidOpenTextDocument((document) => {
    if ([scheme, manualScheme].includes(document.uri.scheme) && isExerciseLanguage(document.languageId))
      void vscode.languages.setTextDocumentLanguage(document, `distributed-lab-${document.languageId}`);
  });
}

/** The number of lines in an editor at a window height of 720 pixels. */
const screenLines = 35;

/** VS Code remembers Toggle Word Wrap until it closes the document, so a second toggle would undo the first. */
const toggled = new WeakSet<vscode.TextDocument>();

/**
 * Runs Toggle Word Wrap on an exercise, which must keep its language for completion to work. The command applies to
 * the focused editor, so the focus leaves the panel for a moment.
 */
export async function wrapExercise(editor: vscode.TextEditor): Promise<void> {
  const { document, viewColumn } = editor;
  if (viewColumn !== vscode.ViewColumn.One || !vscode.window.visibleTextEditors.includes(editor)) return;
  if (toggled.has(document) || vscode.workspace.getConfiguration('editor', document).get('wordWrap') !== 'off') return;
  const wasBeside = vscode.window.tabGroups.activeTabGroup.viewColumn === vscode.ViewColumn.Two;
  toggled.add(document);
  // One request, so that nothing can take the focus between the commands.
  const commands = [
    'workbench.action.focusFirstEditorGroup',
    'editor.action.toggleWordWrap',
    ...(wasBeside ? ['workbench.action.focusSecondEditorGroup'] : []),
  ];
  await vscode.commands.executeCommand('runCommands', { commands });
  // Wrapping the task must not push the code off the first screen.
  const line = implementationLine(document.getText());
  if (editor.selection.active.line > 0 || line > screenLines) return;
  editor.revealRange(new vscode.Range(line, 0, line, 0), vscode.TextEditorRevealType.InCenter);
}
