/** What people are told: in their language, with the cause, the next step and a button that takes it. */
import * as vscode from 'vscode';
import type { ErrorReport } from '../protocol/errors.ts';
import { reportOf } from '../protocol/errors.ts';
import type { Text } from '../protocol/text.ts';
import { redact } from '../redaction/secrets.ts';
import { commands } from './ids.ts';
import { languageNow } from './language.ts';

/** The text in the language that we speak. */
export function say(text: Text): string {
  return text[languageNow()];
}

/** Errors that a look at the machine cannot help with. */
const notTheMachine = new Set([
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

/** Commands of VS Code that are the next step, by the error's code. */
const mends: Readonly<Record<string, { title: () => string; command: string }>> = {
  'no-folder': { title: () => vscode.l10n.t('Open Folder'), command: 'vscode.openFolder' },
  'untrusted-workspace': { title: () => vscode.l10n.t('Manage Trust'), command: 'workbench.trust.manage' },
};

/** Shows an error with its next step; what the person cancelled is no error. Does not wait for the person. */
export function showError(error: unknown, log: vscode.LogOutputChannel): void {
  const report = reportOf(error);
  log.error(report.stack ?? `${report.code}: ${report.text.en} ${report.next?.en ?? ''}`);
  if (report.code === 'cancelled') return;
  const actions = actionsFor(report);
  void vscode.window.showErrorMessage(errorSentences(report), ...actions.keys()).then((chosen) => {
    if (chosen) actions.get(chosen)?.();
  });
}

/** The cause and the next step. */
export function errorSentences({ text, next }: ErrorReport): string {
  return withoutLinks([text, ...(next ? [next] : [])].map(say).map(redact).map(ended).join(' '));
}

/** Notifications and prompts render Markdown links, which can run commands. Key names and server messages must stay text. */
export function withoutLinks(message: string): string {
  return message.replaceAll('](', '] (');
}

/** The sentence with an end: what a server said is often without one. */
function ended(sentence: string): string {
  return /[.!?。！？…]$/.test(sentence.trim()) ? sentence : `${sentence}.`;
}

function actionsFor(report: ErrorReport): Map<string, () => void> {
  const actions = new Map<string, () => void>();
  const setting = /distributedLab\.[\w.]+/.exec(`${report.text.en} ${report.next?.en ?? ''}`)?.[0];
  if (setting) {
    actions.set(vscode.l10n.t('Open Settings'), () => {
      void vscode.commands.executeCommand('workbench.action.openSettings', `@id:${setting.replace(/\.$/, '')}`);
    });
  }
  const mend = mends[report.code];
  if (mend) actions.set(mend.title(), () => void vscode.commands.executeCommand(mend.command));
  if (!notTheMachine.has(report.code) && !report.code.startsWith('history')) {
    actions.set(vscode.l10n.t('Doctor'), () => void vscode.commands.executeCommand(commands.doctor));
  }
  actions.set(vscode.l10n.t('Show Log'), () => void vscode.commands.executeCommand(commands.showLog));
  return actions;
}
