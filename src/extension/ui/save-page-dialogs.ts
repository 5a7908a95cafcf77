/** The dialogs for saving a shared run or inspection. */
import { homedir } from 'node:os';
import { basename } from 'node:path';
import * as vscode from 'vscode';
import { localize } from './notifications.ts';

export function askWhereToSave(
  title: string,
  fileName: string,
  filters = { [localize('Web page', '网页')]: ['html'] },
): Thenable<vscode.Uri | undefined> {
  const folder = vscode.workspace.workspaceFolders?.[0]?.uri ?? vscode.Uri.file(homedir());
  return vscode.window.showSaveDialog({
    title,
    defaultUri: vscode.Uri.joinPath(folder, fileName),
    filters,
  });
}

/** Reports that a page was saved, and offers to open it. */
export async function announcePage(page: vscode.Uri): Promise<void> {
  const saved = localize(
    `Saved ${basename(page.fsPath)}. You can open it in any browser, even offline.`,
    `已保存 ${basename(page.fsPath)}，可用任意浏览器离线打开。`,
  );
  const open = localize('Open in Browser', '用浏览器打开');
  // A local browser cannot open files on a remote machine.
  const isHere = vscode.env.remoteName === undefined && vscode.env.uiKind === vscode.UIKind.Desktop;
  const chosen = await vscode.window.showInformationMessage(saved, ...(isHere ? [open] : []));
  if (chosen === open) await vscode.env.openExternal(page);
}
