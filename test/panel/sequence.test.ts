/** Tests the Sequence tab with recorded runs. The rows themselves are checked in unit/panel/sequence-truth.test.ts. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../src/common/history/read.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { findById } from '../../src/course/lookup.ts';
import { labs } from '../../src/labs/index.ts';
import { findingsOf } from '../support/panel/axe.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { recordedView } from '../support/panel/recorded-view.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

describe('the sequence diagram', () => {
  const open = onePanel();
  const lateCharge = 'saga/compensating/late-step';

  async function show(name, options = {}) {
    const panel = await open({ width: 521, height: 798, ...options });
    await panel.snapshot(await recordedView(name));
    return panel;
  }
  const selected = ({ page }) =>
    page
      .locator('.row[aria-current=step]')
      .evaluate((row) => `${row.ariaDescription}: ${row.innerText}`.replace(/\s+/g, ' '));

  it('opens on the consequence, with the missing call and the expected values', async () => {
    const panel = await show(lateCharge);
    const { page } = panel;
    assert.equal(await page.locator('.verdict h3').innerText(), 'Ann paid 25.00 for a rejected order.');
    assert.match(await selected(panel), /Damage\. account-service: \d+ charge.*100\.00 → 75\.00/);
    assert.match(await page.locator('.row.is-missing').innerText(), /^refund 25\.00: never sent/);
    const balance = page.getByRole('row', { name: 'balance' });
    assert.match(await balance.innerText(), /100\.00\s+✗\s75\.00\s+100\.00/);
    await page.getByRole('button', { name: 'Details' }).click();
    await page.locator('.verdict dd', { hasText: 'partially committed' }).waitFor();
  });

  it('shows both halves of a lost update in a small panel', async () => {
    const { page } = await show('locks-and-transactions/unlock-first/unlock-before-commit', {
      width: 420,
      height: 600,
    });
    assert.match(
      await page.locator('.sequence-rows').innerText(),
      /SELECT.*stock 10.*UPDATE product.*release lock:book.*SELECT.*stock 10.*10 → 8.*8 → 7/s,
    );
  });

  it('is collapsed below a side-by-side table, which shows the values of parameters', async () => {
    const panel = await show('isolation/repeatable-read/lost-update');
    const { page } = panel;
    assert.match(await page.locator('.side-by-side').innerText(), /SET balance = 50 WHERE id = 1\s+serialization/);
    assert.equal(await page.locator('.sequence').count(), 0);
    await panel.screenshot('side-by-side');
    await page.getByRole('button', { name: 'Diagrams and commands' }).click();
    assert.match(await page.locator('.row.is-damage').innerText(), /UPDATE account/);
    await assertFits(panel, 'side-by-side-expanded');
  });

  it('marks the leader, and fits a cluster and its clients under one line of headings', async () => {
    const { page } = await show('cap/naive/cut-follower', { width: 420, height: 600 });
    assert.match(await page.locator('.sequence .row').first().innerText(), /is the leader/);
    assert.equal(await page.locator('.row.is-damage .leading').count(), 1);
    await page.locator('.all-rows input').check();
    await page.locator('.participant', { hasText: 'client-*' }).waitFor();
    assert.equal(await page.locator('.participants > div').count(), 1);
    assert.match(await page.locator('.row.is-damage').innerText(), /client-\d: read payments/);
  });

  it('labels a pass that depended on luck', async () => {
    const { page } = await show('rocketmq/naive/slow-transaction');
    assert.equal(await page.locator('.verdict.lucky .remark').innerText(), 'passed by luck');
  });

  it('moves the selection and the source line with the keyboard', async () => {
    const panel = await show(lateCharge);
    const [opening] = await panel.allPosted();
    assert.deepEqual([opening.by, opening.line.file], ['run', 'saga/compensating.ts']);
    await panel.page.locator('.row[tabindex="0"]').press('Home');
    await panel.page.keyboard.press('ArrowDown');
    await panel.send();
    assert.match(await selected(panel), /^coordinator to order-service: 2 open/);
    const line = { file: 'saga/compensating.ts', line: 25 };
    assert.deepEqual((await panel.allPosted()).at(-1), { type: 'follow', by: 'user', line });
  });

  it('switches to the timeline with the keyboard, and keeps the selection', async () => {
    const { page } = await show(lateCharge);
    await page.getByRole('tab', { name: 'Sequence' }).press('ArrowRight');
    assert.match(await page.locator('.story [aria-current=step]').innerText(), /charge/);
    assert.ok((await page.locator('.thread.call .tip').count()) > 0, 'calls should have arrows');
  });

  it('shows the hidden rows on request', async () => {
    const panel = await show('saga/reference/dead-coordinator');
    const total = Number(/\d+/.exec(await panel.page.locator('.all-rows').innerText())[0]);
    assert.ok((await panel.page.locator('.row').count()) < total);
    await panel.page.getByRole('checkbox').check();
    await panel.send();
    assert.equal(await panel.page.locator('.row').count(), total);
  });

  it('grows during a run, keeps the newest row visible and does not move the fault buttons', async () => {
    const { run, ...view } = await recordedView('saga/reference/late-step');
    const panel = await open();
    await panel.snapshot({ ...view, phase: 'running', run: { ...run, events: run.events.slice(0, 12) } }, 1);
    const box = (selector) => panel.page.locator(selector).last().boundingBox();
    const [rows, controls] = [await panel.page.locator('.row').count(), await box('.card.now')];
    await panel.batch([{ type: 'events', events: run.events.slice(12, -1) }], 2);
    assert.ok(rows > 0 && (await panel.page.locator('.row').count()) > rows + 10);
    const [newest, diagram] = [await box('.row'), await box('.sequence')];
    assert.ok(newest.y > diagram.y && newest.y + newest.height <= diagram.y + diagram.height + 1);
    assert.equal((await box('.card.now')).y, controls.y);
    await panel.batch([{ type: 'events', events: run.events.slice(-1) }]);
    assert.match(await selected(panel), /Decisive event/);
  });

  for (const name of [lateCharge, 'rocketmq/naive/slow-transaction', 'cap-compared/reference/same-question']) {
    it(`is accessible, fits the panel width and is readable in every theme: ${name}`, async () => {
      const panel = await show(name);
      assert.deepEqual(await findingsOf(panel.page), []);
      await assertFits(panel, `sequence-${name.split('/')[0]}`);
      await assertReadable(panel);
    });
  }

  for (const [file, expected] of Object.entries({
    'saga-dead-coordinator-reference': /killed/,
    'local-message-table-dies-before-acknowledging-reference': /killed/,
    'tcc-dead-service-naive': /-25\.00/,
    'reliable-message-checks-run-out-reference': /half message stored.*check order-1/s,
    'best-effort-notification-down-for-long-reference': /given up/,
    'idempotency-double-click-naive': /201/,
    'two-phase-commit-in-doubt-reference': /waits for stock\/book/,
  })) {
    it(`shows an older history that has no summary: ${file}`, async () => {
      const { history } = parseHistory(readFileSync(`test/fixtures/${file}.jsonl`));
      const panel = await open({ height: 3000 });
      await panel.snapshot(viewOf(history, { lab: await describeLab(findById('lab', labs, history.header.lab)) }));
      assert.match(await panel.page.locator('.sequence').innerText(), expected);
      assert.equal(await panel.page.locator('.values-table').count(), 0);
    });
  }
});
