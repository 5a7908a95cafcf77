import assert from 'node:assert/strict';
import { labs } from '../../src/labs/index.ts';
import { begin } from '../support/editor.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';
import { PanelPage } from '../support/panel-page.ts';

describe('the first lab in a real VS Code', function () {
  this.timeout(300_000);

  it('goes from F1 to the verdict, and from there to the line that is to blame', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start a Lab…');
    await window.row('Redis lock').waitFor();
    await window.screenshot('choose-lab');
    const row = window.page.locator('.quick-input-list .monaco-list-row').first();
    assert.equal(await row.getAttribute('aria-setsize'), String(labs.length), 'every lab is in the list');
    await window.pick('Redis lock');
    await window.status('Redis lock · ').waitFor();
    await panel.choose('naive');
    await window.tab('naive.ts').waitFor();
    const [code, beside] = await Promise.all([
      window.tab('naive.ts').boundingBox(),
      window.tab('Distributed Lab').boundingBox(),
    ]);
    assert.ok(code && beside && beside.x >= code.x + code.width, 'the panel is beside the code');

    await panel.scene(2);
    await panel.run();
    await (await panel.button('Stop')).waitFor();
    await panel.verdict('It broke');
    await window.status('Redis lock · The wrong release · broken').waitFor();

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
    await panel.verdict('It held');
    await window.status('Redis lock · The wrong release · held').waitFor();
    await window.screenshot('held');
    assert.deepEqual(window.violations, []);
  });

  // That one is fetched and holds, `labs/library-build.test.ts` shows; that the panel asks for it, `panel/controls.test.ts`.
  itInFullSuite('plays the lock of a library, beside its code', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await panel.scene(2);
    const frame = await window.panel();
    await frame.getByRole('combobox').selectOption('redlock');
    await window.page.locator('.tab.active', { hasText: 'lock.mjs' }).waitFor();
    await panel.run();
    await frame.locator('.run-facts', { hasText: 'redlock' }).waitFor({ timeout: 120_000 });
    await panel.verdict('It held');
    await window.screenshot('library');
    assert.deepEqual(window.violations, []);
  });

  it('is drawn in the colours of the editor, and in a narrow window', async () => {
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
