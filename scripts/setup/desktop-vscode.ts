/** Controls the locally installed VS Code through its `code` command. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { run, succeeds } from './run-command.ts';

/** Returns whether VS Code can open a window, either locally or on the client of a remote connection. */
export function hasScreen(platform: NodeJS.Platform = process.platform, env: NodeJS.ProcessEnv = process.env): boolean {
  if (platform !== 'linux') return true;
  return Boolean(env.DISPLAY || env.WAYLAND_DISPLAY || env.VSCODE_IPC_HOOK_CLI || env.WSL_DISTRO_NAME);
}

/**
 * Returns the command of the installed VS Code, or undefined if there is none. On macOS, `code` is on the PATH only
 * after the user has added it.
 */
export async function findDesktop(platform: NodeJS.Platform = process.platform): Promise<string | undefined> {
  if (await succeeds(platform === 'win32' ? 'where' : 'which', ['code'])) return 'code';
  return (platform === 'darwin' ? ['/', homedir()] : [])
    .map((folder) => join(folder, 'Applications/Visual Studio Code.app/Contents/Resources/app/bin/code'))
    .find((file) => existsSync(file));
}

/**
 * Installs the extension and opens a folder in the user's own editor. The window stays open after the script exits.
 * @throws CommandFailed if `code` fails, for example because VS Code is too old for the extension.
 */
export async function openInDesktop(code: string, vsix: string, workspace: string): Promise<void> {
  // On Windows, `code` is a batch script.
  const [program, ...start] = process.platform === 'win32' ? ['cmd.exe', '/d', '/c', code] : [code];
  await run(program, [...start, '--install-extension', vsix, '--force'], { limit: 120_000 });
  await run(program, [...start, workspace], { limit: 120_000 });
}
