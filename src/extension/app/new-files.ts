/** The commands that add a service file or a sample service to the workspace. */
import { basename, join } from 'node:path';
import * as vscode from 'vscode';
import { scaffoldApp } from '../../break-my-service/service-file/scaffold.ts';
import { pick } from '../actions/quick-picks.ts';
import { localFolders } from '../settings/current-settings.ts';
import { requireTrust } from '../settings/workspace-trust.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize, offerCommand } from '../ui/notifications.ts';
import { copySample, sampleServices } from './samples.ts';
import { noServiceFolder } from './service-files.ts';

export async function createServiceFile(): Promise<void> {
  const root = await chooseFolder();
  if (!root) return;
  const { file, created } = await scaffoldApp(root, displayLanguage());
  await vscode.window.showTextDocument(vscode.Uri.file(file), { viewColumn: vscode.ViewColumn.One, preview: false });
  void vscode.window.showInformationMessage(
    created
      ? vscode.l10n.t('Check the start command and replace the example scenario. Then run Break My Service.')
      : vscode.l10n.t('{0} already exists and was not changed.', basename(file)),
  );
}

export async function addSampleService(dist: string): Promise<void> {
  const root = await chooseFolder();
  const items = sampleServices.map((value) => ({ label: value.label, detail: localize(value.setup), value }));
  const sample = root && (await pick(items, vscode.l10n.t('Choose a sample service')));
  if (!root || !sample) return;
  const { folder, setup } = sample;
  const outcome = (await copySample(dist, folder, root))
    ? vscode.l10n.t('Added {0}.', folder)
    : vscode.l10n.t('{0} already exists and was not changed.', folder);
  const message = vscode.l10n.t(
    '{0} To run Break My Service, open that folder as the workspace. {1}',
    outcome,
    localize(setup),
  );
  offerFolder(message, join(root, folder));
}

/** Shows a message with a button that opens a folder in a new window. */
export function offerFolder(message: string, folder: string): void {
  offerCommand(message, vscode.l10n.t('Open Folder'), 'vscode.openFolder', vscode.Uri.file(folder), {
    forceNewWindow: true,
  });
}

async function chooseFolder(): Promise<string | undefined> {
  const folders = localFolders();
  if (folders.length === 0) throw noServiceFolder();
  requireTrust();
  const items = folders.map((value) => ({ label: basename(value), description: value, value }));
  return folders.length === 1 ? folders[0] : pick(items, vscode.l10n.t('Choose a workspace folder'));
}
