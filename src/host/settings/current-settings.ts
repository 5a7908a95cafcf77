import * as vscode from 'vscode';
import { section } from '../manifest-ids.ts';
import { proxySettings, rawSettings } from './raw-settings.ts';

/** The window's unvalidated settings, without those of an untrusted workspace. */
export function currentSettings(): Record<string, unknown> {
  const configuration = vscode.workspace.getConfiguration(section);
  return rawSettings((key) => configuration.inspect(key), vscode.workspace.isTrusted);
}

/** The workspace folder of a file, or else the first one. Undefined in an untrusted workspace. */
export function trustedFolder(file?: vscode.Uri): string | undefined {
  const folder = (file && vscode.workspace.getWorkspaceFolder(file)) ?? vscode.workspace.workspaceFolders?.[0];
  return vscode.workspace.isTrusted && folder?.uri.scheme === 'file' ? folder.uri.fsPath : undefined;
}

/** The editor's proxy settings, which child processes do not inherit. */
export function currentProxy(): ReturnType<typeof proxySettings> {
  const configuration = vscode.workspace.getConfiguration('http');
  return proxySettings((key) => configuration.inspect(key), vscode.workspace.isTrusted);
}

export function localFolders(): string[] {
  return (vscode.workspace.workspaceFolders ?? []).flatMap(({ uri }) => (uri.scheme === 'file' ? [uri.fsPath] : []));
}
