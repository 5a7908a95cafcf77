/** VS Code as it is installed on this machine, by its command `code`. */
import { run, succeeds } from './run-command.ts';

const windows = process.platform === 'win32';

// On Windows `code` is a script of the command interpreter.
const code = (...args: string[]): Promise<string> =>
  windows ? run('cmd.exe', ['/d', '/c', 'code', ...args], { limit: 120_000 }) : run('code', args, { limit: 120_000 });

/** Whether a window of VS Code could appear: here, or on the machine at the other end of its remote connection. */
export function hasScreen(platform: NodeJS.Platform = process.platform, env: NodeJS.ProcessEnv = process.env): boolean {
  if (platform !== 'linux') return true;
  return Boolean(env.DISPLAY || env.WAYLAND_DISPLAY || env.VSCODE_IPC_HOOK_CLI || env.WSL_DISTRO_NAME);
}

/** Whether there is a VS Code that can be opened. */
export async function hasDesktop(): Promise<boolean> {
  return hasScreen() && (await succeeds(windows ? 'where' : 'which', ['code']));
}

/**
 * Installs the extension and opens a folder in a window, which stays when the script ends: it is the person's own editor.
 * @throws CommandFailed, for example when this VS Code is older than the extension needs
 */
export async function openInDesktop(vsix: string, workspace: string): Promise<void> {
  await code('--install-extension', vsix, '--force');
  await code(workspace);
}
