import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { ToPanel } from '../../src/common/protocol/panel-messages.ts';
import { findingsOf } from '../support/panel/axe.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { recordedView } from '../support/panel/recorded-view.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { assertFits, onePanel } from './panel-fixture.ts';

describe('earlier runs in the panel', () => {
  const open = onePanel();
  const [naive, reference] = [wrongRelease('naive'), wrongRelease('reference')];
  const past: ToPanel = { type: 'past', runs: [{ header: reference.header, events: [...reference.events] }] };
  const sign = (panel: PanelUnderTest): Promise<string | null> =>
    panel.page.locator('.verdict .sign').getAttribute('aria-label');

  it('reappear when their client is selected again', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(naive));
    await panel.send(past);
    assert.equal(await sign(panel), 'Failed');
    await panel.batch([{ type: 'standing', standing: { client: 'reference' } }]);
    assert.equal(await sign(panel), 'Passed');
    await panel.batch([{ type: 'standing', standing: { client: 'naive' } }]);
    assert.equal(await sign(panel), 'Failed');
  });

  it('can be compared with the current run, with the first difference marked', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(naive));
    await panel.send(past);
    await panel.selectTab('Compare');
    assert.equal(await panel.page.locator('.timeline').count(), 2);
    assert.equal(await panel.page.locator('.timeline .parts').count(), 2, 'both timelines should mark the difference');
    const rows = await panel.page.locator('.difference').allInnerTexts();
    assert.match(rows[0] ?? '', /A: release deletes B’s lock/);
    assert.match(rows[1] ?? '', /A: release deletes nothing/);
    const time = (await panel.page.locator('.difference time').first().innerText()).trim();
    await panel.page.locator('.difference').first().click();
    await panel.playheadAt(time);
    await assertFits(panel, 'beside');
  });

  it('can be compared with a later run of the same client', async () => {
    const panel = await open();
    const header = { ...naive.header, client: 'reference', run: 'before-the-fix' };
    await panel.snapshot(viewOf(reference));
    await panel.send({ type: 'past', runs: [{ header, events: [...naive.events] }] });
    assert.equal(await sign(panel), 'Passed');
    await panel.selectTab('Compare');
    assert.deepEqual(await panel.page.locator('.compared h4 b').allInnerTexts(), [
      '✓ reference',
      '✗ reference (previous)',
    ]);
  });

  for (const name of ['redis-lock/naive/wrong-release', 'saga/naive/late-step']) {
    for (const size of [
      { width: 521, height: 798 },
      { width: 346, height: 598 },
    ]) {
      it(`are on screen together with the current run: ${name}, ${size.height} px`, async () => {
        const panel = await open(size);
        await panel.snapshot(await recordedView(name));
        await panel.send({ type: 'past', runs: [(await recordedView(name.replace('naive', 'reference'))).run] });
        await panel.selectTab('Compare');
        assert.equal(await panel.page.locator('.compared [data-events]').count(), 2);
        const { y, height } = await panel.page.locator('.compared-runs').boundingBox();
        assert.ok(y >= 0 && y + height <= size.height + 1, `from ${y} to ${y + height}`);
        assert.deepEqual(await findingsOf(panel.page), []);
      });
    }
  }

  it('are cleared when the lab is reset', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(naive));
    await panel.send(past);
    await panel.batch([{ type: 'standing', standing: { client: 'reference', run: null, results: [] } }]);
    await panel.send({ type: 'past', runs: [] });
    assert.equal(await panel.page.locator('.verdict').count(), 0);
  });
});
