/** Opens an editor with an empty profile and only the VSIX installed. The editor closes when the script exits. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { _electron as electron } from 'playwright-core';
import { CodeServer, quiet } from '../../test/support/editor/code-server.ts';
import { plain } from '../../test/support/editor/plain-ui.ts';
import { launchWithProfile, Window } from '../../test/support/editor/vscode.ts';
import { onExit } from '../setup/cleanup-on-exit.ts';
import { vsixFile } from '../setup/project-paths.ts';
import { run } from '../setup/run-command.ts';

type Settings = Readonly<Record<string, unknown>>;

const closeLimit = 30_000;

export async function openCodeServer(settings: Settings): Promise<Window> {
  const server = await CodeServer.start({ settings: { ...plain, ...settings } });
  onExit(() => server.close(), closeLimit);
  const browser = await launchWithProfile();
  onExit(() => browser.close(), closeLimit);
  return Window.open(browser, server.url);
}

export function checkDesktop(installation: string): void {
  assert.ok(
    ['code', 'bin/code'].every((file) => existsSync(join(installation, file))),
    `${installation} does not contain code and bin/code. Pass the folder of VS Code for Linux, such as /usr/share/code.`,
  );
}

/** @param home the folder in which to create the profile and the workspace */
export async function openDesktop(installation: string, home: string, settings: Settings): Promise<Window> {
  const workspace = join(home, 'workspace');
  const user = join(home, 'data', 'User');
  for (const folder of [workspace, user]) await mkdir(folder, { recursive: true });
  // Playwright cannot click a native dialog.
  const all = { ...quiet, ...plain, 'window.dialogStyle': 'custom', ...settings };
  await writeFile(join(user, 'settings.json'), JSON.stringify(all));

  // In a VS Code terminal, these variables would direct the commands to the user's own window.
  for (const name of Object.keys(process.env)) if (/^(VSCODE|ELECTRON)_/.test(name)) delete process.env[name];
  const profile = ['--no-sandbox', '--user-data-dir', join(home, 'data'), '--extensions-dir', join(home, 'extensions')];
  await run(join(installation, 'bin', 'code'), [...profile, '--install-extension', vsixFile], { limit: 120_000 });
  const flags = ['--disable-gpu', '--disable-updates', '--skip-welcome', '--password-store=basic'];
  const app = await electron.launch({
    executablePath: join(installation, 'code'),
    args: [...profile, ...flags, workspace],
    cwd: home,
    env: { ...process.env, DISTRIBUTED_LAB_CACHE: join(home, 'cache') },
  });
  onExit(() => app.close(), closeLimit);
  return Window.of(await app.firstWindow());
}
