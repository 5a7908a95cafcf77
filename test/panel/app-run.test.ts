import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { appLabInfo } from '../../src/common/course/service-lab-info.ts';
import type { AppReport } from '../../src/common/protocol/app/panel-report.ts';
import type { History } from '../../src/common/protocol/history.ts';
import { emptyView, type View } from '../../src/common/protocol/panel-state.ts';
import { text } from '../../src/common/text/text.ts';
import { earlyUnlock } from '../support/histories/app-history.ts';
import { recordedCalls } from '../support/histories/recorded-calls.ts';
import { findingsOf } from '../support/panel/axe.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const lesson = { lab: 'redis-lock', scene: 'crash' };
const stack = [
  { file: '/shop/db.js', line: 4, name: 'find' },
  { file: '/shop/cart.js', line: 9, name: 'checkOut' },
];
const statements = [
  {
    role: 'check',
    process: 'A',
    caption: text('A read:', 'A 读取：'),
    text: 'SELECT a, … FROM t',
    fullText: 'SELECT a, b FROM t',
    stack,
  },
];
const step = { kind: 'statement', time: 0, operation: 'postgres.query', outcome: 'ok', connection: 0 };
const outline = {
  ...{ id: '0', kind: 'request', name: 'POST /orders', client: 'A', since: 0, until: 0, connections: ['postgres'] },
  ...{ transactions: [], locks: [], facts: [] },
  steps: [{ ...step, text: 'DELETE FROM cart' }],
};
const finding = {
  outlines: [outline],
  invariant: 'stock',
  statements,
  lesson,
  rows: { columns: ['id', 'stock'], values: [['book', null]], total: 3 },
};
const report: AppReport = {
  file: 'buggy.app.json',
  searches: [
    { scenario: 'two orders', outcome: 'violated' },
    { scenario: 'coupon', outcome: 'holds' },
  ],
  untested: [],
  stale: { run: false, searches: false },
  selected: 0,
  summary: text('Found after 3 runs.', '运行 3 次后找到。'),
  warnings: [
    { name: '5xx', message: text('A returned 500.', 'A 返回了 500。'), line: { file: '/shop/db.js', line: 3 }, lesson },
  ],
  notes: [text('Time was not skipped.', '没有跳过时间。')],
  test: '/shop/test.json',
};

function viewOf({ header, events }: History, app?: AppReport): View {
  const { scene, client } = header;
  return { ...emptyView, lab: appLabInfo(header), scene, client, run: { header, events: [...events] }, app };
}

describe("a run of the user's service", () => {
  const open = onePanel();

  it('shows the finding accessibly, without lab controls', async () => {
    const panel = await open();
    const { page } = panel;
    await panel.snapshot(viewOf(earlyUnlock({ finding }), report));
    assert.deepEqual(await page.locator('.evidence :is(th, td)').allTextContents(), ['id', 'stock', 'book', 'NULL']);
    await page.getByText('Rows not shown: 2').waitFor();
    assert.match(await page.locator('.row.is-cause[aria-current=step]').innerText(), /DEL lock:book/);
    assert.equal(await page.locator('.run, .next, .dots, .choice, .exercise, .remark, .card').count(), 0);
    assert.deepEqual(await findingsOf(page), []);
    await assertFits(panel, 'app-finding');
    await assertReadable(panel);
  });

  it('shows a report without a run, and keeps the focus when a worse finding arrives', async () => {
    const panel = await open();
    const { page } = panel;
    const headline = text('The stock is wrong.', '库存不对。');
    const found = (name: string) => ({ damage: 'amounts', scenarios: [name], headline, statements: [] }) as const;
    const endpoints = [{ name: 'POST /orders', result: 'failed', reason: text('Finding 1.', '问题 1。') }];
    const show = (...names: string[]) =>
      panel.snapshot({
        ...emptyView,
        app: { ...report, report: { findings: names.map(found), endpoints, notes: [] } },
      });
    await show('two orders');
    await page.locator('.finding button').focus();
    await show('coupon', 'two orders');
    await page.getByText('2 findings').waitFor();
    await page.keyboard.press('Enter');
    assert.deepEqual(await panel.posted(), [{ type: 'report', scenario: 'two orders' }]);
    assert.deepEqual(await findingsOf(page), []);
    await assertFits(panel, 'service-report');
    await assertReadable(panel);
  });

  it('offers every action from the keyboard', async () => {
    const panel = await open();
    const { page } = panel;
    await panel.snapshot(viewOf(earlyUnlock({ finding }), report));
    for (const name of ['Search again', 'coupon']) await page.getByRole('button', { name }).press('Enter');
    for (const name of ['regression test', 'orders.js:7', 'Learn the fix', 'cart.js:9'])
      await page.getByRole('link', { name }).first().press('Enter');
    assert.deepEqual(await panel.posted(), [
      { type: 'search-service' },
      { type: 'scenario', index: 1 },
      { type: 'goto', line: { file: report.test, line: 1 } },
      { type: 'goto', line: { file: '/shop/orders.js', line: 7 } },
      { type: 'lesson', lesson },
      { type: 'goto', line: { file: '/shop/cart.js', line: 9 } },
    ]);
    await page.getByRole('button', { name: 'Full SQL' }).press('Enter');
    await page.getByText('SELECT a, b FROM t').waitFor();
    assert.equal(await page.locator('.outline').count(), 0);
    await page.getByRole('button', { name: 'Transactions and locks' }).press('Enter');
    assert.match(await page.locator('.outline').innerText(), /no transaction.*DELETE FROM cart.*autocommit/s);
  });

  it('shows a call that its compensation overtook in every tab, and follows it into the callee by keyboard', async () => {
    const panel = await open({ width: 490 });
    const { page } = panel;
    await panel.snapshot(viewOf(recordedCalls().late));
    const story = /POST \/reserve.*delayed.*timed out.*POST \/cancel.*arrives late.*INSERT INTO reservation/s;
    assert.match(await page.locator('.sequence').innerText(), story);
    assert.equal(await page.locator('.statements').count(), 0);
    await page.getByRole('button', { name: 'Details' }).press('Enter');
    await page.locator('.statements').waitFor();
    const arrival = page.getByRole('button', { name: /arrives late.*orders\.mjs:10/ });
    assert.match((await arrival.getAttribute('aria-description')) ?? '', /A to inventory/);
    await arrival.press('ArrowDown');
    const write = page.locator('.row[aria-current=step]:focus', { hasText: 'inventory.mjs:6' });
    await write.locator('.handling').waitFor();
    assert.deepEqual(await findingsOf(page), []);
    await panel.selectTab('Timeline');
    assert.match(await page.getByRole('tabpanel').innerText(), story);
    await panel.selectTab('Commands');
    assert.match(
      await page.getByRole('tabpanel').innerText(),
      /Outcome unknown\s+POST \/reserve\s+Parameters \{"order":7\}/,
    );
    await panel.selectTab('Sequence');
    await assertFits(panel, 'app-calls');
    await assertReadable(panel);
  });

  it('shows a proposed finding as a difference to review', async () => {
    const panel = await open();
    const searches = report.searches.with(0, { scenario: 'two orders', outcome: 'proposed' });
    await panel.snapshot(viewOf(earlyUnlock({ finding: { ...finding, proposed: true } }), { ...report, searches }));
    assert.match(await panel.page.locator('.verdict.proposed').innerText(), /^Difference to review/);
    assert.equal(await panel.page.getByRole('img', { name: 'Undecided' }).count(), 2);
  });

  it('shows a pass first, then what was tested, then warnings and notes', async () => {
    const panel = await open();
    await panel.snapshot(viewOf(earlyUnlock({ outcome: 'holds' }), { ...report, selected: 1 }));
    await panel.page.locator('.verdict.holds', { hasText: 'The search found no failure' }).waitFor();
    assert.match(
      await panel.page.locator('main').innerText(),
      /found no failure.*Found after 3 runs.*A returned 500.*db\.js:3.*Time was not skipped.*Sequence/s,
    );
  });

  it('lists failures first and untested scenarios as undecided, with totals', async () => {
    const panel = await open();
    const searches = report.searches.toReversed();
    await panel.snapshot(viewOf(earlyUnlock({ finding }), { ...report, searches, selected: 1, untested: ['refund'] }));
    assert.match(
      await panel.page.locator('.scenarios').innerText(),
      /^1 failed, 1 undecided, 1 passed\s+two orders\s+refund · not tested\s+coupon$/,
    );
    await panel.page.getByRole('button', { name: 'coupon' }).click();
    assert.deepEqual(await panel.posted(), [{ type: 'scenario', index: 0 }]);
    await assertFits(panel, 'app-scenarios');
  });

  it('marks a pass of older code as stale', async () => {
    const panel = await open();
    const stale = { run: true, searches: true };
    await panel.snapshot(viewOf(earlyUnlock({ outcome: 'holds' }), { ...report, selected: 1, stale }));
    await panel.page.locator('.verdict .result-notice.stale').waitFor();
    assert.equal(await panel.page.locator('.scenarios .holds').count(), 0);
  });

  it('does not show an incomplete search as passed', async () => {
    const panel = await open();
    await panel.snapshot(
      viewOf(earlyUnlock({ outcome: 'holds' }), {
        ...report,
        searches: [{ scenario: 'two orders', outcome: 'unknown' }],
      }),
    );
    assert.equal(await panel.page.locator('.verdict.unknown h3').innerText(), 'The search is incomplete.');
  });

  it("treats the service's data as text in every tab", async () => {
    const markup = '<img src=x>**b**';
    const rows = { columns: [markup], values: [[markup.repeat(30)]], total: 1 };
    const panel = await open({ width: 380 });
    await panel.snapshot(viewOf(earlyUnlock({ finding: { invariant: markup, rows, output: markup } }, markup)));
    assert.equal(await panel.page.getByRole('group', { name: 'Command output' }).innerText(), markup);
    for (const tab of ['Timeline', 'Commands', 'Sequence']) {
      await panel.selectTab(tab);
      assert.equal(await panel.page.locator('main :is(img, strong)').count(), 0, tab);
      assert.ok(await panel.page.evaluate('document.documentElement.scrollWidth <= innerWidth'), tab);
    }
  });
});
