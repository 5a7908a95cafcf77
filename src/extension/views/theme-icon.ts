import * as vscode from 'vscode';
import type { Icon } from './labels-and-icons.ts';

export function iconOf(icon: Icon): vscode.ThemeIcon {
  return new vscode.ThemeIcon(icon.id, icon.color ? new vscode.ThemeColor(icon.color) : undefined);
}
