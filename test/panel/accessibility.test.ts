import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { findingsOf } from '../support/panel/axe.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { recordedView } from '../support/panel/recorded-view.ts';
import { lostReply, wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { onePanel } from './panel-fixture.ts';

const withServices = await recordedView('saga/naive/late-refusal');

describe('axe', () => {
  const open = onePanel();

  for (const [name, view] of Object.entries({
    'a failed run': viewOf(wrongRelease('naive')),
    'a passing run': viewOf(lostReply()),
    'a run with services': withServices,
    'a lab that has not been run': viewOf(undefined),
  })) {
    it(`finds no violations in ${name}`, async () => {
      const panel = await open();
      await panel.snapshot(view);
      assert.deepEqual(await findingsOf(panel.page), []);
    });
  }

  it('reports a button that has no accessible name', async () => {
    const { page } = await open();
    const button = await page.evaluateHandle(
      `document.querySelector('main').appendChild(document.createElement('button'))`,
    );
    assert.match((await findingsOf(page)).join(), /^button-name/);
    // Later tests share this page.
    await button.evaluate((element) => element.remove());
  });
});
