import assert from 'node:assert/strict';
import type { Frame } from 'playwright-core';
import { begin, theServer } from '../support/editor.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { lineWith, rightLock, wrongLock } from '../support/learner-code.ts';
import { PanelPage } from '../support/panel-page.ts';
import type { Window } from '../support/vscode.ts';

const file = '.distributed-lab/redis-lock.ts';

/** Opens the exercise with this code, and with breakpoints at the lines that have these words. */
async function withBreakpoints(code: string, ...words: string[]): Promise<[Window, PanelPage, Frame]> {
  const window = await begin({ [file]: code });
  await window.openExercise();
  for (const [i, line] of words.map((each) => lineWith(code, each)).entries()) {
    const goThere = async (): Promise<void> => {
      await window.tab('redis-lock.ts').click();
      await window.type(`:${line}`);
      await window.page.keyboard.press('Enter');
    };
    // The panel that opens beside the file may take the focus, before either key.
    const toggle = async (): Promise<void> => {
      await window.insist(goThere, window.status(`Ln ${line}, Col 1`));
      await window.page.keyboard.press('F9');
    };
    // The list of breakpoints, which may be open beside, has the same sign.
    const set = window.page.locator('.editor-instance .codicon-debug-breakpoint').nth(i);
    await window.insist(toggle, set, 15_000);
  }
  return [window, new PanelPage(window), await window.panel()];
}

async function debug(window: Window, panel: PanelPage, scene: number, client: string): Promise<void> {
  await panel.scene(scene);
  await window.command('Distributed Lab: Debug Scene on My Code', client);
}

const toolbar = (window: Window) => window.page.locator('.debug-toolbar');
const goOn = (window: Window) => toolbar(window).locator('.codicon-debug-continue').click();
const stands = (window: Window) => window.page.locator('.codicon-debug-stackframe').first().waitFor();

describe('a scene with a debugger', function () {
  this.timeout(300_000);

  afterEach(async () => {
    await (await begin()).command('Remove All Breakpoints');
  });

  it('pauses one client at its breakpoints: its rivals go on, and what it then does does its damage', async () => {
    // Whenever it is let go, A deletes early in a rival's lease: between two holders its DEL would do no harm.
    const aims = `const isLate = name === 'A';
    while (isLate && (await redis.pttl(key)) < 1200) await pause(10);`;
    const code = wrongLock
      .replace('const lock', 'let loaded = true;\n$&')
      .replace('await redis.del', `${aims}\n    $&`);
    const [window, panel, page] = await withBreakpoints(code, 'let loaded', 'const isLate');
    const server = await theServer();
    await debug(window, panel, 2, 'A');
    // Where the file is loaded.
    await stands(window);
    await goOn(window);
    const a = page.locator('.client', { has: page.locator('.chip-html:text-is("A")') });
    await a.getByText('paused at a breakpoint').waitFor();
    await stands(window);
    await window.screenshot('breakpoint');
    assert.equal(server.clients().length, 3);
    // Its rivals take turns meanwhile.
    const owner = page.locator('.says .holder .chip-html');
    await owner.getByText('B').waitFor();
    await owner.getByText('C').waitFor();
    await goOn(window);
    await panel.verdict('It broke');
    await toolbar(window).waitFor({ state: 'hidden' });
    await window.screenshot('breakpoint-verdict');
    assert.equal(server.clients().length, 0);
  });

  itInFullSuite('refuses the write of the client that stood at a breakpoint', async () => {
    const [window, panel, page] = await withBreakpoints(rightLock, 'let count', 'redis.eval');
    await debug(window, panel, 2, 'A');
    await stands(window);
    await goOn(window);
    await page.getByText('paused at a breakpoint').first().waitFor();
    await goOn(window);
    await panel.verdict('It held');
    await page.locator('.timeline').getByText('EVAL → 0').first().waitFor();
    await toolbar(window).waitFor({ state: 'hidden' });
  });

  it('ends with its debug session, which ends with the scene', async () => {
    const [window, panel, page] = await withBreakpoints(rightLock, 'redis.eval');
    const paused = page.getByText('paused at a breakpoint').first();
    await debug(window, panel, 1, 'B');
    await paused.waitFor();
    await toolbar(window).locator('.codicon-debug-disconnect, .codicon-debug-stop').first().click();
    await panel.verdict('Not judged');
    await toolbar(window).waitFor({ state: 'hidden' });

    await debug(window, panel, 1, 'B');
    await paused.waitFor();
    await (await panel.button('Stop')).click();
    await panel.verdict('Not judged');
    await toolbar(window).waitFor({ state: 'hidden' });
  });

  itInFullSuite('has its debug session end with a client that the scene kills', async () => {
    const [window, panel] = await withBreakpoints(rightLock);
    await debug(window, panel, 3, 'A');
    await panel.verdict('It held');
    await toolbar(window).waitFor({ state: 'hidden' });
  });
});
