/** The commands that add a service file, a scenario or a sample to the workspace. */
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as vscode from 'vscode';
import { type Question, withAnswers } from '../../break-my-service/setup/init/project/choices.ts';
import { addScenario, describeAddition } from '../../break-my-service/setup/init/requests/scenario.ts';
import { scaffoldApp } from '../../break-my-service/setup/init/scaffold.ts';
import { toPlainJson } from '../../break-my-service/setup/service-file/json-file.ts';
import { readAppSource } from '../../break-my-service/setup/service-file/read.ts';
import { defaultAppFile } from '../../break-my-service/setup/service-file/schema.ts';
import { offsetOf, positionOf } from '../../common/history/json-position.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { pick } from '../actions/quick-picks.ts';
import { saveIfDirty } from '../editor/save-documents.ts';
import { type AppCommand, appCommands, inspectorCommands } from '../manifest-ids.ts';
import { localFolders } from '../settings/current-settings.ts';
import { requireTrust } from '../settings/workspace-trust.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize, offerCommand, offerCommands, withoutLinks } from '../ui/notifications.ts';
import { chooseHttpRequest, chooseRequest, isHttpFile } from './choose-request.ts';
import { copySample, recordedSample, sampleProgram, sampleServices } from './samples.ts';
import {
  findServiceFiles,
  noServiceFolder,
  recordTitle,
  type ServiceFile,
  serviceFileAt,
  type Target,
} from './service-files.ts';

type Destination = Parameters<typeof addScenario>[0];

export async function createServiceFile(): Promise<void> {
  const root = await chooseFolder();
  const result = root && (await withAnswers((answers) => scaffoldApp(root, displayLanguage(), answers), ask));
  if (!result) return;
  const { file, created, notes } = result;
  await show(file);
  const name = vscode.workspace.asRelativePath(file);
  const outcome = created ? text(`Created ${name}.`, `已创建 ${name}。`) : unchanged(name);
  const next = text(
    'Next, record your use of the service, or add a request to test.',
    '接下来请录制你对服务的使用，或添加要测试的请求。',
  );
  const buttons = [
    { title: localize(recordTitle), command: appCommands.recordService },
    { title: localize('Add a Request…', '添加请求…'), command: appCommands.addServiceRequest },
  ];
  offerCommands(messageOf([outcome, ...summaryOf(notes), next]), buttons, { path: file });
}

/** @param target may name the `.http` file to read, or the service file to change */
export async function addServiceRequest({ path }: Target): Promise<void> {
  requireFolders();
  // The palette passes no file, and the title button does not always pass one.
  const active = vscode.window.activeTextEditor?.document.uri;
  const open = active && isHttpFile(active) ? active : undefined;
  const uri = path === undefined ? open : vscode.Uri.file(path);
  const imported = await (uri && isHttpFile(uri) ? chooseHttpRequest(uri) : chooseRequest());
  if (!imported) return;
  const destination = uri && !isHttpFile(uri) ? serviceFileAt(uri) : await chooseDestination();
  if (!destination) return;
  await saveIfDirty(vscode.Uri.file(join(destination.root, destination.file ?? defaultAppFile)));
  const result = await withAnswers(
    (answers) => addScenario({ ...destination, answers }, imported, displayLanguage()),
    ask,
  );
  if (!result) return;
  const { file, created, scenario, projectNotes, requestNotes } = result;
  await show(file, created ? undefined : scenario);
  const outcome = describeAddition(result, vscode.workspace.asRelativePath(file));
  const message = [outcome, ...summaryOf(projectNotes), ...requestNotes];
  offer(message, text('Run Scenario', '运行场景'), 'breakMyService', { path: file, scenario });
}

/** @param wanted the folder name of a sample. With any other value, the user chooses one. */
export async function addSampleService(dist: string, wanted: unknown): Promise<void> {
  const root = await chooseSampleFolder();
  const items = sampleServices.map((value) => ({
    label: localize(value.title),
    description: localize(value.topics),
    detail: localize(value.setup),
    value,
  }));
  const named = sampleServices.find(({ folder }) => folder === wanted);
  const sample = root && (named ?? (await pick(items, localize('Choose a sample service', '选择示例服务'))));
  if (!root || !sample) return;
  const { folder, setup } = sample;
  const path = join(root, folder, 'buggy.app.json');
  const outcome = await addSample(dist, folder, root, path);
  offer([outcome, setup], text('Find Its Bugs', '查找其中的缺陷'), 'breakMyService', { path });
}

export async function addSampleToRecord(dist: string): Promise<ServiceFile | undefined> {
  const root = await chooseSampleFolder();
  if (!root) return undefined;
  const path = join(root, recordedSample.folder, recordedSample.file);
  await addSample(dist, recordedSample.folder, root, path);
  return serviceFileAt(vscode.Uri.file(path));
}

export async function addSampleProgram(dist: string): Promise<void> {
  const root = await chooseSampleFolder();
  if (!root) return;
  const { folder, file, setup } = sampleProgram;
  const outcome = await addSample(dist, folder, root, join(root, folder, file));
  const button = text('Open Sandbox Terminal', '打开沙箱终端');
  offerCommand(messageOf([outcome, setup]), localize(button), inspectorCommands.openSandboxTerminal);
}

/** Copies a sample unless it is already there, opens its `main` file and returns the outcome. */
async function addSample(dist: string, folder: string, root: string, main: string): Promise<Text> {
  const added = await copySample(dist, folder, root, displayLanguage());
  if (!existsSync(main)) {
    const next = text('Rename it, or add the sample to another folder.', '请将其改名，或把示例添加到其他文件夹。');
    throw new HumanError('not-writable', unchanged(folder), next);
  }
  await show(main);
  return added ? text(`Added ${folder}.`, `已添加 ${folder}。`) : unchanged(folder);
}

export function chooseSampleFolder(): Promise<string | undefined> {
  if (localFolders().length > 0) return chooseFolder();
  throw new HumanError(
    'no-folder',
    text('No folder is open for the project.', '尚未打开用于存放项目的文件夹。'),
    text('Open a folder and try again. An empty one will do.', '请先打开一个文件夹（空文件夹即可），然后重试。'),
  );
}

const unchanged = (name: string): Text =>
  text(`${name} already exists and was not changed.`, `${name} 已存在，未做改动。`);

/** The notes are comments in the new file, and would not fit in a notification. */
function summaryOf(notes: readonly Text[]): Text[] {
  return notes.length > 0 ? [text('Its comments say what to check.', '需要检查的事项见文件中的注释。')] : [];
}

function offer(sentences: readonly Text[], button: Text, command: AppCommand, target: Target): void {
  offerCommand(messageOf(sentences), localize(button), appCommands[command], target);
}

function messageOf(sentences: readonly Text[]): string {
  return withoutLinks(sentences.map(localize).join(localize(' ', '')));
}

async function show(file: string, scenario?: string): Promise<void> {
  const options = { viewColumn: vscode.ViewColumn.One, preview: false };
  const editor = await vscode.window.showTextDocument(vscode.Uri.file(file), options);
  if (scenario === undefined) return;
  // An open document may not have been reloaded yet.
  const { json } = toPlainJson(await readAppSource('', file));
  const line = positionOf(json, offsetOf(json, ['scenarios', scenario])).line - 1;
  editor.revealRange(new vscode.Range(line, 0, line, 0), vscode.TextEditorRevealType.InCenter);
}

async function chooseDestination(): Promise<Destination | undefined> {
  const items = (await findServiceFiles()).map((uri) => ({
    label: vscode.workspace.asRelativePath(uri),
    value: async (): Promise<Destination | undefined> => serviceFileAt(uri),
  }));
  if (localFolders().some((root) => !existsSync(join(root, defaultAppFile))))
    items.push({ label: localize('Create a Service File', '创建服务文件'), value: chooseProject });
  return (
    items.length > 1
      ? await pick(items, localize('Choose a service file', '选择服务文件'))
      : (items[0]?.value ?? chooseProject)
  )?.();
}

async function chooseProject(): Promise<Destination | undefined> {
  const root = await chooseFolder();
  return root ? { root } : undefined;
}

function ask({ title, options }: Question): Promise<string | undefined> {
  const items = options.map(({ id, description = '', answer }) => ({ label: id, description, value: answer }));
  return pick(items, localize(title));
}

function requireFolders(): string[] {
  const folders = localFolders();
  if (folders.length === 0) throw noServiceFolder();
  requireTrust();
  return folders;
}

async function chooseFolder(): Promise<string | undefined> {
  const items = requireFolders().map((value) => ({ label: basename(value), description: value, value }));
  return items.length === 1 ? items[0]?.value : pick(items, localize('Choose a workspace folder', '选择工作区文件夹'));
}
