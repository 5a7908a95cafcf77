/**
 * Shows localized notifications. An error notification explains the cause, suggests a next step and offers buttons for
 * relevant actions.
 */
import * as vscode from 'vscode';
import { redact } from '../../common/redaction/process-secrets.ts';
import { type ErrorReport, reportOf } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { commands } from '../manifest-ids.ts';
import { displayLanguage } from './display-language.ts';

/** Returns the text in the display language. `vscode.l10n` would ignore the language setting. */
export function localize(en: string, zhCn: string): string;
export function localize(message: Text): string;
export function localize(message: Text | string, zhCn = ''): string {
  return (typeof message === 'string' ? text(message, zhCn) : message)[displayLanguage()];
}

/** Error codes that the Doctor command cannot help diagnose. */
const errorsWithoutDoctor = new Set([
  'bug',
  'lab-process-died',
  'lab-process-silent',
  'inspector-process-died',
  'inspector-process-silent',
  'inspector-stopped',
  'no-catalogue',
  'unknown-lab',
  'unknown-challenge',
  'unknown-client',
  'not-steppable',
  'unknown-file',
  'no-folder',
  'untrusted-workspace',
  'outside-workspace',
  'not-a-file',
  'not-writable',
  'not-migrated',
  'no-file',
  'unsaved-file',
  'no-progress',
  'damaged-progress',
  'edited-progress',
  'file-too-large',
  'file-too-deep',
  'bad-setting',
  'bad-path',
  'bad-app-file',
  'bad-request',
  'does-not-compile',
  'project-too-large',
]);

/** Logs an error and shows it with its next step, without waiting for the user. Cancellations are only logged. */
export function showError(error: unknown, log: vscode.LogOutputChannel, fix?: Fix): void {
  const report = reportOf(error);
  log.error(report.stack ?? `${report.code}: ${report.text.en} ${report.next?.en ?? ''}`);
  if (report.code === 'cancelled') return;
  const buttons = buttonsFor(report);
  const labels = [...(fix ? [fix.label] : []), ...buttons.keys()];
  void vscode.window.showErrorMessage(errorSentences(report), ...labels).then((chosen) => {
    if (fix && chosen === fix.label) void showingErrors(log, fix.apply);
    const call = chosen && buttons.get(chosen);
    if (call) void vscode.commands.executeCommand(...call);
  });
}

/** A button that removes the cause of an error. */
interface Fix {
  readonly label: string;
  readonly apply: () => Promise<void>;
}

/** Runs a user action. Any error is caught and shown to the user. */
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

/** Like {@link offerCommand}, with a button for each command. */
export function offerCommands(message: string, buttons: readonly vscode.Command[], ...args: unknown[]): void {
  void vscode.window.showInformationMessage(message, ...buttons).then((chosen) => {
    if (chosen) void vscode.commands.executeCommand(chosen.command, ...args);
  });
}

/** Formats an error's cause and next step. */
export function errorSentences({ text, next }: ErrorReport): string {
  return withoutLinks([text, ...(next ? [next] : [])].map(localize).map(redact).map(punctuated).join(' '));
}

/**
 * Disables Markdown links, which can run commands from notifications and prompts. Key names and server messages must
 * remain plain text.
 */
export function withoutLinks(message: string): string {
  return message.replaceAll('](', '] (');
}

/** Adds a period if the sentence lacks final punctuation, as server messages often do. */
function punctuated(sentence: string): string {
  return /[.!?。！？…]$/.test(sentence.trim()) ? sentence : `${sentence}.`;
}

/** Returns an error's buttons as a map from title to command. */
function buttonsFor({ code, text, next, problems }: ErrorReport): Map<string, [string, ...unknown[]]> {
  const buttons: ReturnType<typeof buttonsFor> = new Map();
  const setting = /distributedLab\.[\w.]+/.exec(`${text.en} ${next?.en ?? ''}`)?.[0].replace(/\.$/, '');
  if (setting) buttons.set(localize('Open Settings', '打开设置'), ['workbench.action.openSettings', `@id:${setting}`]);
  const page = /(?<![\w/])docs\/[\w/-]+\.md/.exec(`${next?.en ?? ''} ${text.en}`)?.[0];
  if (page) buttons.set(localize('Open Manual', '打开手册'), [commands.openManual, page]);
  if (problems) buttons.set(localize('Show Problems', '查看问题'), ['workbench.actions.view.problems']);
  if (code === 'no-folder') buttons.set(localize('Open Folder', '打开文件夹'), ['vscode.openFolder']);
  if (code === 'untrusted-workspace') buttons.set(localize('Manage Trust', '管理信任'), ['workbench.trust.manage']);
  if (!errorsWithoutDoctor.has(code) && !/^(history|app-)|schedule/.test(code))
    buttons.set(localize('Doctor', '环境诊断'), [commands.doctor]);
  return buttons.set(localize('Show Log', '查看日志'), [commands.showLog]);
}
