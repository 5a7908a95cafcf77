/** What people are told: in their language, with the cause, the next step and a button that takes it. */
import * as vscode from 'vscode';
import type { ErrorReport } from '../../protocol/errors.ts';
import { reportOf } from '../../protocol/errors.ts';
import type { Text } from '../../protocol/text.ts';
import { redact } from '../../redaction/process-secrets.ts';
import { commands } from '../manifest-ids.ts';
import { displayLanguage } from './display-language.ts';

/** The text in the language that we speak. */
export function localize(text: Text): string {
  return text[displayLanguage()];
}

/** Errors that a look at the machine cannot help with. */
const errorsWithoutDoctor = new Set([
  'bug',
  'lab-process-died',
  'lab-process-silent',
  'inspector-process-died',
  'inspector-process-silent',
  'inspector-stopped',
  'no-catalogue',
  'unknown-lab',
  'unknown-file',
  'no-folder',
  'untrusted-workspace',
  'outside-workspace',
  'not-a-file',
  'not-writable',
  'no-file',
  'no-progress',
  'damaged-progress',
  'edited-progress',
  'file-too-large',
  'file-too-deep',
  'bad-setting',
  'bad-path',
]);

/** Shows an error with its next step; what the person cancelled is no error. Does not wait for the person. */
export function showError(error: unknown, log: vscode.LogOutputChannel): void {
  const report = reportOf(error);
  log.error(report.stack ?? `${report.code}: ${report.text.en} ${report.next?.en ?? ''}`);
  if (report.code === 'cancelled') return;
  const buttons = buttonsFor(report);
  void vscode.window.showErrorMessage(errorSentences(report), ...buttons.keys()).then((chosen) => {
    const call = chosen && buttons.get(chosen);
    if (call) void vscode.commands.executeCommand(...call);
  });
}

/** Runs a user action and shows its error, if any, instead of rejecting. */
export async function showingErrors(log: vscode.LogOutputChannel, action: () => unknown): Promise<void> {
  try {
    await action();
  } catch (error) {
    showError(error, log);
  }
}

/** Shows a message with a button that runs a command. */
export function offerCommand(message: string, button: string, command: string, ...args: unknown[]): void {
  void vscode.window.showInformationMessage(message, button).then((chosen) => {
    if (chosen) void vscode.commands.executeCommand(command, ...args);
  });
}

/** The cause and the next step. */
export function errorSentences({ text, next }: ErrorReport): string {
  return withoutLinks([text, ...(next ? [next] : [])].map(localize).map(redact).map(ended).join(' '));
}

/** Notifications and prompts render Markdown links, which can run commands. Key names and server messages must stay text. */
export function withoutLinks(message: string): string {
  return message.replaceAll('](', '] (');
}

/** The sentence with an end: what a server said is often without one. */
function ended(sentence: string): string {
  return /[.!?。！？…]$/.test(sentence.trim()) ? sentence : `${sentence}.`;
}

/** The command of each button, by its title. */
function buttonsFor({ code, text, next }: ErrorReport): Map<string, [string, ...unknown[]]> {
  const buttons: ReturnType<typeof buttonsFor> = new Map();
  const setting = /distributedLab\.[\w.]+/.exec(`${text.en} ${next?.en ?? ''}`)?.[0].replace(/\.$/, '');
  if (setting) buttons.set(vscode.l10n.t('Open Settings'), ['workbench.action.openSettings', `@id:${setting}`]);
  if (code === 'no-folder') buttons.set(vscode.l10n.t('Open Folder'), ['vscode.openFolder']);
  if (code === 'untrusted-workspace') buttons.set(vscode.l10n.t('Manage Trust'), ['workbench.trust.manage']);
  if (!errorsWithoutDoctor.has(code) && !code.startsWith('history'))
    buttons.set(vscode.l10n.t('Doctor'), [commands.doctor]);
  return buttons.set(vscode.l10n.t('Show Log'), [commands.showLog]);
}
