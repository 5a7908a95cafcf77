/** Controls the locally installed VS Code through its `code` command. */
import { run, succeeds } from './run-command.ts';

const windows = process.platform === 'win32';

// On Windows, `code` is a batch script.
const code = (...args: string[]): Promise<string> =>
  windows ? run('cmd.exe', ['/d', '/c', 'code', ...args], { limit: 120_000 }) : run('code', args, { limit: 120_000 });

/** Returns whether VS Code can open a window, either locally or on the client of a remote connection. */
export function hasScreen(platform: NodeJS.Platform = process.platform, env: NodeJS.ProcessEnv = process.env): boolean {
  if (platform !== 'linux') return true;
  return Boolean(env.DISPLAY || env.WAYLAND_DISPLAY || env.VSCODE_IPC_HOOK_CLI || env.WSL_DISTRO_NAME);
}

/** Returns whether VS Code is installed and can open a window. */
export async function hasDesktop(): Promise<boolean> {
  return hasScreen() && (await succeeds(windows ? 'where' : 'which', ['code']));
}

/**
 * Installs the extension and opens a folder in the user's own editor. The window stays open after the script exits.
 * @throws CommandFailed if `code` fails, for example because VS Code is too old for the extension.
 */
export async function openInDesktop(vsix: string, workspace: string): Promise<void> {
  await code('--install-extension', vsix, '--force');
  await code(workspace);
}
