import * as vscode from 'vscode';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';

/** @throws HumanError 'untrusted-workspace' unless the workspace's code may run. */
export function requireTrust(): void {
  if (vscode.workspace.isTrusted) return;
  throw new HumanError(
    'untrusted-workspace',
    text('Code in an untrusted workspace cannot be run.', '不会运行不受信任的工作区中的代码。'),
    text('Trust this workspace and try again.', '请先信任此工作区，然后重试。'),
  );
}
