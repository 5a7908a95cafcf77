/**
 * For tests in a real VS Code: one server and one browser for all of them, and one window in which they work one after the
 * other, as a person does. Only where the window itself is the subject there is another.
 */
import type { BrowserContext } from 'playwright-core';
import type { Files } from './code-server.ts';
import { CodeServer, chores } from './code-server.ts';
import { launchWithProfile, Window } from './vscode.ts';

interface Started {
  readonly server: CodeServer;
  readonly context: BrowserContext;
}

/** Round corners and shadows are most of what it costs to draw the window without a graphics card. */
const plain = {
  'workbench.experimental.modernUI': false,
  'workbench.shadows': false,
  'workbench.reduceTransparency': 'on',
  'workbench.layoutControl.enabled': false,
  'workbench.localHistory.enabled': false,
  'workbench.commandPalette.experimental.enableNaturalLanguageSearch': false,
  'window.commandCenter': false,
  'breadcrumbs.enabled': false,
  'editor.experimental.asyncTokenization': false,
  'editor.folding': false,
  'editor.links': false,
  'editor.colorDecorators': false,
};

let starting: Promise<Started> | undefined;
let shared: Window | undefined;
/** The test that runs has begun in the shared window. */
let used = false;
/** A test failed there, and nobody knows what it left. */
let spoilt = false;
/** All that are open. */
const windows = new Set<Window>();

function started(): Promise<Started> {
  starting ??= start();
  return starting;
}

async function start(): Promise<Started> {
  const [server, context] = await Promise.all([CodeServer.start({ settings: plain }), launchWithProfile()]);
  return { server, context };
}

/** The server of all windows. */
export async function theServer(): Promise<CodeServer> {
  return (await started()).server;
}

/**
 * The window that tests share, with nothing open in it and only these files in its folder, which is `server.workspace`. The lab
 * of the test before is still there, with its services, its scene and its client chosen, but without its runs.
 */
export async function begin(files: Files = {}): Promise<Window> {
  const { server } = await started();
  if (!shared) {
    shared = await open(server.workspace);
  } else if (spoilt) {
    await shared.reload();
  }
  spoilt = false;
  used = true;
  await shared.clear();
  if (await shared.lab.isVisible()) {
    await shared.page.keyboard.press(chores.resetLab.key);
    await shared.lab.filter({ hasText: / · ready$/ }).waitFor();
  }
  await server.fill(server.workspace, files);
  return shared;
}

/** One more window, in a folder of its own or in none; whoever opens it closes it. */
export async function open(folder: string | undefined, files?: Files): Promise<Window> {
  const { server, context } = await started();
  if (folder !== undefined && files) await server.fill(folder, files);
  const window = await Window.open(context, server.urlOf(folder));
  windows.add(window);
  window.page.once('close', () => windows.delete(window));
  await window.ready();
  return window;
}

afterEach('keep a picture of what failed', async function () {
  this.timeout(120_000);
  const failed = this.currentTest?.state === 'failed';
  spoilt ||= failed && used;
  used = false;
  if (!failed || !this.currentTest) return;
  const name = this.currentTest.title.replaceAll(/[^\w]+/g, '-');
  for (const [i, window] of [...windows].entries()) {
    await window.screenshot(`failed-${name}-${i + 1}`).catch(() => undefined);
  }
});

after('end the editor, of which nothing is left', async function () {
  this.timeout(60_000);
  if (!starting) return;
  const { server, context } = await starting;
  await context.close();
  await server.close();
});
