/** Installs and runs code-server, an npm package that serves VS Code in a browser. */
import { spawn } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { isRunning } from '../../src/common/platform/processes/process-identity.ts';
import { descendants, killTree, signal } from '../../src/common/platform/processes/process-tree.ts';
import { until } from '../../src/common/platform/timeouts.ts';
import type { Language } from '../../src/common/text/text.ts';
import { text } from '../../src/common/text/text.ts';
import { provideChinese } from './chinese-language-pack.ts';
import { onExit } from './cleanup-on-exit.ts';
import { language, locale } from './language.ts';
import { makeFolder, npm } from './npm-packages.ts';
import { type Detail, step } from './progress.ts';
import { run } from './run-command.ts';

const version = '4.139.1';

const folder = (): string => join(cacheFolder(), 'code-server', version);

/** Returns the entry script of the code-server installed in `dir`. */
export const codeServerEntry = (dir: string = folder()): string =>
  join(dir, 'node_modules', 'code-server', 'out', 'node', 'entry.js');

/** Installs code-server unless it is already cached. */
export async function installCodeServer(): Promise<void> {
  if (existsSync(codeServerEntry())) return;
  const title = text('Installing VS Code for the browser (first run only)', '安装浏览器版 VS Code（仅此一次）');
  await step(title, (detail) =>
    makeFolder(folder(), async (dir) => void (await installCodeServerIn(dir, version, detail))),
  );
}

/**
 * Performs the same steps as code-server's install script, but compiles no native addons. The terminal and file watcher
 * addons are prebuilt, and the logging addon is replaced with JavaScript. All other addons are optional.
 * @returns the folder that contains VS Code itself
 */
export async function installCodeServerIn(dir: string, release: string, detail: Detail): Promise<string> {
  const installFlags = ['--ignore-scripts', '--omit=dev'];
  await npm(dir, ['install', ...installFlags, `code-server@${release}`], detail);
  const vscode = join(dir, 'node_modules', 'code-server', 'lib', 'vscode');
  await Promise.all([
    // As a side effect, `npm uninstall` installs all remaining dependencies. The two excluded packages account for half
    // of the installation's size. Only the AI features use them, and those features are disabled.
    npm(vscode, ['uninstall', ...installFlags, '@github/copilot-sdk', '@microsoft/mxc-sdk'], detail),
    npm(join(vscode, 'extensions'), ['install', ...installFlags], detail),
  ]);
  cpSync(join(import.meta.dirname, 'spdlog.cjs'), join(vscode, 'node_modules', '@vscode', 'spdlog', 'index.js'));
  return vscode;
}

/** Initial settings that suppress distractions and prompts before the first lab. */
const settings = {
  'workbench.startupEditor': 'readme',
  'workbench.tips.enabled': false,
  'workbench.secondarySideBar.defaultVisibility': 'hidden',
  'chat.disableAIFeatures': true,
  'telemetry.telemetryLevel': 'off',
  'extensions.ignoreRecommendations': true,
  'git.openRepositoryInParentFolders': 'never',
  // Disable automatic port forwarding, because a lab opens dozens of ports and none of them serves a web page.
  'remote.autoForwardPorts': false,
  'update.showReleaseNotes': false,
};

export interface Served {
  readonly url: string;
  /** Resolves when code-server exits. */
  readonly ended: Promise<void>;
}

/** Installs the extension in the code-server profile at `home`, unless the same build is already installed. */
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
 * Sets VS Code's display language. An explicitly requested locale takes precedence over the language that the user
 * chose in VS Code. If neither is set, Chinese systems use Chinese and other systems use the browser's language.
 * @param machine the requested language, which defaults to the system language
 * @param named the explicitly requested locale, if any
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

/** Unsets variables inherited from a VS Code terminal, which would redirect the command to that terminal's window. */
function cleanEnvironment(): NodeJS.ProcessEnv {
  return { VSCODE_IPC_HOOK_CLI: undefined, PORT: undefined, PASSWORD: undefined, HASHED_PASSWORD: undefined };
}

/**
 * Serves a workspace on a random port on 127.0.0.1 until the script exits.
 * @param home the folder for code-server's settings and extensions
 * @throws Error if code-server exits or is not listening within 60 s. The message includes its output.
 */
export async function serve(workspace: string, home: string, password: string): Promise<Served> {
  const args = [
    ...[codeServerEntry(), ...homeArguments(home)],
    ...['--bind-addr', '127.0.0.1:0', '--auth', 'password'],
    ...['--disable-telemetry', '--disable-update-check', '--disable-getting-started-override'],
    // The setup script created this workspace, so a trust prompt is unnecessary.
    '--disable-workspace-trust',
    // Stop any running labs 5 minutes after the browser tab is closed. By default, code-server waits 3 hours.
    ...['--reconnection-grace-time', '300'],
    workspace,
  ];
  const child = spawn(process.execPath, args, {
    env: { ...process.env, ...cleanEnvironment(), PASSWORD: password },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: process.platform !== 'win32',
  });
  const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  onExit(() => stopGracefully(child.pid, ended));
  const port = await new Promise<string>((resolve, reject) => {
    let output = '';
    const fail = (why: string): void => reject(new Error(`code-server ${why}:\n${output}`));
    const limit = setTimeout(() => fail('did not start listening within 60 s'), 60_000);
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
    child.once('exit', () => fail('exited during startup'));
  });
  return { url: `http://127.0.0.1:${port}/?folder=${encodeURIComponent(workspace).replaceAll('%2F', '/')}`, ended };
}

/**
 * Sends SIGTERM to the whole process tree. Signaling only code-server would leave its extension hosts running while a
 * page is open. Lab processes have 3 s to clean up, and then any remaining processes are killed.
 */
async function stopGracefully(pid: number | undefined, ended: Promise<void>): Promise<void> {
  if (pid === undefined) return;
  const family = [pid, ...(process.platform === 'win32' ? [] : await descendants(pid))];
  for (const id of family) signal(id, 'SIGTERM');
  await until(() => !family.some(isRunning), { pause: 50, limit: 3000 });
  await killTree(pid);
  for (const id of family.filter(isRunning)) signal(id, 'SIGKILL');
  await ended;
}
