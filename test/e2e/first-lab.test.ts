import assert from 'node:assert/strict';
import { labs } from '../../src/labs/index.ts';
import { begin } from '../support/editor.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';
import { PanelPage } from '../support/panel-page.ts';

describe('the first lab in VS Code', function () {
  this.timeout(300_000);

  it('starts from the Command Palette, shows a verdict, and opens the line that caused the failure', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start a Lab…');
    await window.row('Redis lock').waitFor();
    await window.screenshot('choose-lab');
    const row = window.page.locator('.quick-input-list .monaco-list-row').first();
    assert.equal(await row.getAttribute('aria-setsize'), String(labs.length), 'the list should include every lab');
    await window.pick('Redis lock');
    await window.status('Redis lock · ').waitFor();
    await panel.choose('naive');
    await window.tab('naive.ts').waitFor();
    const [code, beside] = await Promise.all([
      window.tab('naive.ts').boundingBox(),
      window.tab('Distributed Lab').boundingBox(),
    ]);
    assert.ok(code && beside && beside.x >= code.x + code.width, 'the panel should be beside the code');

    await panel.scene(2);
    await panel.run();
    await (await panel.button('Stop')).waitFor();
    await panel.verdict('Failed');
    await window.status("Redis lock · Releasing another client's lock · failed").waitFor();

    const frame = await window.panel();
    const link = frame.locator('.verdict-links vscode-link').first();
    const line = Number(/naive\.ts:(\d+)/.exec((await link.textContent()) ?? '')?.[1]);
    assert.ok(line > 0);
    await link.click();
    await window.status(`Ln ${line}, Col 1`).waitFor();
    await window.line('.del(').waitFor();
    await window.screenshot('guilty-line');

    await panel.choose('reference');
    await panel.chosenClient('reference');
    await window.page.locator('.tab.active', { hasText: 'redis-lock.ts' }).waitFor();
    await panel.run();
    await panel.verdict('Passed');
    await window.status("Redis lock · Releasing another client's lock · passed").waitFor();
    await window.screenshot('held');
    assert.deepEqual(window.violations, []);
  });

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

  it("follows the editor's theme and resizes with the window", async () => {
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
