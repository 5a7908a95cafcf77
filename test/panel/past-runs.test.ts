import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { ToPanel } from '../../src/protocol/panel-messages.ts';
import type { PanelUnderTest } from '../support/panel-browser.ts';
import { viewOf } from '../support/panel-views.ts';
import { wrongRelease } from '../support/redis-lock-histories.ts';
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
    await panel.unfold('Side by side');
    assert.equal(await panel.page.locator('.timeline').count(), 2);
    assert.equal(await panel.page.locator('.timeline .parts').count(), 2, 'both timelines should mark the difference');
    const rows = await panel.page.locator('.parting button').allInnerTexts();
    // The naive client assumes that it released its own lock. The reference client detects that it had already lost the
    // lock.
    assert.match(rows[0] ?? '', /✗ naive\s+A: finished releasing lock:order-42\s/);
    assert.match(rows[1] ?? '', /✓ reference\s+A: finished releasing lock:order-42 \(no longer the owner\)/);
    const time = (await panel.page.locator('.parting time').first().innerText()).trim();
    await panel.page.locator('.parting button').first().click();
    await panel.playheadAt(time);
    await assertFits(panel, 'beside');
  });

  it('can be compared with a later run of the same client', async () => {
    const panel = await open();
    const header = { ...naive.header, client: 'reference', run: 'before-the-fix' };
    await panel.snapshot(viewOf(reference));
    await panel.send({ type: 'past', runs: [{ header, events: [...naive.events] }] });
    assert.equal(await sign(panel), 'Passed');
    await panel.unfold('Side by side');
    assert.equal(await panel.page.locator('.beside .card-title').innerText(), 'Side by side: ✗ reference (previous)');
  });

  it('are cleared when the lab is reset', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(naive));
    await panel.send(past);
    await panel.batch([{ type: 'standing', standing: { client: 'reference', run: null, results: [] } }]);
    await panel.send({ type: 'past', runs: [] });
    assert.equal(await panel.page.locator('.verdict').count(), 0);
  });
});
