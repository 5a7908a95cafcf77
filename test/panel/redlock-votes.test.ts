/** Tests the Redlock vote dial and the fault controls for each master. */
import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { forgottenVote, mastersView } from '../support/panel/redlock-history.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const ms = 1e6;

describe('the Redlock votes card', () => {
  const open = onePanel();
  const run = forgottenVote();

  /** Shows the run as if it were live and had started `time` milliseconds ago. */
  async function liveAt(time: number): Promise<PanelUnderTest> {
    const panel = await open();
    const events = run.events.filter((event) => event.time <= time * ms && event.type !== 'verdict');
    await panel.snapshot(mastersView({ ...run, events }, { phase: 'running' }), time * ms);
    return panel;
  }

  const dial = (of: PanelUnderTest): Promise<string | null> => of.page.locator('.dial').getAttribute('aria-label');
  const notes = (of: PanelUnderTest): Promise<string[]> => of.page.locator('.candidate .note-text').allTextContents();
  const ailing = (of: PanelUnderTest): Promise<string[]> => of.page.locator('.ailing li').allInnerTexts();

  it('shows which client has a majority and which masters are down', async () => {
    const at = await liveAt(200);
    assert.equal(await dial(at), 'A has a majority with 3 of 5 votes');
    assert.deepEqual(await ailing(at), ['redis-4 down', 'redis-5 down']);
    // Accept any remaining time, because the countdown continues during the test.
    assert.match((await notes(at))[0] ?? '', /^majority expires in \d[\d.]* m?s$/);
    assert.equal(await at.page.locator('.master.has-voted').count(), 3);
  });

  it('shows a stale holder and no majority after a master loses its vote', async () => {
    const at = await liveAt(550);
    assert.equal(await dial(at), 'No client has a majority of the 5 masters');
    assert.equal((await notes(at))[0], 'acts as holder with 2 of 5 votes');
    assert.deepEqual(await ailing(at), ['redis-1 B: link cut', 'redis-3 restarted without data']);
  });

  it("shows a frozen master and the second client's majority", async () => {
    const at = await liveAt(1000);
    assert.equal(await dial(at), 'B has a majority with 3 of 5 votes');
    assert.ok((await ailing(at)).includes('redis-2 frozen'));
    assert.match(await at.page.locator('.believes .note.bad').innerText(), /^owner on redis-1…5 is B$/);
  });

  it('injects and heals faults on each server and link', async () => {
    const at = await liveAt(1000);
    const press = (name: string): Promise<void> => at.page.getByRole('button', { name, exact: true }).click();
    for (const name of [
      'Freeze redis-1',
      'Resume redis-2',
      'Kill redis-3',
      'Restart redis-4',
      'Restart redis-5 without its data',
      'Cut A’s link to redis-3',
      'Heal B’s link to redis-1',
    ]) {
      await press(name);
    }
    const fault = (fault: string, target: string, on = true): object => ({ type: 'fault', fault, target, on });
    assert.deepEqual(await at.posted(), [
      fault('freeze', 'redis-1'),
      fault('freeze', 'redis-2', false),
      fault('kill', 'redis-3'),
      fault('restart', 'redis-4'),
      fault('restart-empty', 'redis-5'),
      fault('cut', 'A>redis-3'),
      fault('cut', 'B>redis-1', false),
    ]);
  });

  it('offers to start a server that is down', async () => {
    const at = await liveAt(200);
    await at.page.getByRole('button', { name: 'Start redis-4 again', exact: true }).click();
    assert.deepEqual(await at.posted(), [{ type: 'fault', fault: 'kill', target: 'redis-4', on: false }]);
  });

  it('fits the panel width and is readable in every theme', async () => {
    const shown = await liveAt(1000);
    await assertFits(shown, 'masters');
    await assertReadable(shown);
  });
});
