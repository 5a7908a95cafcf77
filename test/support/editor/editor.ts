/**
 * Shares one VS Code server, browser and window among the end-to-end tests, which run in sequence. A test opens another
 * window only if it needs a different setup.
 */

import type { BrowserContext } from 'playwright-core';
import { addFailureDetails } from '../../../scripts/tests/failure-details.ts';
import { within } from '../../../src/common/platform/timeouts.ts';
import type { Files } from './code-server.ts';
import { CodeServer, chores } from './code-server.ts';
import { plain } from './plain-ui.ts';
import { launchWithProfile, Window } from './vscode.ts';

interface Started {
  readonly server: CodeServer;
  readonly context: BrowserContext;
}

let starting: Promise<Started> | undefined;
let shared: Window | undefined;
/** Whether the current test has used the shared window. */
let used = false;
/** Whether a failed test left the shared window in an unknown state. */
let needsReload = false;
/** All open windows. */
const windows = new Set<Window>();

function started(): Promise<Started> {
  starting ??= start();
  return starting;
}

async function start(): Promise<Started> {
  const [server, context] = await Promise.all([CodeServer.start({ settings: plain }), launchWithProfile()]);
  return { server, context };
}

/** Returns the server that all windows share. */
export async function theServer(): Promise<CodeServer> {
  return (await started()).server;
}

/**
 * Resets the shared window and returns it. Closes all editors and replaces the workspace's contents with `files`. If
 * the previous test opened a lab, that lab's runs are cleared. The lab stays open and keeps its servers, selected scene
 * and selected client.
 */
export async function begin(files: Files = {}): Promise<Window> {
  const { server } = await started();
  if (!shared) {
    shared = await open(server.workspace);
  } else if (needsReload) {
    await shared.reload();
  }
  needsReload = false;
  used = true;
  await shared.clear();
  if (await shared.lab.isVisible()) {
    await shared.page.keyboard.press(chores.resetLab.key);
    await shared.lab.filter({ hasText: / · ready$/ }).waitFor();
  }
  await server.forgetLessons();
  await server.fill(server.workspace, files);
  return shared;
}

/** Opens another window, with or without a folder. The caller must close it. */
export async function open(folder: string | undefined, files?: Files): Promise<Window> {
  const { server, context } = await started();
  if (folder !== undefined && files) await server.fill(folder, files);
  await server.forgetLessons();
  const window = await Window.open(context, server.urlOf(folder));
  windows.add(window);
  window.page.once('close', () => windows.delete(window));
  await window.ready();
  return window;
}

afterEach('record the state of the editor after a failure', async function () {
  this.timeout(120_000);
  const failed = this.currentTest?.state === 'failed';
  needsReload ||= failed && used;
  used = false;
  if (!failed || !this.currentTest) return;
  const name = this.currentTest.title.replaceAll(/[^\w]+/g, '-');
  for (const [i, window] of [...windows].entries()) {
    await window.screenshot(`failed-${name}-${i + 1}`).catch(() => undefined);
    const state = within(10_000, window.describe(), () => new Error('The window is not responding.'));
    addFailureDetails(this.currentTest, `Window ${i + 1}`, await state.catch((error) => [String(error)]));
  }
  const log = await starting?.then(({ server }) => server.recentLog()).catch(() => undefined);
  if (log) addFailureDetails(this.currentTest, `Extension log at ${new Date().toTimeString()}`, log);
});

after('stop the editor and check for leftover processes', async function () {
  this.timeout(60_000);
  if (!starting) return;
  const { server, context } = await starting;
  await context.close();
  await server.close();
});
