/** Asks the learner to mark a line of code. The list starts at the cursor, and the editor follows the selection. */
import * as vscode from 'vscode';
import { text } from '../../common/text/text.ts';
import { localize } from '../ui/notifications.ts';

export const nameOf = ({ path }: vscode.Uri): string => path.slice(path.lastIndexOf('/') + 1);

const editorOf = (uri: vscode.Uri): vscode.TextEditor | undefined =>
  vscode.window.visibleTextEditors.find(({ document }) => document.uri.toString() === uri.toString());

/**
 * Asks for a file, with a visible one first, and then for its line. The first list stays open until the second replaces
 * it. Closing it would return the focus to the panel, which can take it late and so dismiss the second list.
 */
export async function pickFileAndLine(
  files: readonly vscode.Uri[],
  show: (file: vscode.Uri) => Promise<void>,
): Promise<{ readonly file: vscode.Uri; readonly line: number } | undefined> {
  const picker = vscode.window.createQuickPick<vscode.QuickPickItem & { readonly file: vscode.Uri }>();
  picker.placeholder = localize(text('Which file has the faulty line?', '有问题的代码行在哪个文件中？'));
  picker.items = files
    .toSorted((a, b) => Number(!editorOf(a)) - Number(!editorOf(b)))
    .map((file) => ({ label: nameOf(file), file }));
  try {
    const file = (await choiceIn(picker))?.file;
    if (!file) return undefined;
    await show(file);
    const line = await pickLine(file);
    return line ? { file, line } : undefined;
  } finally {
    picker.dispose();
  }
}

function choiceIn<Item extends vscode.QuickPickItem>(picker: vscode.QuickPick<Item>): Promise<Item | undefined> {
  return new Promise((resolve) => {
    picker.onDidAccept(() => picker.selectedItems[0] && resolve(picker.selectedItems[0]));
    picker.onDidHide(() => resolve(undefined));
    picker.show();
  });
}

/** Resolves with the line's number, counted from 1, or with undefined if the learner cancels. */
export async function pickLine(file: vscode.Uri): Promise<number | undefined> {
  const document = await vscode.workspace.openTextDocument(file);
  const editor = editorOf(file);
  const picker = vscode.window.createQuickPick<vscode.QuickPickItem & { readonly line: number }>();
  picker.title = localize(text('Mark the faulty line', '标出有问题的代码行'));
  picker.placeholder = localize(text('Type a part of the line, or its number', '输入该行的部分内容或行号'));
  picker.matchOnDescription = true;
  // The panel whose button opened the list can take the focus late.
  picker.ignoreFocusOut = true;
  const lines = document.getText().split('\n');
  picker.items = lines.flatMap((content, i) =>
    /\w/.test(content) ? { label: content.trim(), description: `${nameOf(file)}:${i + 1}`, line: i + 1 } : [],
  );
  picker.activeItems = picker.items.filter(({ line }) => line > (editor?.selection.active.line ?? 0)).slice(0, 1);
  picker.onDidChangeActive(([item]) => {
    if (!item || !editor) return;
    const { range } = document.lineAt(item.line - 1);
    editor.selection = new vscode.Selection(range.start, range.start);
    editor.revealRange(range, vscode.TextEditorRevealType.InCenterIfOutsideViewport);
  });
  return (await choiceIn(picker).finally(() => picker.dispose()))?.line;
}
