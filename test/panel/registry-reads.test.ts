/** Tests the display of server roles and lookup results with a recorded run. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { describeLab } from '../../src/course/catalogue.ts';
import { parseHistory } from '../../src/history/read.ts';
import { cap } from '../../src/labs/cap/lab.ts';
import type { PanelOptions, PanelUnderTest } from '../support/panel-browser.ts';
import { viewOf } from '../support/panel-views.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const { history } = parseHistory(readFileSync('test/fixtures/cap-deposed-leader-sync.jsonl'));

describe('an ensemble in the panel', () => {
  const empty = onePanel();

  async function open(options: PanelOptions = {}): Promise<PanelUnderTest> {
    const panel = await empty({ height: 1500, ...options });
    const lab = await describeLab(cap);
    await panel.snapshot(viewOf(history, { lab, phase: 'ready' }), history.events.at(-1)?.time ?? 0);
    return panel;
  }

  it('lists each server and flags the stale response', async () => {
    const { page } = await open();
    assert.equal(await page.locator('.ensemble li').count(), 3);
    const bad = await page.locator('.answers td.bad-words').allInnerTexts();
    assert.equal(bad.length, 1);
    assert.match(bad[0] ?? '', /^[\d.]+\sm?s stale$/);
  });

  it("keeps a server's fault label from overlapping its state", async () => {
    const panel = await open();
    assert.ok((await panel.page.locator('.lane .down-text').count()) > 0);
    await assertFits(panel, 'answers');
    await assertReadable(panel);
  });

  it('shows the lookup results in Chinese in a narrow panel', async () => {
    const { page } = await open({ width: 420, language: 'zh-cn' });
    assert.match(await page.locator('.answers h4').innerText(), /^查询结果/);
    assert.match((await page.locator('.answers td.bad-words').innerText()) ?? '', /^已过期/);
  });
});
