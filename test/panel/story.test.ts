/** Tests the list of steps and how the rest of the panel follows the selected step. */
import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { viewOf } from '../support/panel/panel-views.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

describe('the list of steps in the panel', () => {
  const open = onePanel();
  const run = wrongRelease('naive');

  it('responds to the arrow keys, and shows the server state at the selected step', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(run));
    await panel.unfold('At this moment');
    const now = panel.page.locator('.story [aria-current=step]');
    const owner = panel.page.locator('.says .holder .chip-html');
    assert.match(await now.innerText(), /C: acquires the lock/, 'the run should open on its consequence');
    await now.press('Home');
    await now.filter({ hasText: 'A: frozen' }).waitFor();
    assert.deepEqual(await owner.allTextContents(), ['A']);
    await now.focus();
    for (const key of ['ArrowDown', 'ArrowRight', 'ArrowDown', 'ArrowDown', 'ArrowDown']) {
      await panel.page.keyboard.press(key);
    }
    // The selection stops at the last step.
    await panel.page
      .locator('.story [aria-current=step]', { hasText: 'C: acquires the lock while B still holds it' })
      .waitFor();
    assert.deepEqual(await owner.allTextContents(), ['C']);
    await panel.page.keyboard.press('ArrowUp');
    await panel.page.locator('.story .cause [aria-current=step]', { hasText: 'A: DEL deletes B’s lock' }).waitFor();
  });

  it('appears below the exercise and the verdict, and above the timeline', async () => {
    const panel = await open({ width: 521, height: 798 });
    const mine = { ...run, header: { ...run.header, client: 'mine' } };
    await panel.snapshot(viewOf(mine));
    const top = async (what: string): Promise<number> => (await panel.page.locator(what).boundingBox())?.y ?? -1;
    const tops = [await top('.exercise'), await top('.verdict'), await top('.story'), await top('.picture')];
    assert.deepEqual(
      tops,
      [...tops].sort((a, b) => a - b),
    );
    assert.ok((tops[0] ?? -1) > 0 && (tops[3] ?? 798) < 600, tops.join());
    // Before the first run, the exercise card appears above the timeline.
    await panel.snapshot(viewOf(undefined, { client: 'mine' }));
    assert.ok((await top('.exercise')) < (await top('.picture')));
  });

  it('is hidden while another client is selected, and reappears with its run', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(run, { client: 'reference' }));
    assert.equal(await panel.page.locator('.story, .verdict').count(), 0);
    await panel.batch([{ type: 'standing', standing: { client: 'naive' } }]);
    assert.equal(await panel.page.locator('.story, .verdict').count(), 2);
  });

  it('fits the panel width and is readable in every theme', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(run));
    await panel.page.locator('.story button').last().click();
    await assertFits(panel, 'story');
    await assertReadable(panel);
  });
});
