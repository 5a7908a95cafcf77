import assert from 'node:assert/strict';
import { beforeEach, describe, it } from 'mocha';
import type { History, HistoryEvent } from '../../src/common/protocol/history.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { onePanel } from './panel-fixture.ts';

const ms = 1e6;

describe('a run in the panel', () => {
  const open = onePanel();
  let panel: PanelUnderTest;
  // The run's clock keeps advancing during a test, so extend every lease except A's to keep the display stable.
  const run = withLongLeases(wrongRelease('naive'));

  beforeEach(async () => {
    panel = await open();
  });

  const started: History = { header: run.header, events: [] };
  const until = (to: number, from = 0): HistoryEvent[] =>
    run.events.filter((event) => event.time >= from * ms && event.time < to * ms);
  const begin = async (): Promise<void> => panel.snapshot(viewOf(started, { phase: 'running' }), 0);
  const beliefs = (): Promise<string[]> => panel.page.locator('.client .word').allTextContents();

  it('renders batches as they arrive, and extends its lanes as the clock advances', async () => {
    await begin();
    await panel.batch([{ type: 'events', events: until(1600) }], 1600 * ms);
    assert.deepEqual(await beliefs(), ['stale holder', 'waiting', 'ready']);
    // The playhead advances even without new messages. The line that shows client B waiting must extend to the
    // playhead.
    await panel.until(`Number.parseFloat(document.querySelector('.playhead text').textContent) > 1.7`);
    const [wait, edge] = await panel.page.evaluate<[string, string]>(
      `[[...document.querySelectorAll('.c1 .wait')].at(-1).getAttribute('d'), document.querySelector('.playhead path').getAttribute('transform')]`,
    );
    const place = (path: string, command: RegExp): number => Number(command.exec(path)?.[1]);
    const apart = place(wait, /H([\d.]+)$/) - place(edge, /^translate\(([\d.]+)/);
    assert.ok(Math.abs(apart) <= 1, `${apart} px apart`);
    await panel.batch([{ type: 'events', events: until(1930, 1600) }], 1930 * ms);
    assert.deepEqual(await beliefs(), ['released', 'holding', 'waiting']);
    const drawn = await panel.page.evaluate<number[]>(
      `['.hold', '.beyond'].map((kind) => [...document.querySelectorAll(kind)].filter((path) => path.getAttribute('d') !== '').length)`,
    );
    assert.deepEqual(drawn, [2, 1]);
  });

  it('announces its verdict to screen readers and moves to the consequence when it ends', async () => {
    await begin();
    await panel.batch([
      { type: 'events', events: [...run.events] },
      { type: 'standing', standing: { phase: 'ready' } },
    ]);
    const verdict = panel.page.locator('[role=status] .verdict');
    assert.match(
      (await verdict.textContent()) ?? '',
      /B and C both held lock:order-42 for 432 ms\..*expected failure/s,
    );
    assert.equal(await panel.page.locator('.violation-label text').textContent(), 'two holders · 432 ms');
    assert.equal(await panel.page.locator('.playhead text').textContent(), '1.948 s');
    await panel.page.locator('.story button').first().click();
    await panel.playheadAt('0.120 s');
    assert.match(await panel.page.locator('.now.is-folded').innerText(), /A holding · B ready · C ready/);
    await panel.unfold('At this moment');
    assert.deepEqual(await beliefs(), ['holding', 'ready', 'ready']);
    await panel.page.locator('.story button').last().click();
    await panel.playheadAt('1.948 s');
    assert.deepEqual(await beliefs(), ['released', 'holding', 'holding']);
    assert.equal(await panel.page.locator('.client .note.bad').textContent(), 'owner on Redis is C');
  });

  it('renders the same from live batches as from its history', async () => {
    await begin();
    for (let at = 0; at < 2900; at += 100) {
      await panel.batch([{ type: 'events', events: until(at + 100, at) }], at * ms);
    }
    await panel.batch([{ type: 'standing', standing: { phase: 'ready' } }]);
    const picture = async (): Promise<string> => {
      // Wait for the axis to finish resizing to the length of the run.
      await panel.page.locator('.tick', { hasText: '2.5 s' }).waitFor();
      await panel.page.evaluate('host.still(document.querySelector(".timeline"))');
      return panel.page.locator('main').innerHTML();
    };
    const live = await picture();
    await open();
    await panel.snapshot(viewOf(run));
    const drawn = await picture();
    assert.equal(firstDifference(plain(live), plain(drawn)), undefined);
  });

  it('requests one snapshot when a batch is missing, and continues from that snapshot', async () => {
    await begin();
    await panel.batch([{ type: 'events', events: until(1600) }], 1600 * ms);
    panel.lose(1);
    await panel.batch([{ type: 'events', events: until(1700, 1620) }], 1700 * ms);
    await panel.batch([{ type: 'events', events: until(1800, 1700) }], 1800 * ms);
    assert.deepEqual(await panel.posted(), [{ type: 'ready' }]);
    assert.deepEqual(await beliefs(), ['stale holder', 'waiting', 'ready']);
    await panel.snapshot(viewOf({ ...run, events: until(1800) }, { phase: 'running' }), 1800 * ms);
    assert.deepEqual(await beliefs(), ['stale holder', 'holding', 'waiting']);
    await panel.batch([{ type: 'events', events: until(1930, 1800) }], 1930 * ms);
    assert.deepEqual(await beliefs(), ['released', 'holding', 'waiting']);
    assert.deepEqual(await panel.posted(), []);
  });

  it('ignores invalid messages', async () => {
    await panel.snapshot(viewOf(run));
    const before = await panel.page.locator('main').innerHTML();
    const view = viewOf(undefined, { lab: null });
    const wrong = [
      null,
      'view',
      42,
      [],
      { type: 'view' },
      { type: 'hello', language: 'fr' },
      { type: 'view', message: { type: 'snapshot', seq: '1', now: -1, view } },
      { type: 'view', message: { type: 'snapshot', seq: 1, now: -1, view: { ...view, phase: 'asleep' } } },
      {
        type: 'view',
        message: { type: 'batch', seq: 1, now: -1, changes: [{ type: 'events', events: [{ type: 'invoke' }] }] },
      },
    ];
    for (const message of wrong) await panel.sendRaw(message);
    assert.equal(await panel.page.locator('main').innerHTML(), before);
    assert.deepEqual(await panel.posted(), []);
  });

  it('is cleared when the next run starts or the lab is reset', async () => {
    await panel.snapshot(viewOf(run));
    await panel.batch(
      [
        { type: 'standing', standing: { phase: 'running' } },
        { type: 'run', header: run.header },
      ],
      0,
    );
    await panel.batch([{ type: 'events', events: until(100) }], 100 * ms);
    assert.equal(await panel.page.locator('.verdict.pending').count(), 1);
    assert.equal(await panel.page.locator('.violation-label').count(), 0);
    await panel.batch([{ type: 'standing', standing: { phase: 'ready', run: null } }]);
    assert.equal(await panel.page.locator('.idle p').textContent(), 'Run the scene to see what happens');
  });

  it('keeps the DOM small however many events it has', async () => {
    const events: HistoryEvent[] = [];
    for (let i = 0; i < 5_000; i++) events.push(...attempt(i, events.length));
    await panel.snapshot(viewOf({ header: run.header, events }));
    const nodes = await panel.page.evaluate<number>('document.querySelectorAll("main *").length');
    assert.ok(nodes < 700, `${nodes} elements`);
  });
});

/**
 * Returns the events for the command at millisecond `i`. Three clients take turns, and every fifth command sets the
 * key.
 */
function attempt(i: number, index: number): HistoryEvent[] {
  const process = ['A', 'B', 'C'][i % 3] as string;
  const fields = { process, operation: 'redis.set', service: 'redis', op: i, parent: 9e6, key: 'k', time: i * ms };
  return [
    { type: 'invoke', index, ...fields, value: ['k', `${i}`] },
    { type: 'ok', index: index + 1, ...fields, time: i * ms + 3e5, value: i % 5 === 0 ? 'OK' : null },
    ...(i % 5 === 0
      ? [
          {
            type: 'state' as const,
            index: index + 2,
            time: i * ms + 4e5,
            service: 'redis',
            key: 'k',
            value: `${i}`,
            owner: process,
            left: 1e9,
            cause: 'set',
          },
        ]
      : []),
  ];
}

/**
 * Returns a copy of the run with one-hour leases for clients B and C, so that the leases cannot expire during a test.
 */
function withLongLeases({ header, events }: History): History {
  const long = 3600e9;
  const extended = events.map((event) =>
    'lease' in event && event.lease && event.process !== 'A'
      ? { ...event, lease: { ...event.lease, length: long } }
      : event,
  );
  return { header, events: extended };
}

function firstDifference(a: string, b: string): string | undefined {
  if (a === b) return undefined;
  const at = [...a].findIndex((c, i) => c !== b[i]);
  return `${a.slice(Math.max(0, at - 80), at + 80)}\n  instead of\n${b.slice(Math.max(0, at - 80), at + 80)}`;
}

/** Normalizes markup by removing the comments and attributes that UI libraries generate. */
function plain(markup: string): string {
  return markup
    .replace(/<!--.*?-->/gs, '')
    .replace(/\s+/g, ' ')
    .replace(/ ((id|current-value)="[^"]*"|class="")/g, '');
}
