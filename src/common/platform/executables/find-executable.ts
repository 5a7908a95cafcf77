/** Finds executables on the PATH and in common installation folders. */
import { constants, existsSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { HumanError } from '../../text/errors.ts';
import { text } from '../../text/text.ts';
import { runCommand } from '../processes/run-command.ts';
import { type InstallSource, installHint } from './install-hints.ts';

async function isExecutable(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Returns the first candidate that is executable. Patterns with '*' are expanded, highest version first. */
export async function firstExecutable(
  candidates: readonly (string | undefined | false)[],
): Promise<string | undefined> {
  for (const candidate of candidates) {
    if (!candidate) continue;
    for (const path of await expandGlob(candidate)) if (await isExecutable(path)) return path;
  }
  return undefined;
}

/**
 * Returns the existing paths that match a pattern, highest version first. A path without '*' is returned as it is, and
 * the folders before the first '*' are literal.
 */
export async function expandGlob(pattern: string): Promise<string[]> {
  const [, cwd, rest] = /^([^*]*[/\\])(.*\*.*)$/.exec(pattern) ?? [];
  if (rest === undefined) return [pattern];
  const { glob } = await import('glob');
  const found = await glob(rest, { cwd, absolute: true, dot: true, windowsPathsNoEscape: true });
  return found.filter((path) => existsSync(path)).sort((a, b) => b.localeCompare(a, 'en', { numeric: true }));
}

/** Returns the command's candidate path in each PATH folder. */
export function onPath(command: string): string[] {
  const name = process.platform === 'win32' && !command.endsWith('.sh') ? `${command}.exe` : command;
  return (process.env.PATH ?? '')
    .split(delimiter)
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, name));
}

/** Returns the path under each Homebrew prefix. An editor opened from the Dock may not have Homebrew on its PATH. */
export function inHomebrew(path: string): string[] {
  const prefixes = [process.env.HOMEBREW_PREFIX, '/opt/homebrew', '/usr/local', '/home/linuxbrew/.linuxbrew'];
  return [...new Set(prefixes)].flatMap((prefix) => (prefix ? `${prefix}/${path}` : []));
}

/** Returns the path under the Windows Program Files folder, which is not always on drive C. */
export function inProgramFiles(path: string): string {
  return `${process.env.ProgramFiles || 'C:/Program Files'}/${path}`;
}

/** Returns a command's output, or an empty string if it fails or takes longer than `timeout` milliseconds. */
export async function outputOf(command: string, args: readonly string[], timeout = 5000): Promise<string> {
  try {
    const { stdout, stderr } = await runCommand(command, [...args], { timeout, windowsHide: true });
    return `${stdout}${stderr}`;
  } catch {
    return '';
  }
}

/** @returns HumanError 'no-server-binary' */
export function notInstalled(name: string, source: InstallSource): HumanError {
  return new HumanError(
    'no-server-binary',
    text(`${name} is not installed on this machine.`, `本机没有安装 ${name}。`),
    installHint(source),
  );
}
