import assert from 'node:assert/strict';
import { beforeEach, describe, it } from 'mocha';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

describe('exploring the timeline', () => {
  const open = onePanel();
  let panel: PanelUnderTest;
  const zoomWindow = (name: string): string =>
    `Number(document.querySelector('.zoom-window')?.getAttribute('${name}') ?? Infinity)`;

  /** Waits until an action has changed the zoomed interval's position or width in the given direction. */
  async function changes(name: 'x' | 'width', direction: '<' | '>', action: () => Promise<void>): Promise<void> {
    const before = await panel.page.evaluate<number>(zoomWindow(name));
    await action();
    await panel.until(`${zoomWindow(name)} ${direction} ${before}`);
  }

  beforeEach(async () => {
    panel = await open();
    await panel.snapshot(viewOf(wrongRelease('naive')));
  });

  it('selects a command on click, then steps with the arrow keys, and opens the line on double-click', async () => {
    const mark = panel.page.locator('.lane .guilty-text').first();
    await mark.click();
    await panel.playheadAt('1.904 s');
    await panel.page.keyboard.press('Shift+ArrowLeft');
    await panel.page.keyboard.press('Shift+ArrowLeft');
    await panel.until(`Number.parseFloat(document.querySelector('.playhead text').textContent) < 1.9`);
    await mark.dblclick();
    const opened = (await panel.posted()).filter(({ type }) => type === 'goto');
    assert.deepEqual(opened, [{ type: 'goto', line: { file: 'redis-lock/naive.ts', line: 18 } }]);
  });

  it('zooms and pans with the buttons, the keyboard and the mouse, and follows the playhead', async () => {
    const { keyboard, mouse } = panel.page;
    await changes('width', '<', () => panel.page.getByRole('button', { name: 'Zoom in' }).click());
    await panel.page.locator('.timeline').click();
    await changes('width', '<', () => keyboard.press('+'));
    await keyboard.down('Control');
    await changes('width', '<', () => mouse.wheel(0, -120));
    await keyboard.up('Control');
    await changes('width', '>', () => keyboard.press('-'));
    await changes('x', '<', () => mouse.wheel(-100, 0));
    await mouse.down();
    await changes('x', '>', () => mouse.move(100, 400));
    await mouse.up();
    await changes('x', '<', () => keyboard.press('Home'));
    await panel.playheadAt('0.000 s');
    await keyboard.press('0');
    await panel.page.locator('.zoom-window').waitFor({ state: 'detached' });
  });

  it('explains only the marks that the run uses', async () => {
    const entries = await panel.page.locator('.timeline-legend li').allTextContents();
    assert.deepEqual(entries, [
      'lock held',
      'held after expiry',
      'waiting',
      'lease left',
      'command',
      'frozen or paused',
    ]);
    await panel.page.getByRole('button', { name: 'Zoom in' }).click();
    await assertReadable(panel);
    await assertFits(panel, 'zoomed');
  });
});
