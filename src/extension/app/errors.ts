/** Shows an error from Break My Service with its position in the service file, or with the program's output. */
import { resolve } from 'node:path';
import * as vscode from 'vscode';
import { editJsonFile } from '../../break-my-service/setup/service-file/edit.ts';
import { readApp, suggestRoot } from '../../break-my-service/setup/service-file/read.ts';
import { printableLines } from '../../common/redaction/control-characters.ts';
import { type ErrorReport, errorOf } from '../../common/text/errors.ts';
import { joinSentences, text } from '../../common/text/text.ts';
import type { Host } from '../actions/host.ts';
import { saveIfDirty } from '../editor/save-documents.ts';
import { appCommands } from '../manifest-ids.ts';
import { localize, showError } from '../ui/notifications.ts';
import type { ServiceFile } from './service-files.ts';

const firstLine = (lines: string): string => lines.split('\n', 1)[0] ?? '';

/** Returns the error's position if it is in the given file or in the service's code. */
export function errorLocation({ root, file }: ServiceFile, error: ErrorReport): vscode.Location | undefined {
  const at = error.facts?.position;
  if (!at || (at.file !== file && error.code !== 'app-blocked')) return undefined;
  return new vscode.Location(vscode.Uri.file(resolve(root, at.file)), new vscode.Position(at.line - 1, at.column - 1));
}

export function fullMessage({ text, next }: ErrorReport): string {
  return printableLines([text, ...(next ? [next] : [])].map(localize).join('\n\n'));
}

export async function showAppError({ viewer, log }: Host, service: ServiceFile, error: ErrorReport): Promise<void> {
  const { en, 'zh-cn': zhCn } = error.text;
  const app = await readApp(service.root, service.file).catch(() => undefined);
  const suggested = app && suggestRoot(app, error);
  // The offer is part of the error, because VS Code hides a notification that closely follows several others.
  const advice = suggested && { next: joinSentences([suggested.advice, error.next]) };
  const label = localize('Add and Run Again', '添加并重新运行');
  const fix = suggested && { label, apply: () => addRoot(app.path, suggested.value) };
  showError(errorOf({ ...error, ...advice, text: text(firstLine(en), firstLine(zhCn)) }), log, fix);
  const location = errorLocation(service, error);
  if (location) await viewer.showLine({ file: location.uri.fsPath, line: location.range.start.line + 1 }, null);
  if (en.includes('\n')) await viewer.showText('service-output.log', fullMessage(error));
}

async function addRoot(path: string, value: string): Promise<void> {
  await saveIfDirty(vscode.Uri.file(path));
  await editJsonFile(path, [{ path: ['root'], value, before: 'start' }]);
  await vscode.commands.executeCommand(appCommands.breakMyService, { path });
}
