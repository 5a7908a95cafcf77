import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../src/common/history/read.ts';
import type { View } from '../../src/common/protocol/panel-state.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { zkLock } from '../../src/labs/zk-lock/lab.ts';
import { zkSequentialLock } from '../../src/labs/zk-sequential-lock/lab.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { recordedView } from '../support/panel/recorded-view.ts';
import { herd } from '../support/panel/thundering-herd-history.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const middleWaiter = 'test/fixtures/zk-sequential-lock-middle-waiter-naive.jsonl';

describe('the znode queue in the panel', () => {
  const open = onePanel();

  async function viewOfQueue(): Promise<View> {
    const { history } = parseHistory(readFileSync(middleWaiter));
    return viewOf(history, { lab: await describeLab(zkSequentialLock) });
  }

  /** Returns a view of the thundering herd run, at a time when 20 clients are waiting for client A's lock. */
  async function viewOfHerd(): Promise<View> {
    const { header, events } = herd();
    const waiting = { header, events: events.filter(({ time }) => time < 200e6) };
    return viewOf(waiting, { lab: await describeLab(zkLock) });
  }

  for (const [name, view] of Object.entries({ queue: viewOfQueue, herd: viewOfHerd })) {
    it(`fits the panel width and is readable in every theme: the ${name}`, async () => {
      const panel = await open();
      await panel.snapshot(await view());
      await assertFits(panel, name);
      await assertReadable(panel);
    });
  }

  it('does not call the owner of an orphaned znode the holder', async () => {
    const panel = await open();
    await panel.snapshot(await recordedView('zk-sequential-lock/naive/lost-reply'));
    assert.match(await panel.page.locator('.queue-notes').innerText(), /^the first znode belongs to A/);
    await panel.snapshot(await viewOfHerd());
    assert.match(await panel.page.locator('.queue-notes').innerText(), /^A holds the lock/);
  });

  it('shows the thundering herd without scrolling, because the scene features it', async () => {
    const panel = await open({ width: 508, height: 850 });
    await panel.snapshot(await viewOfHerd());
    const box = await panel.page.locator('.queue').boundingBox();
    assert.ok(box && box.y + box.height < 850, JSON.stringify(box));
  });

  it('draws 20 arrows to one node for a thundering herd, all within the diagram', async () => {
    const panel = await open({ width: 360 });
    await panel.snapshot(await viewOfHerd());
    const [arrows, nodes, outside] = await panel.page.evaluate<number[]>(`(() => {
      const picture = document.querySelector('.queue-picture');
      const { left, right } = picture.getBoundingClientRect();
      const boxes = [...picture.querySelectorAll('.watch')].map((arrow) => arrow.getBoundingClientRect());
      return [boxes.length, picture.querySelectorAll('.znode').length, boxes.filter((b) => b.left < left - 1 || b.right > right + 1).length];
    })()`);
    assert.deepEqual([arrows, nodes, outside], [20, 1, 0]);
  });
});
