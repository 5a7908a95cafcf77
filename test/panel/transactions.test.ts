/** Tests the panel's service views with recorded runs of the transaction labs. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab } from '../../src/course/lab.ts';
import { parseHistory } from '../../src/history/read.ts';
import { bestEffortNotification } from '../../src/labs/best-effort-notification/lab.ts';
import { idempotency } from '../../src/labs/idempotency/lab.ts';
import { localMessageTable } from '../../src/labs/local-message-table/lab.ts';
import { reliableMessage } from '../../src/labs/reliable-message/lab.ts';
import { saga } from '../../src/labs/saga/lab.ts';
import { tcc } from '../../src/labs/tcc/lab.ts';
import { twoPhaseCommit } from '../../src/labs/two-phase-commit/lab.ts';
import type { PanelOptions, PanelUnderTest } from '../support/panel-browser.ts';
import { viewOf } from '../support/panel-views.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const ms = 1e6;

const runs = {
  saga: { lab: saga, file: 'saga-dead-coordinator-reference' },
  messages: { lab: localMessageTable, file: 'local-message-table-dies-before-acknowledging-reference' },
  tcc: { lab: tcc, file: 'tcc-dead-service-naive' },
  halves: { lab: reliableMessage, file: 'reliable-message-checks-run-out-reference' },
  notices: { lab: bestEffortNotification, file: 'best-effort-notification-down-for-long-reference' },
  twice: { lab: idempotency, file: 'idempotency-double-click-naive' },
  inDoubt: { lab: twoPhaseCommit, file: 'two-phase-commit-in-doubt-reference' },
} as const satisfies Record<string, { readonly lab: Lab; readonly file: string }>;

describe('a run with services in the panel', () => {
  const open = onePanel();

  /**
   * Shows the first `time` milliseconds of a run. The clock is stopped so that the displayed durations do not change.
   * Pass `Infinity` to show the finished run and its verdict.
   */
  async function at(name: keyof typeof runs, time: number, options: PanelOptions = {}): Promise<PanelUnderTest> {
    const { lab, file } = runs[name];
    const { history } = parseHistory(readFileSync(`test/fixtures/${file}.jsonl`));
    const panel = await open({ height: 1100, ...options });
    const whole = time === Number.POSITIVE_INFINITY;
    const events = history.events.filter((event) => whole || (event.time <= time * ms && event.type !== 'verdict'));
    const services = history.header.services.map(
      ({ id, kind, version }) =>
        ({ id, kind, version, state: 'ready', runtime: 'processes', address: '127.0.0.1:1' }) as const,
    );
    await panel.snapshot(viewOf({ ...history, events }, { lab: await describeLab(lab), services }));
    if (whole) await panel.page.getByRole('slider').press('End');
    await panel.page.evaluate('scrollTo(0, 0)');
    return panel;
  }

  const node = (of: PanelUnderTest, name: string): Promise<string> =>
    of.page.locator(`[data-node="${name}"] .flow-words`).innerHTML();
  const link = (of: PanelUnderTest, name: string): Promise<string | null> =>
    of.page.locator(`[data-link="${name}"]`).getAttribute('class');

  it('shows killed processes, in-doubt transactions and lock waits', async () => {
    const shown = await at('inDoubt', 900);
    assert.match(await node(shown, 'coordinator'), /killed/);
    assert.match(await node(shown, 'stock-service'), /waiting for stock\/book/);
    assert.match(await node(shown, 'accounts'), /in doubt for \d+ ms/);
    assert.match((await link(shown, 'coordinator>accounts')) ?? '', /is-answered/);
    assert.match((await link(shown, 'stock-service>inventory')) ?? '', /is-way/);
    const [waits, ...others] = await shown.page.locator('.waiting li').allInnerTexts();
    assert.match(
      waits ?? '',
      /^stock-service has been waiting \d+ ms for stock\/book, locked by prepared transaction \S+:inventory$/,
    );
    assert.deepEqual(others, []);
    assert.equal(await shown.page.locator('.prepared-one.is-open').count(), 3);
  });

  it('shows how in-doubt transactions were resolved', async () => {
    const shown = await at('inDoubt', 3790);
    assert.equal(await shown.page.locator('.prepared-one.is-open').count(), 0);
    assert.match((await shown.page.locator('.prepared-one').allInnerTexts()).join(), /rolled back/);
    assert.equal(await shown.page.locator('.doubt-none').innerText(), 'No in-doubt transactions or lock waits.');
    assert.match(
      (await shown.page.locator('.rows .row').allInnerTexts()).join(),
      /stock\/book\s+quantity 10 → 9\s+by stock-service/,
    );
  });

  it('truncates a long list and counts the remaining items', async () => {
    const shown = await at('inDoubt', 900);
    const events = Array.from({ length: 20 }, (_, i) => {
      const value = JSON.stringify({ id: `order-${i}`, status: 'placed' });
      const about = { service: 'orders', key: `orders/order-${i}`, value, owner: null, left: null, cause: 'insert' };
      return { type: 'state' as const, index: 1000 + i, time: 901 * ms + i, ...about };
    });
    await shown.batch([{ type: 'events', events }]);
    assert.equal(await shown.page.locator('.rows .row').count(), 16);
    assert.equal(await shown.page.locator('.rows .more').innerText(), 'and 4 more');
  });

  it('shows the crash point at which a process is stopped', async () => {
    const shown = await at('saga', 1302);
    assert.match(await node(shown, 'coordinator'), /stopped/);
    assert.deepEqual(await shown.page.locator('.flow-notes li').allInnerTexts(), [
      'coordinator: stopped after call charge on account-service',
    ]);
    assert.match(await node(shown, 'account-service'), /charge → done/);
  });

  it('shows the outbox status and unacknowledged deliveries', async () => {
    const shown = await at('messages', 2000);
    const [outbox, stream, ...others] = await shown.page.locator('.messages > ul > li').allInnerTexts();
    assert.match(outbox ?? '', /^outbox\s+orders\s+1 row\s+all sent$/);
    assert.match(
      stream ?? '',
      /^messages\s+broker\s+1 entry\s+group stock\s+all delivered\s+\d+-0\s+delivered 2 times, not acknowledged by stock$/,
    );
    assert.deepEqual(others, []);
  });

  const table = async (of: PanelUnderTest): Promise<string[]> => {
    const rows = await of.page.locator('.branches tbody tr').allInnerTexts();
    return rows.map((row) => row.replace(/\s+/g, ' ').trim());
  };

  it("shows each transaction's state at each service, including duplicate operations", async () => {
    const shown = await at('tcc', Number.POSITIVE_INFINITY);
    await shown.unfold('Service calls');
    await shown.unfold('Transactions');
    assert.match(await node(shown, 'accounts'), /order-2: confirmed × 2/);
    assert.deepEqual(await shown.page.locator('.branches thead th').allInnerTexts(), [
      'coordinator’s log',
      'orders',
      'inventory',
      'accounts',
    ]);
    const [first, second, aside] = await table(shown);
    assert.equal(first, 'order-1 ■ ended ✓ confirmed ✓ confirmed ✓ confirmed');
    assert.match(second ?? '', /^order-2 ■ ended ✓ confirmed (◌ trying \d+ ms|✓ confirmed) ✓ confirmed × 2$/);
    assert.match(aside ?? '', /account\/ann -25\.00$/);
  });

  it('shows the verdict at the top, and ends the steps at the last relevant row change', async () => {
    const shown = await at('tcc', Number.POSITIVE_INFINITY, { width: 1400, height: 900 });
    const { y = 0, height = 0 } = (await shown.page.locator('.verdict').boundingBox()) ?? {};
    assert.ok(y > 0 && y + height < 500, `the verdict is at y = ${y}`);
    await shown.page.locator('.story button').last().click();
    await shown.page.locator('.read-out .what', { hasText: /^payment\/3: order-\d · amount 25\.00/ }).waitFor();
  });

  it('shows an unfinished transaction and how long it has been running', async () => {
    const shown = await at('saga', 1340);
    assert.match((await table(shown)).join(), /^order-1 ◌ running \d+ ms ◌ running \d+ ms ✓ done ✓ done$/);
  });

  it('shows pending and parked half messages with their status check counts', async () => {
    const checked = await at('halves', 2700);
    const lines = (of: PanelUnderTest): Promise<string[]> =>
      of.page.locator('.messages > ul > li:has(.half)').allInnerTexts();
    const [waiting] = await lines(checked);
    assert.match(
      waiting ?? '',
      /half messages: 1 pending, 0 resolved\s+order-1\s+half message, pending for \S+ s, 2 status checks/,
    );
    assert.equal(await node(checked, 'broker').then((words) => /1 half message/.test(words)), true);
    const [parked] = await lines(await at('halves', 3180));
    assert.match(parked ?? '', /order-1\s+half message, parked after 3 status checks/);
  });

  it('shows unacknowledged notifications with their attempt counts and errors', async () => {
    const shown = await at('notices', 1500);
    const lines = await shown.page.locator('.messages > ul > li li').allInnerTexts();
    assert.equal(lines.length, 2);
    assert.match(lines[0] ?? '', /^order-1,2\s+sent 4 times, not acknowledged yet\s+order-service did not answer/);
    assert.match(await node(shown, 'accounts'), /2 notifications unacknowledged/);
  });

  it("shows each instance's response to a duplicate request, and whether the responses match", async () => {
    const shown = await at('twice', Number.POSITIVE_INFINITY);
    assert.equal(await shown.page.locator('.request').innerText(), 'key-1 different responses');
    const rows = await shown.page.locator('.replies tr').allInnerTexts();
    assert.deepEqual(
      rows.map((row) => row.replace(/^\S+ s\s+/, '').trim()),
      ['payments-1\t201 · charge 2 · amount 25.00', 'payments-2\t201 · charge 1 · amount 25.00'],
    );
  });

  it('draws an arrow from each call to its handler', async () => {
    const shown = await at('saga', 1340);
    const [tips] = await shown.page.evaluate<number[]>(
      `[[...document.querySelectorAll('.thread.call .tip')].map((tip) => (tip.getAttribute('d').match(/M/g) ?? []).length).reduce((a, b) => a + b, 0)]`,
    );
    // Expect three arrows, for the `open`, `reserve` and `charge` calls.
    assert.equal(tips, 3);
  });

  it('labels row bars with their values, never with an unknown owner', async () => {
    const shown = await at('saga', 1340);
    const words = await shown.page.locator('.timeline .owner').allTextContents();
    assert.ok(words.includes('balance 100.00'), words.join());
    assert.ok(words.every((text) => !text.includes('unknown')));
  });

  for (const [run, time] of [
    ['inDoubt', 900],
    ['saga', 4900],
    ['messages', 2000],
    ['tcc', Number.POSITIVE_INFINITY],
    ['halves', 3180],
    ['notices', 1500],
    ['twice', Number.POSITIVE_INFINITY],
  ] as const) {
    it(`fits the panel width and is readable in every theme: ${run}`, async () => {
      const shown = await at(run, time);
      await assertFits(shown, `transactions-${run}`);
      await assertReadable(shown);
    });
  }
});
