import assert from 'node:assert/strict';
import { labs } from '../../src/labs/index.ts';
import { begin, open, theServer } from '../support/editor/editor.ts';
import { highlightAt, noHighlight } from '../support/editor/editor-position.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';
import { wrongLock } from '../support/labs/learner-code.ts';

describe('the first minutes in a new workspace', function () {
  this.timeout(300_000);
  let window: Window;
  let panel: PanelPage;

  // The shared window has the results of earlier tests, so it cannot show what a first-time user sees.
  before(async () => {
    const longLock = `// My lock\n${'\n'.repeat(80)}${wrongLock}`;
    window = await open((await theServer()).folder('first-lab'), { '.distributed-lab/redis-lock.ts': longLock });
    panel = new PanelPage(window);
  });
  after(() => window?.close());

  async function selectCommand(text: string): Promise<void> {
    const frame = await window.panel();
    await frame.getByRole('tab', { name: 'Commands' }).click();
    await frame.locator('.command-row', { hasText: text }).first().click();
  }

  itInFullSuite('opens the source line of each step, in the naive and the reference client', async () => {
    await window.command('Distributed Lab: Start a Lab…');
    await window.row('Redis lock').waitFor();
    await window.screenshot('choose-lab');
    const row = window.page.locator('.quick-input-list .monaco-list-row').first();
    assert.equal(await row.getAttribute('aria-setsize'), String(labs.length), 'the list should include every lab');
    await window.pick('Redis lock');
    await panel.scene(2);
    await window.status('Redis lock · A long pause · ready').waitFor();
    await window.tab('naive.ts').waitFor();
    const [code, beside] = await Promise.all([
      window.tab('naive.ts').boundingBox(),
      window.tab('Distributed Lab').boundingBox(),
    ]);
    assert.ok(code && beside && beside.x >= code.x + code.width, 'the panel should be beside the code');

    await panel.run();
    await panel.runEnded();
    await panel.verdict('Failed');
    await window.status("Redis lock · Releasing another client's lock · failed").waitFor();

    await highlightAt(window, '.del(');
    await window.screenshot('first-failure');

    const frame = await window.panel();
    await frame.locator('.story button').first().click();
    await highlightAt(window, '.set(');
    await selectCommand('DEL');
    await highlightAt(window, '.del(');
    // The key reaches the list only if the panel still has the focus.
    await window.page.keyboard.press('Home');
    await highlightAt(window, '.set(');

    const link = frame.locator('.verdict vscode-link').first();
    const line = Number(/naive\.ts:(\d+)/.exec((await link.textContent()) ?? '')?.[1]);
    assert.ok(line > 0);
    await link.click();
    await window.status(`Ln ${line}, Col 1`).waitFor();
    await window.line('.del(').waitFor();
    await window.screenshot('guilty-line');

    await panel.choose('reference');
    await panel.chosenClient('reference');
    await window.page.locator('.tab.active', { hasText: 'redis-lock.ts' }).waitFor();
    await window.line('function acquireRedisLock').waitFor();
    await panel.run();
    await panel.verdict('Passed');
    await window.status("Redis lock · Releasing another client's lock · passed").waitFor();
    await highlightAt(window, '.eval(');
    await frame.getByRole('tab', { name: 'Compare' }).click();
    await window.screenshot('held');
    assert.equal(await window.tab(/\.ts/).count(), 1, 'source files should share one tab');
    assert.deepEqual(window.violations, []);
  });

  itInFullSuite('continues the lesson from the walkthrough', async () => {
    await panel.scene(4);
    await window.tab('naive.ts').click();
    await window.command('Welcome: Open Walkthrough...', 'Get Started with Distributed Lab');
    const step = window.page.locator('.getting-started-step', { hasText: 'Start your first lab' });
    const button = step.getByText('Start Redis Lock');
    await window.insist(() => step.locator('.step-title').click(), button);
    await button.click();
    await window.page.locator('.tab.active', { hasText: 'naive.ts' }).waitFor();
    await panel.run();
    await window.status('Redis lock · Lost response · failed').waitFor();
  });

  itInFullSuite("scrolls the learner's file only on request, and only while it matches the run", async () => {
    await panel.scene(2);
    await panel.choose('mine');
    await window.line('My lock').waitFor();
    await panel.run();
    await (await panel.button('Stop')).waitFor();
    await window.line('My lock').click();
    await panel.verdict('Failed');
    await window.screenshot('own-file');
    assert.ok(await window.line('My lock').isVisible());
    await selectCommand('DEL');
    await highlightAt(window, '.del(');

    await window.line('.del(').click();
    await window.page.keyboard.type(' ');
    await noHighlight(window);
    await window.save();
    await selectCommand('SET');
    await window.status('The code has changed since this run').waitFor();
    await noHighlight(window);
  });

  itInFullSuite('reopens a closed editor for a selection, but not for a run', async () => {
    await panel.choose('naive');
    await window.page.locator('.tab.active', { hasText: 'naive.ts' }).click();
    await window.command('View: Close All Editors in Group');
    await window.tab('naive.ts').waitFor({ state: 'detached' });
    await panel.run();
    await panel.runEnded();
    await panel.verdict('Failed');
    await window.screenshot('panel-only');
    assert.equal(await window.tab('naive.ts').count(), 0);
    await selectCommand('DEL');
    await highlightAt(window, '.del(');
    await window.page.keyboard.press('Home');
    await highlightAt(window, '.set(');
  });
});

describe('the first lab in VS Code', function () {
  this.timeout(300_000);

  // Only the full suite runs this test. In the default suite, `labs/library-build.test.ts` downloads and runs a
  // library, and `panel/controls.test.ts` tests library selection in the panel.
  itInFullSuite('runs a third-party lock library and opens its code', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await panel.scene(2);
    const frame = await window.panel();
    await frame.getByRole('combobox').selectOption('redlock');
    await window.page.locator('.tab.active', { hasText: 'lock.mjs' }).waitFor();
    await panel.run();
    await frame.locator('.run-facts', { hasText: 'redlock' }).waitFor({ timeout: 120_000 });
    await panel.verdict('Passed');
    await window.screenshot('library');
    assert.deepEqual(window.violations, []);
  });

  itInFullSuite("follows the editor's theme and resizes with the window", async () => {
    const window = await begin();
    await window.command('Distributed Lab: Start Redis Lock');
    const frame = await window.panel();
    for (const [theme, kind] of [
      ...(isFullSuite ? [['Dark High Contrast', 'vscode-high-contrast'] as const] : []),
      ['Dark Modern', 'vscode-dark'],
      ['Light Modern', 'vscode-light'],
    ] as const) {
      await window.command('Preferences: Color Theme', theme);
      await frame.locator(`body.${kind}`).waitFor();
      await window.screenshot(`look-${kind}`);
    }
    const size = window.page.viewportSize() ?? { width: 0, height: 0 };
    const width = await frame.evaluate<number>('innerWidth');
    await window.page.setViewportSize({ ...size, width: 900 });
    await frame.waitForFunction(`innerWidth < ${width}`);
    await window.screenshot('look-narrow');
    await window.page.setViewportSize(size);
  });
});
