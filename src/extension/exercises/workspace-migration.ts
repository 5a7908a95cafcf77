/** Migrates each trusted workspace folder before its exercises are used. Open editors follow their files. */
import * as vscode from 'vscode';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { Text } from '../../common/text/text.ts';
import { localFolders } from '../settings/current-settings.ts';
import { localize, showingErrors, withoutLinks } from '../ui/notifications.ts';
import { unsavedText } from './source-changes.ts';

const enqueue = serialQueue();

/** Migrates the workspace now, when the user trusts it, and when a folder is added. */
export function registerMigration(log: vscode.LogOutputChannel): vscode.Disposable {
  const migrate = (): Promise<void> => showingErrors(log, migrateFolders);
  setImmediate(migrate);
  return vscode.Disposable.from(
    vscode.workspace.onDidGrantWorkspaceTrust(migrate),
    vscode.workspace.onDidChangeWorkspaceFolders(migrate),
  );
}

/** @throws the errors of `migrateWorkspace` */
export async function migrateFolders(): Promise<void> {
  if (vscode.workspace.isTrusted) for (const folder of localFolders()) await enqueue(() => migrateFolder(folder));
}

async function migrateFolder(folder: string): Promise<void> {
  const { migrateWorkspace } = await import('../../course/exercises/migrate-workspace.ts');
  // After a restart, a tab's unsaved changes are not loaded until its document is opened.
  for (const { isDirty, input } of vscode.window.tabGroups.all.flatMap(({ tabs }) => tabs))
    if (isDirty && input instanceof vscode.TabInputText) await vscode.workspace.openTextDocument(input.uri);
  const notify = (change: Text): void => void vscode.window.showInformationMessage(withoutLinks(localize(change)));
  await migrateWorkspace(folder, notify, { move, isUnsaved: (file) => unsavedText(file) !== undefined });
}

/** Unlike a rename on disk, a workspace edit keeps unsaved changes. */
async function move(from: string, to: string): Promise<void> {
  const edit = new vscode.WorkspaceEdit();
  edit.renameFile(vscode.Uri.file(from), vscode.Uri.file(to));
  if (!(await vscode.workspace.applyEdit(edit))) throw new Error(localize('the rename failed', '重命名失败'));
}
