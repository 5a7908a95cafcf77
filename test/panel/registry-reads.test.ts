/** Tests the display of server roles and lookup results with a recorded run. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../src/common/history/read.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { cap } from '../../src/labs/cap/lab.ts';
import { capCompared } from '../../src/labs/cap-compared/lab.ts';
import { summarize } from '../../src/labs/cap-compared/summary.ts';
import { rechecked } from '../support/histories/recheck-recording.ts';
import type { PanelOptions, PanelUnderTest } from '../support/panel/panel-browser.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const { history } = parseHistory(readFileSync('test/fixtures/cap-deposed-leader-sync.jsonl'));

async function expand(panel: PanelUnderTest): Promise<void> {
  const toggle = panel.page.locator('.answers .fold');
  if ((await toggle.getAttribute('aria-expanded')) === 'false') await toggle.click();
  await panel.page.locator('.answers table').waitFor();
}

describe('an ensemble in the panel', () => {
  const empty = onePanel();

  async function open(options: PanelOptions = {}): Promise<PanelUnderTest> {
    const panel = await empty({ height: 1500, ...options });
    const lab = await describeLab(cap);
    await panel.snapshot(viewOf(history, { lab, phase: 'ready' }), history.events.at(-1)?.time ?? 0);
    await expand(panel);
    return panel;
  }

  it('lists each server and flags the stale response', async () => {
    const { page } = await open();
    assert.equal(await page.locator('.ensemble li').count(), 3);
    const bad = await page.locator('.answers td.bad-words').allInnerTexts();
    assert.equal(bad.length, 1);
    assert.match(bad[0] ?? '', /^[\d.]+\sm?s stale$/);
  });

  it("shows each registry's decisive response at full contrast when a run opens", async () => {
    const panel = await empty({ height: 1500 });
    const { run } = rechecked({ ...capCompared, summarize }, 'cap-compared/naive/same-question');
    await panel.snapshot(viewOf(run, { lab: await describeLab(capCompared) }));
    await expand(panel);
    const rows = panel.page.locator('.answers tbody tr');
    assert.deepEqual(await rows.evaluateAll((all) => all.map((row) => getComputedStyle(row).opacity)), ['1', '1', '1']);
    assert.equal(await rows.locator('td.dim:last-child').count(), 0);
    assert.match(await rows.filter({ hasText: 'stale' }).innerText(), /on-eureka/);
  });

  it("keeps a server's fault label from overlapping its state", async () => {
    const panel = await open();
    await panel.page.getByRole('tab', { name: 'Timeline' }).click();
    await panel.send();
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
