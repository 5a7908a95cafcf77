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

  it('are in sight again when their client is chosen again', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(naive));
    await panel.send(past);
    assert.equal(await sign(panel), 'It broke');
    await panel.batch([{ type: 'standing', standing: { client: 'reference' } }]);
    assert.equal(await sign(panel), 'It held');
    await panel.batch([{ type: 'standing', standing: { client: 'naive' } }]);
    assert.equal(await sign(panel), 'It broke');
  });

  it('stand beside the one that is shown, with the first thing that one did and the other did not', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(naive));
    await panel.send(past);
    await panel.unfold('Side by side');
    assert.equal(await panel.page.locator('.timeline').count(), 2);
    assert.equal(await panel.page.locator('.timeline .parts').count(), 2, 'each has its mark');
    const rows = await panel.page.locator('.parting button').allInnerTexts();
    // The naive client thinks that it gave its own lock up; the reference was told that it had none.
    assert.match(rows[0] ?? '', /✗ naive\s+A: has given back lock:order-42\s/);
    assert.match(rows[1] ?? '', /✓ reference\s+A: has given back lock:order-42 \(it was no longer its own\)/);
    const time = (await panel.page.locator('.parting time').first().innerText()).trim();
    await panel.page.locator('.parting button').first().click();
    await panel.playheadAt(time);
    await assertFits(panel, 'beside');
  });

  it('stand beside a later one of the same code', async () => {
    const panel = await open();
    const header = { ...naive.header, client: 'reference', run: 'before-it-was-mended' };
    await panel.snapshot(viewOf(reference));
    await panel.send({ type: 'past', runs: [{ header, events: [...naive.events] }] });
    assert.equal(await sign(panel), 'It held');
    await panel.unfold('Side by side');
    assert.equal(await panel.page.locator('.beside .card-title').innerText(), 'Side by side: ✗ reference, before');
  });

  it('are gone when the lab is reset', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(naive));
    await panel.send(past);
    await panel.batch([{ type: 'standing', standing: { client: 'reference', run: null, results: [] } }]);
    await panel.send({ type: 'past', runs: [] });
    assert.equal(await panel.page.locator('.verdict').count(), 0);
  });
});
