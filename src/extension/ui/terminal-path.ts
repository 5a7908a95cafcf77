/** Adds `dlab` to the PATH of integrated terminals. The launchers in bin/terminal run it on the editor's own Node. */
import { chmod } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import * as vscode from 'vscode';
import { localize } from './notifications.ts';

export function addCliToTerminalPath({
  extensionPath,
  environmentVariableCollection: variables,
}: vscode.ExtensionContext): vscode.Disposable {
  const launchers = join(extensionPath, 'bin', 'terminal');
  const isPosix = process.platform !== 'win32';
  const provide = (): void => {
    variables.description = localize('Adds the dlab command', '添加 dlab 命令');
    variables.replace('DISTRIBUTED_LAB_NODE', process.execPath);
    // A login shell may reset PATH, so add the directory again when shell integration starts. This second step is
    // skipped on Windows, because it would corrupt PATH in Git Bash.
    variables.prepend('PATH', launchers + delimiter, {
      applyAtProcessCreation: true,
      applyAtShellIntegration: isPosix,
    });
    // A VSIX built on Windows has no execute permissions. Ignore errors, because the installation may be read-only.
    if (isPosix) chmod(join(launchers, 'dlab'), 0o755).catch(() => {});
  };
  // `dlab` runs workspace code, so make it available only in trusted workspaces. In an untrusted workspace, clear any
  // variables that VS Code restored from an earlier, trusted session.
  if (vscode.workspace.isTrusted) provide();
  else variables.clear();
  return vscode.workspace.onDidGrantWorkspaceTrust(provide);
}
