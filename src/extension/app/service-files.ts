/** Finds the workspace's service files, and prompts for the file and the scenarios to test. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { requestLabel } from '../../break-my-service/setup/init/requests/request.ts';
import type { App } from '../../break-my-service/setup/service-file/read.ts';
import { portablePath } from '../../break-my-service/setup/service-file/saved-tests.ts';
import { maxBytes, readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { pick } from '../actions/quick-picks.ts';
import { appCommands } from '../manifest-ids.ts';
import { localFolders } from '../settings/current-settings.ts';
import { localize, offerCommand, offerCommands } from '../ui/notifications.ts';
import { isServiceFile, serviceFileGlobs, skippedFolders } from './file-names.ts';

export interface ServiceFile {
  /** The absolute path of the file's workspace folder. */
  readonly root: string;
  /** The path relative to `root`, with '/' as the separator. */
  readonly file: string;
}

const target = v.partial(v.object({ path: v.string(), scenario: v.string(), name: v.string() }));
/** What a command was run on: a file by its absolute path, a scenario in it, and an invariant in that scenario. */
export type Target = v.InferOutput<typeof target>;

export const recordTitle: Text = text('Record and Test My Service', '录制并测试我的服务');

const maxFiles = 500;

export function targetOf(argument: unknown): Target {
  if (argument instanceof vscode.Uri) return { path: argument.fsPath };
  return v.is(target, argument) && argument.path !== undefined ? argument : {};
}

export function noServiceFolder(): HumanError {
  return new HumanError(
    'no-folder',
    text('The service must be in a folder that is open in this window.', '服务必须位于当前窗口打开的文件夹中。'),
    text('Open the folder and try again.', '请先打开该文件夹，然后重试。'),
  );
}

/**
 * Resolves with undefined if there is no service file or the user cancels.
 * @throws HumanError 'no-folder'
 */
export async function chooseServiceFile({ path }: Target): Promise<ServiceFile | undefined> {
  if (localFolders().length === 0) throw noServiceFolder();
  const found = path === undefined ? await findServiceFiles() : [vscode.Uri.file(path)];
  if (found.length === 0) offerFirstFile();
  const items = found.map((value) => ({ label: vscode.workspace.asRelativePath(value), value }));
  const uri = found.length > 1 ? await pick(items, localize('Choose a service file', '选择服务文件')) : found[0];
  return uri && serviceFileAt(uri);
}

/** @throws HumanError 'no-folder' */
export function serviceFileAt(uri: vscode.Uri): ServiceFile {
  const root = vscode.workspace.getWorkspaceFolder(uri)?.uri;
  if (root?.scheme !== 'file') throw noServiceFolder();
  return { root: root.fsPath, file: portablePath(root.fsPath, uri.fsPath) };
}

/** Resolves with undefined if the user cancels, or after an offer to record if there are none. */
export async function chooseScenarios(
  { path, config: { scenarios } }: App,
  wanted?: string,
): Promise<string[] | undefined> {
  const names = Object.keys(scenarios);
  if (names.length === 0) {
    const message = localize(
      'This service file has no scenarios. Use your service once to generate them.',
      '这个服务文件还没有场景。使用一次你的服务即可生成场景。',
    );
    return void offerCommand(message, localize(recordTitle), appCommands.recordService, { path });
  }
  if (wanted !== undefined && names.includes(wanted)) return [wanted];
  if (names.length === 1) return names;
  const items = Object.entries(scenarios).map(([name, { together }]) => ({
    label: name,
    description: [...new Set(together.map(({ send }) => requestLabel(send)))].join(', '),
    value: [name],
  }));
  return pick(
    [{ label: localize('All scenarios', '全部场景'), value: names }, ...items],
    localize('Choose a scenario', '选择要测试的场景'),
  );
}

export async function findServiceFiles(): Promise<vscode.Uri[]> {
  const found: vscode.Uri[] = [];
  for (const uri of await findWorkspaceFiles(`{${serviceFileGlobs.join()}}`)) {
    const content = await readUserFile(uri.fsPath, maxBytes.lab).then(decodeSource, () => '');
    if (isServiceFile(uri.path, () => content)) found.push(uri);
  }
  return found;
}

/** Lists the active file first. */
export async function findWorkspaceFiles(glob: string): Promise<vscode.Uri[]> {
  const found = await vscode.workspace.findFiles(glob, skippedFolders, maxFiles);
  const active = vscode.window.activeTextEditor?.document.uri.path;
  return found.sort((a, b) => Number(b.path === active) - Number(a.path === active) || a.path.localeCompare(b.path));
}

function offerFirstFile(): void {
  offerCommands(
    localize(
      'This workspace has no service file. A service file describes how to start and test your service.',
      '此工作区还没有服务文件。服务文件用于说明如何启动和测试你的服务。',
    ),
    [
      { title: localize('Create a Service File', '创建服务文件'), command: appCommands.createServiceFile },
      { title: localize('Add a Sample Service…', '添加示例服务…'), command: appCommands.addSampleService },
    ],
  );
}
