import * as vscode from 'vscode';
import { section } from '../manifest-ids.ts';
import { proxySettings, rawSettings } from './raw-settings.ts';

/** Returns the window's unvalidated settings, ignoring workspace settings if the workspace is untrusted. */
export function currentSettings(): Record<string, unknown> {
  const configuration = vscode.workspace.getConfiguration(section);
  return rawSettings((key) => configuration.inspect(key), vscode.workspace.isTrusted);
}

/** Returns a file's workspace folder, falling back to the first folder. Returns undefined in an untrusted workspace. */
export function trustedFolder(file?: vscode.Uri): string | undefined {
  const folder = (file && vscode.workspace.getWorkspaceFolder(file)) ?? vscode.workspace.workspaceFolders?.[0];
  return vscode.workspace.isTrusted && folder?.uri.scheme === 'file' ? folder.uri.fsPath : undefined;
}

/** Returns the editor's proxy settings, which child processes do not inherit. */
export function currentProxy(): ReturnType<typeof proxySettings> {
  const configuration = vscode.workspace.getConfiguration('http');
  return proxySettings((key) => configuration.inspect(key), vscode.workspace.isTrusted);
}

export function localFolders(): string[] {
  return (vscode.workspace.workspaceFolders ?? []).flatMap(({ uri }) => (uri.scheme === 'file' ? [uri.fsPath] : []));
}
