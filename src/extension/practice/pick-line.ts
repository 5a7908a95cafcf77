/** Asks the learner to mark a line of code. The list starts at the cursor, and the editor follows the selection. */
import * as vscode from 'vscode';
import { text } from '../../common/text/text.ts';
import { pick } from '../actions/quick-picks.ts';
import { localize } from '../ui/notifications.ts';

export const nameOf = ({ path }: vscode.Uri): string => path.slice(path.lastIndexOf('/') + 1);

const editorOf = (uri: vscode.Uri): vscode.TextEditor | undefined =>
  vscode.window.visibleTextEditors.find(({ document }) => document.uri.toString() === uri.toString());

/** Lists a visible file first. */
export function pickFile(files: readonly vscode.Uri[]): Promise<vscode.Uri | undefined> {
  const sorted = files.toSorted((a, b) => Number(!editorOf(a)) - Number(!editorOf(b)));
  const items = sorted.map((value) => ({ label: nameOf(value), value }));
  return pick(items, localize(text('Which file has the faulty line?', '有问题的代码行在哪个文件中？')));
}

/** Resolves with the line's number, counted from 1, or with undefined if the learner cancels. */
export async function pickLine(file: vscode.Uri): Promise<number | undefined> {
  const document = await vscode.workspace.openTextDocument(file);
  const editor = editorOf(file);
  const picker = vscode.window.createQuickPick<vscode.QuickPickItem & { readonly line: number }>();
  picker.title = localize(text('Mark the faulty line', '标出有问题的代码行'));
  picker.placeholder = localize(text('Type a part of the line, or its number', '输入该行的部分内容或行号'));
  picker.matchOnDescription = true;
  const lines = document.getText().split('\n');
  picker.items = lines.flatMap((content, i) =>
    /\w/.test(content) ? { label: content.trim(), description: `${nameOf(file)}:${i + 1}`, line: i + 1 } : [],
  );
  picker.activeItems = picker.items.filter(({ line }) => line > (editor?.selection.active.line ?? 0)).slice(0, 1);
  const { promise, resolve } = Promise.withResolvers<number | undefined>();
  picker.onDidChangeActive(([item]) => {
    if (!item || !editor) return;
    const { range } = document.lineAt(item.line - 1);
    editor.selection = new vscode.Selection(range.start, range.start);
    editor.revealRange(range, vscode.TextEditorRevealType.InCenterIfOutsideViewport);
  });
  picker.onDidAccept(() => picker.selectedItems[0] && resolve(picker.selectedItems[0].line));
  picker.onDidHide(() => resolve(undefined));
  picker.show();
  return promise.finally(() => picker.dispose());
}
