/** A real VS Code (code-server) with settings, extensions and folders of its own, ended so that nothing of it is left. */
import type { ChildProcess } from 'node:child_process';
import { execFile, spawn } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { provideChinese } from '../../scripts/setup/chinese-language-pack.ts';
import { codeServerEntry } from '../../scripts/setup/code-server.ts';
import { oldestEditorCommand } from '../../scripts/setup/oldest-editor.ts';
import { vsixFile } from '../../scripts/setup/project-paths.ts';
import { cacheFolder } from '../../src/platform/files/cache-folder.ts';
import type { Running } from './processes.ts';
import { stillRunning, treeOf, untilNone } from './processes.ts';

/** Files by their path in a folder. */
export type Files = Readonly<Record<string, string>>;

export interface CodeServerOptions {
  /** User settings beside the quiet ones. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** Files of the folder that {@link CodeServer.url} opens. */
  readonly files?: Files;
}

/** Whether the tests run in the oldest supported VS Code instead of the current one. */
export const oldest = process.env.DISTRIBUTED_LAB_EDITOR === 'oldest';

const quiet = {
  'workbench.startupEditor': 'none',
  'workbench.tips.enabled': false,
  'workbench.secondarySideBar.defaultVisibility': 'hidden',
  'chat.disableAIFeatures': true,
  'telemetry.telemetryLevel': 'off',
  'extensions.ignoreRecommendations': true,
  'extensions.autoUpdate': false,
  'extensions.autoCheckUpdates': false,
  'git.enabled': false,
  // TypeScript's server reads no project, nor looks for types on the network: but see `withTypes`.
  'typescript.tsserver.useSyntaxServer': 'always',
  'typescript.disableAutomaticTypeAcquisition': true,
  // What no test looks at, and what has the window drawn again and again without a graphics card.
  'js/ts.validate.enabled': false,
  'js/ts.suggestionActions.enabled': false,
  'editor.lightbulb.enabled': 'off',
  'editor.cursorBlinking': 'solid',
  'editor.minimap.enabled': false,
  'editor.occurrencesHighlight': 'off',
  'editor.semanticHighlighting.enabled': false,
  'editor.stickyScroll.enabled': false,
  'workbench.settings.enableNaturalLanguageSearch': false,
  // Tests read the terminal's text from the page.
  'terminal.integrated.gpuAcceleration': 'off',
  'remote.autoForwardPorts': false,
  'update.showReleaseNotes': false,
  'security.workspace.trust.enabled': false,
  'security.workspace.trust.banner': 'never',
  'security.workspace.trust.startupPrompt': 'never',
  // What is typed stays unsaved until somebody saves it.
  'files.autoSave': 'off',
  'distributedLab.runtime': 'processes',
};

/** For a folder in which TypeScript's server is to read the project, and to say what is wrong in it. */
export const withTypes: Files = {
  '.vscode/settings.json': '{ "typescript.tsserver.useSyntaxServer": "never", "js/ts.validate.enabled": true }',
};

/** Keys for what is done between two tests: the palette would be drawn and filtered for each command. */
export const chores = {
  clear: {
    key: 'Control+Alt+F7',
    commands: ['workbench.action.closeAllEditors', 'workbench.action.closePanel', 'notifications.clearAll'],
  },
  resetLab: { key: 'Control+Alt+F8', commands: ['distributedLab.resetLab'] },
} as const;

const keybindings = Object.values(chores).map(({ key, commands }) => ({
  key: key.replace('Control', 'Ctrl'),
  command: 'runCommands',
  args: { commands },
}));

/** Extensions of VS Code's own that start with each window. */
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

  /** Starts one with the packaged extension in it. @throws Error when it does not listen within 60 s */
  static async start({ settings: own, files }: CodeServerOptions = {}): Promise<CodeServer> {
    const settings = { ...quiet, ...own };
    const home = await mkdtemp(join(tmpdir(), 'distributed-lab-e2e-'));
    try {
      await mkdir(join(home, 'cache'));
      // The Consul that the tests have fetched; nothing is there where the machine has one of its own.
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

  /** Where a folder of this name is; an absolute path. */
  folder(name: string): string {
    return join(this.#home, 'folders', name);
  }

  /** Leaves these files in a folder, and no others. */
  async fill(folder: string, files: Files): Promise<void> {
    await mkdir(folder, { recursive: true });
    // The folder itself is watched, and stays.
    await Promise.all((await readdir(folder)).map((name) => rm(join(folder, name), { recursive: true, force: true })));
    for (const [file, content] of Object.entries(files)) {
      await mkdir(join(folder, file, '..'), { recursive: true });
      await writeFile(join(folder, file), content);
    }
  }

  /** The page with a folder open in it, or with none. */
  urlOf(folder: string | undefined): string {
    return `${this.#address}/?${folder === undefined ? 'ew=true' : `folder=${folder}`}`;
  }

  /** Windows that are opened or reloaded from now on have these settings beside the quiet ones, and none that were set before. */
  async setSettings(settings: Readonly<Record<string, unknown>>): Promise<void> {
    await writeSettings(this.#home, { ...this.#settings, ...settings });
  }

  /** The language of windows that are opened or reloaded from now on. */
  async speak(language: 'en' | 'zh-cn'): Promise<void> {
    await provideChinese(join(this.#home, 'data'));
    await writeFile(join(settingsFolder(this.#home), 'argv.json'), JSON.stringify({ locale: language }));
  }

  /** Resolves when VS Code has written a setting down. @throws Error after 20 s */
  async untilSetting(name: string, value: unknown): Promise<void> {
    const file = join(settingsFolder(this.#home), 'settings.json');
    const limit = Date.now() + 20_000;
    for (;;) {
      // It may be read while it is written.
      const settings = await readFile(file, 'utf8')
        .then(JSON.parse)
        .catch(() => ({}) as Record<string, unknown>);
      if (settings[name] === value) return;
      if (Date.now() > limit) throw new Error(`${name} is ${JSON.stringify(settings[name])}, not ${value}`);
      await delay(100);
    }
  }

  /** Every process of it: servers of VS Code, extension hosts, and what those have started. */
  processes(): Running[] {
    return treeOf(this.#child.pid ?? -1);
  }

  /** The clients that take part in scenes, of all windows. */
  clients(): Running[] {
    return this.processes().filter(isClient);
  }

  /** The extension hosts: one a window. */
  extensionHosts(): Running[] {
    return this.processes().filter(({ command }) => command.includes('--type=extensionHost'));
  }

  /** Ends it, proves that none of its processes is left, and removes its folders. */
  async close(): Promise<void> {
    const before = this.processes();
    const own = before.filter(({ command }) => command.includes('bootstrap-fork'));
    this.#child.kill('SIGTERM');
    // Processes of VS Code that are still starting do not hear that its server is gone; ours end with them.
    await untilNone('processes of VS Code', 5_000, () => stillRunning(own)).catch(() => {
      for (const { pid } of stillRunning(own)) process.kill(pid, 'SIGKILL');
    });
    await untilNone('processes left by code-server', 15_000, () => stillRunning(before));
    await rm(this.#home, { recursive: true, force: true });
  }
}

/** Whether a process runs the code of a client. */
export function isClient({ command }: Running): boolean {
  return /[/\\]client\.cjs/.test(command);
}

const serving = [
  ...['--auth', 'none', '--bind-addr', '127.0.0.1:0'],
  ...['--disable-telemetry', '--disable-update-check', '--disable-getting-started-override', '--ignore-last-opened'],
  // A window that is closed takes its extension host with it after so many seconds, instead of three hours.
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

/** The lab's cache is the test's own, so that nobody else's histories and left-overs are touched. */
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
    const limit = setTimeout(() => fail('does not listen after 60 s'), 60_000);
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
    child.once('exit', () => fail('ended'));
  });
}
