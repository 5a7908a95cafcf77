/** Edits the Inspector's key patterns in the workspace or user settings. */
import * as vscode from 'vscode';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { section } from '../manifest-ids.ts';
import { localFolders } from '../settings/current-settings.ts';
import { localize } from '../ui/notifications.ts';

export const patternSettings = `${section}.inspector`;

/** Returns whether key patterns belong in the workspace settings rather than the user settings. */
function usesWorkspaceSettings(): boolean {
  return vscode.workspace.isTrusted && localFolders().length > 0;
}

export async function editPatterns(): Promise<void> {
  const command = `workbench.action.${usesWorkspaceSettings() ? 'openWorkspaceSettings' : 'openSettings'}`;
  await vscode.commands.executeCommand(command, { query: patternSettings });
}

/** Adds a literal key or path to the ignored keys, and shows an Undo button. */
export async function ignoreKey(name: string): Promise<void> {
  const pattern = name.replace(/[*?\\]/g, '\\$&');
  await setIgnored(pattern, true);
  const setting = `${patternSettings}.ignoreKeys`;
  const done = text(`The key was added to the setting ${setting}.`, `已将该键加入设置项 ${setting}。`);
  if (await vscode.window.showInformationMessage(localize(done), localize('Undo', '撤销')))
    await setIgnored(pattern, false);
}

/** Serializes settings updates, so that each update reads the value written by the previous update. */
const enqueue = serialQueue();

function setIgnored(pattern: string, ignored: boolean): Promise<void> {
  return enqueue(async () => {
    const configuration = vscode.workspace.getConfiguration(patternSettings);
    const others = [configuration.get<unknown>('ignoreKeys') ?? []].flat().filter((other) => other !== pattern);
    const target = vscode.ConfigurationTarget[usesWorkspaceSettings() ? 'Workspace' : 'Global'];
    await configuration
      .update('ignoreKeys', ignored ? [...others, pattern] : others, target)
      .then(undefined, (error) => {
        const cause = text(`The setting was not saved: ${error.message}`, `设置未能保存：${error.message}`);
        const next = text('Save or correct the settings file and try again.', '请先保存或修正设置文件，然后重试。');
        throw new HumanError('bad-setting', cause, next);
      });
  });
}
