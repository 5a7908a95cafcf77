/** Runs VS Code (code-server) with isolated settings, extensions and folders, and cleans up afterward. */
import type { ChildProcess } from 'node:child_process';
import { execFile, spawn } from 'node:child_process';
import { globSync } from 'node:fs';
import { glob, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { provideChinese } from '../../../scripts/setup/chinese-language-pack.ts';
import { codeServerEntry } from '../../../scripts/setup/code-server.ts';
import { oldestEditorCommand } from '../../../scripts/setup/oldest-editor.ts';
import { vsixFile } from '../../../scripts/setup/project-paths.ts';
import { cacheFolder } from '../../../src/common/platform/files/cache-folder.ts';
import type { Running } from '../processes.ts';
import { stillRunning, treeOf, untilNone } from '../processes.ts';

/** File contents, keyed by relative path. */
export type Files = Readonly<Record<string, string>>;

export interface CodeServerOptions {
  /** User settings to add to the test defaults. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** Files in the folder that {@link CodeServer.url} opens. */
  readonly files?: Files;
}

/** Whether the tests run in the oldest supported VS Code instead of the current one. */
export const oldest = process.env.DISTRIBUTED_LAB_EDITOR === 'oldest';

export const quiet = {
  'workbench.startupEditor': 'none',
  'workbench.tips.enabled': false,
  'workbench.secondarySideBar.defaultVisibility': 'hidden',
  'chat.disableAIFeatures': true,
  'telemetry.telemetryLevel': 'off',
  'extensions.ignoreRecommendations': true,
  // VS Code migrates an outdated value some time after a window opens, which races with tests that change settings.
  'extensions.autoUpdate': oldest ? false : 'off',
  'extensions.autoCheckUpdates': false,
  'git.enabled': false,
  // Keep the TypeScript server from loading projects or downloading types. `withTypes` enables project loading.
  'typescript.tsserver.useSyntaxServer': 'always',
  'typescript.disableAutomaticTypeAcquisition': true,
  // Disable features that no test needs, because they cause frequent repaints, which are slow without a GPU.
  'js/ts.validate.enabled': false,
  'js/ts.suggestionActions.enabled': false,
  'editor.lightbulb.enabled': 'off',
  'editor.cursorBlinking': 'solid',
  'editor.minimap.enabled': false,
  'editor.occurrencesHighlight': 'off',
  'editor.semanticHighlighting.enabled': false,
  'editor.stickyScroll.enabled': false,
  'workbench.settings.enableNaturalLanguageSearch': false,
  // A tooltip stays open while the pointer rests, and Playwright does not move the pointer to a covered element.
  'workbench.hover.delay': 3_600_000,
  'distributedLab.exerciseLanguage': 'typescript',
  // Render the terminal as DOM elements, so that tests can read its text.
  'terminal.integrated.gpuAcceleration': 'off',
  'remote.autoForwardPorts': false,
  'update.showReleaseNotes': false,
  'security.workspace.trust.enabled': false,
  'security.workspace.trust.banner': 'never',
  'security.workspace.trust.startupPrompt': 'never',
  // Edits must stay unsaved until the test or the extension saves them.
  'files.autoSave': 'off',
  'distributedLab.runtime': 'processes',
};

/** Workspace settings that make the TypeScript server load the project and report errors. */
export const withTypes: Files = {
  '.vscode/settings.json': '{ "typescript.tsserver.useSyntaxServer": "never", "js/ts.validate.enabled": true }',
};

/**
 * Key bindings for the cleanup commands that run between tests. A key press is faster than opening and searching the
 * Command Palette for each command.
 */
export const chores = {
  clear: {
    key: 'Control+Alt+F7',
    commands: ['workbench.action.closeAllEditors', 'workbench.action.closePanel', 'notifications.clearAll'],
  },
  resetLab: { key: 'Control+Alt+F8', commands: ['distributedLab.resetLab'] },
  discard: { key: 'Control+Alt+F9', commands: ['workbench.action.revertAndCloseActiveEditor'] },
} as const;

const keybindings = Object.values(chores).map(({ key, commands }) => ({
  key: key.replace('Control', 'Ctrl'),
  command: 'runCommands',
  args: { commands },
}));

/** Built-in extensions that the tests disable. By default, these extensions activate in every window. */
const unused = [
  'GitHub.copilot-chat',
  ...['debug-auto-launch', 'emmet', 'git', 'git-base', 'github', 'github-authentication', 'merge-conflict'].map(
    (name) => `vscode.${name}`,
  ),
];

export class CodeServer {
  readonly #child: ChildProcess;
  readonly #home: string;
  readonly #settings: Readonly<Record<string, unknown>>;
  readonly #address: string;

  private constructor(child: ChildProcess, home: string, settings: Readonly<Record<string, unknown>>, address: string) {
    this.#settings = settings;
    this.#child = child;
    this.#home = home;
    this.#address = address;
  }

  /**
   * Starts a server with the packaged extension installed.
   * @throws Error if the server is not listening within 60 s.
   */
  static async start({ settings: own, files }: CodeServerOptions = {}): Promise<CodeServer> {
    const settings = { ...quiet, ...own };
    const home = await mkdtemp(join(tmpdir(), 'distributed-lab-e2e-'));
    try {
      await mkdir(join(home, 'cache'));
      // Link to the cached Consul download. If Consul is installed on this machine, there is no download and the
      // symlink's target does not exist.
      await symlink(join(cacheFolder(), 'consul'), join(home, 'cache', 'consul'));
      await writeSettings(home, settings);
      await writeFile(join(settingsFolder(home), 'keybindings.json'), JSON.stringify(keybindings));
      const options = { env: environment(home), timeout: 120_000 };
      const [node, entry] = oldest ? oldestEditorCommand() : [process.execPath, codeServerEntry()];
      const install = [entry, ...folders(home), '--install-extension', vsixFile];
      await promisify(execFile)(node, install, options);
      const child = spawn(node, [entry, ...folders(home), ...serving], {
        env: environment(home),
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      const server = new CodeServer(child, home, settings, `http://127.0.0.1:${await listening(child)}`);
      await server.fill(server.workspace, files ?? { 'README.md': '# Workspace\n' });
      return server;
    } catch (error) {
      await rm(home, { recursive: true, force: true });
      throw error;
    }
  }

  /** The folder that {@link url} opens. */
  get workspace(): string {
    return this.folder('workspace');
  }

  get url(): string {
    return this.urlOf(this.workspace);
  }

  /** Returns the absolute path of a named test folder. */
  folder(name: string): string {
    return join(this.#home, 'folders', name);
  }

  /** Clears the progress in lessons, which all windows share. */
  async forgetLessons(): Promise<void> {
    for await (const file of glob(join(settingsFolder(this.#home), 'globalStorage', '*', 'learning.json')))
      await rm(file);
  }

  /** Replaces a folder's contents with the given files. */
  async fill(folder: string, files: Files): Promise<void> {
    await mkdir(folder, { recursive: true });
    // Keep the folder itself, because VS Code is watching it.
    await Promise.all((await readdir(folder)).map((name) => rm(join(folder, name), { recursive: true, force: true })));
    for (const [file, content] of Object.entries(files)) {
      await mkdir(join(folder, file, '..'), { recursive: true });
      await writeFile(join(folder, file), content);
    }
  }

  /** Returns the URL that opens a folder, or an empty window if `folder` is undefined. */
  urlOf(folder: string | undefined): string {
    return `${this.#address}/?${folder === undefined ? 'ew=true' : `folder=${folder}`}`;
  }

  /** Sets the user settings for new and reloaded windows. Keeps the initial settings and discards any later changes. */
  async setSettings(settings: Readonly<Record<string, unknown>>): Promise<void> {
    await writeSettings(this.#home, { ...this.#settings, ...settings });
  }

  /** Sets the display language for new and reloaded windows. */
  async speak(language: 'en' | 'zh-cn'): Promise<void> {
    await provideChinese(join(this.#home, 'data'));
    await writeFile(join(settingsFolder(this.#home), 'argv.json'), JSON.stringify({ locale: language }));
  }

  /**
   * Waits until VS Code has saved a setting.
   * @throws Error if the setting does not have the value within 20 s.
   */
  async untilSetting(name: string, value: unknown): Promise<void> {
    const file = join(settingsFolder(this.#home), 'settings.json');
    const limit = Date.now() + 20_000;
    for (;;) {
      // The file may be only partly written.
      const settings = await readFile(file, 'utf8')
        .then(JSON.parse)
        .catch(() => ({}) as Record<string, unknown>);
      if (settings[name] === value) return;
      if (Date.now() > limit) throw new Error(`${name} is ${JSON.stringify(settings[name])}, not ${value}`);
      await delay(100);
    }
  }

  /** Returns the most recent entries in the extension's logs of all windows. */
  async recentLog(): Promise<string[]> {
    const files = globSync(join(this.#home, 'data/logs/**/Distributed Lab.log'));
    const logs = await Promise.all(files.map((file) => readFile(file, 'utf8')));
    // Each entry starts with a timestamp.
    return logs
      .flatMap((log) => log.match(/^\d{4}-.*/gm) ?? [])
      .sort()
      .slice(-12);
  }

  /** Returns the whole process tree, including the extension hosts and their descendants. */
  processes(): Running[] {
    return treeOf(this.#child.pid ?? -1);
  }

  /** Returns the lab client processes in all windows. */
  clients(): Running[] {
    return this.processes().filter(isClient);
  }

  /** Returns the extension hosts, one per window. */
  extensionHosts(): Running[] {
    return this.processes().filter(({ command }) => command.includes('--type=extensionHost'));
  }

  /** Stops the server, verifies that all its processes have exited, and removes its folders. */
  async close(): Promise<void> {
    const before = this.processes();
    const own = before.filter(({ command }) => command.includes('bootstrap-fork'));
    this.#child.kill('SIGTERM');
    // A VS Code process that is still starting does not detect that the server has exited. Kill any such process, which
    // also makes the extension's processes exit.
    await untilNone('VS Code processes', 5_000, () => stillRunning(own)).catch(() => {
      for (const { pid } of stillRunning(own)) process.kill(pid, 'SIGKILL');
    });
    await untilNone('processes left by code-server', 15_000, () => stillRunning(before));
    await rm(this.#home, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Returns whether a process is a lab client. */
export function isClient({ command }: Running): boolean {
  return /[/\\]client\.cjs/.test(command);
}

const serving = [
  ...['--auth', 'none', '--bind-addr', '127.0.0.1:0'],
  ...['--disable-telemetry', '--disable-update-check', '--disable-getting-started-override', '--ignore-last-opened'],
  // Stop a closed window's extension host after one second instead of three hours.
  ...(oldest ? [] : ['--reconnection-grace-time', '1']),
];

function settingsFolder(home: string): string {
  return join(home, 'data', 'User');
}

async function writeSettings(home: string, settings: Readonly<Record<string, unknown>>): Promise<void> {
  const folder = settingsFolder(home);
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'settings.json'), JSON.stringify(settings, null, 2));
}

function folders(home: string): string[] {
  return [
    ...['--user-data-dir', join(home, 'data')],
    ...['--extensions-dir', join(home, 'extensions')],
    ...['--config', join(home, 'config.yaml')],
  ];
}

/** Returns an environment with a separate cache, so that tests do not touch the user's histories or leftover files. */
function environment(home: string): NodeJS.ProcessEnv {
  const { VSCODE_IPC_HOOK_CLI: _, PORT: __, PASSWORD: ___, ...env } = process.env;
  return { ...env, DISTRIBUTED_LAB_CACHE: join(home, 'cache'), VSCODE_SKIP_BUILTIN_EXTENSIONS: unused.join() };
}

function listening(child: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let output = '';
    const fail = (why: string): void => {
      child.kill('SIGKILL');
      reject(new Error(`code-server ${why}:\n${output}`));
    };
    const limit = setTimeout(() => fail('did not start listening within 60 s'), 60_000);
    const read = (chunk: Buffer): void => {
      output = (output + chunk).slice(-10_000);
      const port = /listening on http:\/\/127\.0\.0\.1:(\d+)/.exec(output)?.[1];
      if (!port) return;
      clearTimeout(limit);
      resolve(port);
    };
    child.stdout?.on('data', read);
    child.stderr?.on('data', read);
    child.once('error', (error) => fail(error.message));
    child.once('exit', () => fail('exited'));
  });
}
