import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HistoryEvent, Verdict } from '../../src/common/protocol/history.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const ms = 1e6;
const seconds = (ns: number): string => `${(ns / 1e9).toFixed(3)} s`;

describe("the panel's integration with the editor", () => {
  const open = onePanel();
  let panel: PanelUnderTest;
  const run = wrongRelease('naive');
  const verdict = run.events.find((event): event is Verdict => event.type === 'verdict');
  const { line } = verdict ?? {};
  const time = (): Promise<string | null> => panel.page.locator('.playhead text').textContent();

  it("moves the playhead to a line's commands, starting with the one that caused the failure", async () => {
    assert.ok(line && verdict);
    const blamed = run.events.find((event) => event.type === 'invoke' && event.op === verdict.guilty);
    panel = await open();
    await panel.snapshot(viewOf(run));
    await panel.send({ type: 'reveal', line });
    await panel.playheadAt(seconds(blamed?.time ?? -1));
    await panel.send({ type: 'reveal', line: { ...line, line: 9999 } });
    assert.equal(await time(), seconds(blamed?.time ?? -1), 'a line without commands should not move the playhead');
    await panel.send({ type: 'reveal', line });
    await panel.until(`document.querySelector('.playhead text').textContent !== '${seconds(blamed?.time ?? -1)}'`);
  });

  it('keeps the playhead live while a run is in progress', async () => {
    assert.ok(line);
    panel = await open();
    const half = { ...run, events: run.events.filter((event) => event.type !== 'verdict') };
    const end = Math.max(...half.events.map((event) => event.time));
    await panel.snapshot(viewOf(half, { phase: 'running' }), end + 50 * ms);
    await panel.send({ type: 'reveal', line });
    assert.equal(await panel.page.locator('.playhead.live').count(), 1);
    await panel.batch([{ type: 'events', events: run.events.filter((event) => event.type === 'verdict') }]);
    // When the run ends, the playhead moves to the consequence, where C acquires the lock.
    await panel.playheadAt('1.948 s');
  });

  it('shows which client is paused at a breakpoint', async () => {
    panel = await open();
    const pause: HistoryEvent = { type: 'life', index: 900, time: 60 * ms, of: 'A', phase: 'paused' };
    const header = { ...run.header, debugged: 'A' };
    const events = [...run.events.filter((event) => event.time < 60 * ms && event.type !== 'fault'), pause];
    await panel.snapshot(viewOf({ header, events }, { phase: 'running' }), 700 * ms);
    const a = panel.page.locator('.client', { has: panel.page.locator('.chip-html:text-is("A")') });
    await a.getByText('paused at a breakpoint').waitFor();
    assert.equal(await panel.page.locator('.pause-band').count(), 1);
    await panel.page.locator('.timeline').getByText('at a breakpoint').waitFor();
    await assertFits(panel, 'breakpoint');
    await assertReadable(panel);
  });
});
