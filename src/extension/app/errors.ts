/** Shows an error from Break My Service with its position in the service file, or with the program's output. */
import { basename, dirname, resolve } from 'node:path';
import * as vscode from 'vscode';
import { folderName } from '../../common/platform/files/exercise-paths.ts';
import { type ErrorReport, errorOf } from '../../common/protocol/errors.ts';
import { text } from '../../common/protocol/text.ts';
import { printableLines } from '../../common/redaction/control-characters.ts';
import type { Host } from '../actions/host.ts';
import { localize, showError, withoutLinks } from '../ui/notifications.ts';
import { offerFolder } from './new-files.ts';
import type { ServiceFile } from './service-files.ts';

const startErrors: readonly string[] = ['app-start-failed', 'app-prepare-failed'];
const firstLine = (lines: string): string => lines.split('\n', 1)[0] ?? '';

/** Returns the error's position if its message starts with one in the given file. */
export function errorLocation({ root, file }: ServiceFile, error: ErrorReport): vscode.Location | undefined {
  const [, named, line, column] = /^(.+?):(\d+):(\d+):/.exec(error.text.en) ?? [];
  if (named !== file) return undefined;
  return new vscode.Location(
    vscode.Uri.file(resolve(root, file)),
    new vscode.Position(Number(line) - 1, Number(column) - 1),
  );
}

export function fullMessage({ text, next }: ErrorReport): string {
  return printableLines([text, ...(next ? [next] : [])].map(localize).join('\n\n'));
}

export async function showAppError({ viewer, log }: Host, service: ServiceFile, error: ErrorReport): Promise<void> {
  const { en, 'zh-cn': zhCn } = error.text;
  showError(errorOf({ ...error, text: text(firstLine(en), firstLine(zhCn)) }), log);
  if (startErrors.includes(error.code) || en.includes('ENOENT')) explainRoot(service);
  const location = errorLocation(service, error);
  if (location) await viewer.showLine({ file: location.uri.fsPath, line: location.range.start.line + 1 }, null);
  if (en.includes('\n')) await viewer.showText('service-output.log', fullMessage(error));
}

/** A service file in a subfolder was probably written for that folder. */
function explainRoot({ root, file }: ServiceFile): void {
  const parent = dirname(file);
  const folder = basename(parent) === folderName ? dirname(parent) : parent;
  if (folder === '.') return;
  const message = vscode.l10n.t(
    'Paths in a service file are relative to the workspace root. If this service runs from {0}, open that folder.',
    folder,
  );
  offerFolder(withoutLinks(message), resolve(root, folder));
}
