import * as vscode from 'vscode';
import { section } from './ids.ts';
import { rawSettings } from './settings.ts';

/** The window's unvalidated settings, without those of an untrusted workspace. */
export function currentSettings(): Record<string, unknown> {
  const configuration = vscode.workspace.getConfiguration(section);
  return rawSettings((key) => configuration.inspect(key), vscode.workspace.isTrusted);
}
