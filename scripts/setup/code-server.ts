/** The real VS Code in a browser, from npm. */
import { spawn } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { cacheFolder } from '../../src/platform/files/cache-folder.ts';
import { descendants, killTree, signal } from '../../src/platform/processes/process-tree.ts';
import type { Language } from '../../src/protocol/text.ts';
import { text } from '../../src/protocol/text.ts';
import { provideChinese } from './chinese-language-pack.ts';
import { onExit } from './cleanup-on-exit.ts';
import { language, locale } from './language.ts';
import { makeFolder, npm } from './npm-packages.ts';
import { type Detail, step } from './progress.ts';
import { run } from './run-command.ts';

const version = '4.139.1';

const folder = (): string => join(cacheFolder(), 'code-server', version);

/** The script that starts the code-server installed in `dir`. */
export const codeServerEntry = (dir: string = folder()): string =>
  join(dir, 'node_modules', 'code-server', 'out', 'node', 'entry.js');

/** Installs code-server in the cache, unless it is there. */
export async function installCodeServer(): Promise<void> {
  if (existsSync(codeServerEntry())) return;
  const title = text('Installing VS Code for the browser (once)', '安装浏览器版 VS Code（仅此一次）');
  await step(title, (detail) =>
    makeFolder(folder(), async (dir) => void (await installCodeServerIn(dir, version, detail))),
  );
}

/**
 * Does what code-server's install script does, but compiles nothing: terminals and the watcher of files come compiled, the log
 * has a stand-in, and VS Code does without the others.
 * @returns the folder of VS Code itself
 */
export async function installCodeServerIn(dir: string, release: string, detail: Detail): Promise<string> {
  const plainly = ['--ignore-scripts', '--omit=dev'];
  await npm(dir, ['install', ...plainly, `code-server@${release}`], detail);
  const vscode = join(dir, 'node_modules', 'code-server', 'lib', 'vscode');
  await Promise.all([
    // It installs all but these, which are half of it: what AI agents work with, and those are switched off.
    npm(vscode, ['uninstall', ...plainly, '@github/copilot-sdk', '@microsoft/mxc-sdk'], detail),
    npm(join(vscode, 'extensions'), ['install', ...plainly], detail),
  ]);
  cpSync(join(import.meta.dirname, 'spdlog.cjs'), join(vscode, 'node_modules', '@vscode', 'spdlog', 'index.js'));
  return vscode;
}

/** Everything of this VS Code that is not a setting of the person: quiet, and no question before the first lab. */
const settings = {
  'workbench.startupEditor': 'readme',
  'workbench.tips.enabled': false,
  'workbench.secondarySideBar.defaultVisibility': 'hidden',
  'chat.disableAIFeatures': true,
  'telemetry.telemetryLevel': 'off',
  'extensions.ignoreRecommendations': true,
  'git.openRepositoryInParentFolders': 'never',
  // A lab has dozens of ports, and none is a page.
  'remote.autoForwardPorts': false,
  'update.showReleaseNotes': false,
};

export interface Served {
  readonly url: string;
  /** Resolves when it has ended by itself. */
  readonly ended: Promise<void>;
}

/** Installs the extension in the code-server of this folder, unless just that file was installed last. */
export async function installExtension(vsix: string, vsixId: string, home: string): Promise<void> {
  const note = join(home, 'installed');
  if (existsSync(note) && readFileSync(note, 'utf8') === vsixId) return;
  const settingsFile = join(home, 'data', 'User', 'settings.json');
  if (!existsSync(settingsFile)) {
    mkdirSync(join(settingsFile, '..'), { recursive: true });
    writeFileSync(settingsFile, `${JSON.stringify(settings, null, 2)}\n`);
  }
  const args = [codeServerEntry(), ...homeArguments(home), '--force', '--install-extension', vsix];
  await run(process.execPath, args, { env: cleanEnvironment(), limit: 120_000 });
  writeFileSync(note, vsixId);
}

/**
 * Has it speak the language of the machine, or the one that was asked for. What the person chooses in VS Code itself stays;
 * where the machine is not Chinese the browser's language decides.
 * @param machine the language of the machine, or the one that was asked for
 * @param named what was asked for, if anything was
 */
export async function setLocale(home: string, machine: Language = language, named = locale): Promise<void> {
  await provideChinese(join(home, 'data'));
  const chosen = join(home, 'data', 'User', 'argv.json');
  if (named === undefined && (machine === 'en' || existsSync(chosen))) return;
  mkdirSync(join(chosen, '..'), { recursive: true });
  writeFileSync(chosen, `${JSON.stringify({ locale: machine })}\n`);
}

function homeArguments(home: string): string[] {
  return [
    ...['--user-data-dir', join(home, 'data')],
    ...['--extensions-dir', join(home, 'extensions')],
    ...['--config', join(home, 'config.yaml')],
  ];
}

/** Without what a terminal inside VS Code sets, which would send the request to that window. */
function cleanEnvironment(): NodeJS.ProcessEnv {
  return { VSCODE_IPC_HOOK_CLI: undefined, PORT: undefined, PASSWORD: undefined, HASHED_PASSWORD: undefined };
}

/**
 * Serves a workspace on a random port of 127.0.0.1. It ends with the script.
 * @param home folder of its settings and extensions
 * @throws Error with its output when it ends before it listens, or does not within 60 s
 */
export async function serve(workspace: string, home: string, password: string): Promise<Served> {
  const args = [
    ...[codeServerEntry(), ...homeArguments(home)],
    ...['--bind-addr', '127.0.0.1:0', '--auth', 'password'],
    ...['--disable-telemetry', '--disable-update-check', '--disable-getting-started-override'],
    // It opens the workspace that we made; the question whether its authors can be trusted would be about ourselves.
    '--disable-workspace-trust',
    // Once the page is closed the labs end after 5 minutes; the default is 3 hours.
    ...['--reconnection-grace-time', '300'],
    workspace,
  ];
  const child = spawn(process.execPath, args, {
    env: { ...process.env, ...cleanEnvironment(), PASSWORD: password },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: process.platform !== 'win32',
  });
  const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  onExit(() => endGently(child.pid, ended));
  const port = await new Promise<string>((resolve, reject) => {
    let output = '';
    const fail = (why: string): void => reject(new Error(`code-server ${why}:\n${output}`));
    const limit = setTimeout(() => fail('does not listen after 60 s'), 60_000);
    const read = (chunk: Buffer): void => {
      output = (output + chunk).slice(-10_000);
      const found = /listening on http:\/\/127\.0\.0\.1:(\d+)/.exec(output)?.[1];
      if (!found) return;
      clearTimeout(limit);
      resolve(found);
    };
    child.stdout.on('data', read);
    child.stderr.on('data', read);
    child.once('error', (error) => fail(error.message));
    child.once('exit', () => fail('ended'));
  });
  return { url: `http://127.0.0.1:${port}/?folder=${encodeURIComponent(workspace).replaceAll('%2F', '/')}`, ended };
}

/**
 * Asks all of it to end: code-server alone would keep its extension hosts for as long as a page is open. Lab processes use
 * the time to take down what they started; whoever is left after 3 s is killed.
 */
async function endGently(pid: number | undefined, ended: Promise<void>): Promise<void> {
  if (pid === undefined) return;
  const family = [pid, ...(process.platform === 'win32' ? [] : await descendants(pid))];
  for (const id of family) signal(id, 'SIGTERM');
  const deadline = performance.now() + 3000;
  while (performance.now() < deadline && family.some(isRunning)) await delay(50);
  await killTree(pid);
  for (const id of family.filter(isRunning)) signal(id, 'SIGKILL');
  await ended;
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
