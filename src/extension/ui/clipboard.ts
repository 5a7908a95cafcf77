import * as vscode from 'vscode';
import { localize } from './notifications.ts';

/** Copies a value to the clipboard. The confirmation message omits the value, which may contain a password. */
export async function copySecret(value: string): Promise<void> {
  await vscode.env.clipboard.writeText(value);
  vscode.window.setStatusBarMessage(`$(check) ${localize('Copied to the clipboard', '已复制到剪贴板')}`, 3_000);
}
