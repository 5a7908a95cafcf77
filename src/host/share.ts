/** Gives a run away: one page, which the person saves where they like. Apart, because it loads the reader of histories. */
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import * as v from 'valibot';
import * as vscode from 'vscode';
import { readHistory } from '../history/read.ts';
import { registerPasswordsIn } from '../redaction/secrets.ts';
import { sharePage } from '../sharing/page.ts';
import type { Parts } from './actions.ts';
import { currentSettings } from './current-settings.ts';
import { languageNow } from './language.ts';
import { labOf } from './replay.ts';

/**
 * Asks where to, writes the page, and offers to open it.
 * @param file the run's history, an absolute path
 * @throws HumanError 'no-history', 'damaged-history', 'unknown-lab', 'page-unwritable'
 */
export async function shareRun(file: string, { catalogue, session, process, dist }: Parts): Promise<void> {
  const { history } = await readHistory(file);
  const { lab, scene, client } = history.header;
  const page = await askWhereToSave(vscode.l10n.t('Share this run'), `${lab}-${scene}-${client}.html`);
  if (!page) return;
  // The history may predate redaction, and no lab may have been opened yet.
  registerPasswordsIn(currentSettings());
  const { mine } = session.standing;
  await sharePage(history, page.fsPath, {
    lab: labOf(history.header, await catalogue()),
    mine: mine ?? undefined,
    isOwn: (path) => path === mine || vscode.workspace.getWorkspaceFolder(vscode.Uri.file(path)) !== undefined,
    maskable: async (words) =>
      v.parse(v.array(v.string()), await process.ask({ method: 'maskable', lab, file, words })),
    package: dist,
    assets: join(dist, 'webview'),
    language: languageNow(),
  });
  await announcePage(page);
}

export function askWhereToSave(title: string, fileName: string): Thenable<vscode.Uri | undefined> {
  const folder = vscode.workspace.workspaceFolders?.[0]?.uri ?? vscode.Uri.file(homedir());
  return vscode.window.showSaveDialog({
    title,
    defaultUri: vscode.Uri.joinPath(folder, fileName),
    filters: { [vscode.l10n.t('Web page')]: ['html'] },
  });
}

/** Reports that a page was saved, and offers to open it. */
export async function announcePage(page: vscode.Uri): Promise<void> {
  const saved = vscode.l10n.t('{0} opens in any browser, also without a network.', basename(page.fsPath));
  const open = vscode.l10n.t('Open in Browser');
  // A browser beside a remote machine has no way to its files.
  const isHere = vscode.env.remoteName === undefined && vscode.env.uiKind === vscode.UIKind.Desktop;
  const chosen = await vscode.window.showInformationMessage(saved, ...(isHere ? [open] : []));
  if (chosen === open) await vscode.env.openExternal(page);
}
