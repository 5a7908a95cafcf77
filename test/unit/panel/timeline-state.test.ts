/** Covers the timeline's behavior in situations that the recorded runs do not include. */
import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { migrateEvents } from '../../../src/common/history/migration/migrate.ts';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { eventText } from '../../../webview/descriptions/event-text.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { keyAt } from '../../../webview/model/state-at-time.ts';
import { sceneLanes } from '../../../webview/story/relevant-lanes.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { followingPlayhead, panned, shortestRange, zoomed } from '../../../webview/timeline/zoom.ts';
import { recorded } from '../../support/histories/read-recording.ts';
import { drawTimeline } from '../../support/panel/drawn-timeline.ts';
import { wrongRelease } from '../../support/panel/redis-lock-histories.ts';

const ms = 1e6;
const locks = wrongRelease('naive');

describe('a key that is lost in a restart', () => {
  it('disappears when the server restarts, not when the observer reconnects', () => {
    const { header, events } = recorded('redis-failover/naive/acknowledged');
    const model = new RunModel(header, events);
    const restart = model.faults.find(({ kind }) => kind === 'restart-empty');
    const [lock] = model.service('replica')?.keys ?? [];
    assert.ok(restart && lock);
    assert.equal(keyAt(lock, restart.from - 1)?.owner, 'A');
    assert.equal(keyAt(lock, restart.from), undefined);
  });
});

describe('prepared transactions that the observer missed', () => {
  /** Returns each lane's key and outcome. A statement that starts with '!' fails, and one with '?' gets no response. */
  function lanesAfter(kind: string, ...statements: string[]): string[] {
    const events = statements.flatMap((sql, op): HistoryEvent[] => {
      const common = { op, parent: 99, process: 'A', operation: `${kind}.query`, service: 'db', index: op };
      return [
        { ...common, type: 'invoke', time: 2 * op, value: [sql.replace(/^[!?]/, '')] },
        { ...common, type: sql.startsWith('!') ? 'fail' : sql.startsWith('?') ? 'info' : 'ok', time: 2 * op + 1 },
      ];
    });
    const model = new RunModel({ ...locks.header, services: [{ id: 'db', kind, version: '' }] }, migrateEvents(events));
    return model.services.flatMap(({ keys }) =>
      keys.map(({ key, spans }) => `${key} ${spans.map(({ end }) => end?.cause ?? 'open')}`),
    );
  }
  const prepare = "PREPARE TRANSACTION 'a'";

  it('are drawn only if PREPARE is known to have taken effect', () => {
    assert.deepEqual(lanesAfter('postgres', 'BEGIN', '!UPDATE t SET n = -1', prepare), []);
    assert.deepEqual(lanesAfter('postgres', prepare), []);
    assert.deepEqual(lanesAfter('postgres', 'BEGIN', `?${prepare}`), []);
    assert.deepEqual(lanesAfter('postgres', 'BEGIN', `?${prepare}`, "COMMIT PREPARED 'a'"), ['prepared/a committed']);
  });

  it('can reuse an ID, and can end with an unknown outcome', () => {
    const twice = [`BEGIN; ${prepare}`, "rollback prepared 'a'", 'BEGIN', prepare, "?COMMIT PREPARED 'a'"];
    assert.deepEqual(lanesAfter('postgres', ...twice), ['prepared/a aborted,unknown']);
  });

  it('are recognized by a hexadecimal XA ID', () => {
    assert.deepEqual(lanesAfter('mariadb', 'XA PREPARE 0x61,0x62,0x1', "XA COMMIT X'61', 'b'"), [
      'prepared/a,b committed',
    ]);
  });
});

describe('the timeline', () => {
  it('labels XA commands with their full names', () => {
    const { header, events } = recorded('xa/naive/all-or-none');
    const labels = drawTimeline(new RunModel(header, events), 4000).lane('coordinator').texts('op-text');
    for (const name of ['XA PREPARE', 'XA COMMIT']) assert.ok(labels.includes(name), labels.join());
  });

  for (const [skipped, expiry] of [
    [300, 1280],
    [60_000, 500],
  ] as const) {
    it(`shortens a lease when ${skipped} ms are skipped`, () => {
      const skip = {
        type: 'fault',
        fault: 'time-skip',
        target: '*',
        by: 'scene',
        id: 99,
        index: 0,
        time: 500 * ms,
      } as const;
      const model = new RunModel(locks.header, [
        ...locks.events.filter(({ time }) => time < skip.time),
        { ...skip, phase: 'begin' },
        { ...skip, phase: 'end', length: skipped * ms },
        { type: 'log', of: 'A', text: '', index: 0, time: 1400 * ms },
      ]);
      const { lane, pixel } = drawTimeline(model, 600);
      assert.ok(Math.abs((lane('A').times('beyond')[0] ?? 0) - expiry * ms) < pixel);
      const key = model.services[0]?.keys[0];
      assert.equal(key && keyAt(key, expiry * ms + pixel)?.lease?.left, 0);
    });
  }

  it('shows a wait together with the prepared transaction that caused it', () => {
    const { header, events } = recorded('two-phase-commit/naive/in-doubt');
    const { rows } = sceneLanes(new RunModel(header, events), ['inventory:waiting']);
    assert.deepEqual(
      [...rows].map(({ key }) => key),
      ['waiting/stock-service', 'prepared/order-1:inventory'],
    );
  });

  it('describes a prepared transaction, which has no columns to show', () => {
    const { header, events } = recorded('two-phase-commit/naive/in-doubt');
    const prepared = events.find((event) => event.type === 'state' && event.key === 'prepared/order-1:inventory');
    assert.ok(prepared);
    assert.match(eventText(new RunModel(header, events), stringsOf('en'), prepared), /inventory: prepared$/);
  });

  it('omits marks outside the zoomed interval', () => {
    const { lane } = drawTimeline(new RunModel(locks.header, locks.events), 600, { from: 1750 * ms, to: 1850 * ms });
    for (const style of ['hold', 'command', 'lease-end', 'life-end', 'strip-ends'])
      assert.deepEqual(lane('A').times(style), [], style);
    assert.deepEqual(lane('A').times('beyond'), [1750 * ms]);
    assert.deepEqual(lane('redis lock:order-42').times('span-edge'), []);
    assert.deepEqual(lane('redis lock:order-42').texts('owner'), ['B']);
  });

  it('zooms around the playhead, and never leaves the run', () => {
    const whole = { zoom: undefined, axisEnd: 8e9, at: 2e9 };
    const half = { ...whole, zoom: zoomed(whole, 0.5) };
    assert.deepEqual(half.zoom, { from: 1e9, to: 5e9 });
    assert.equal(zoomed(half, 2), undefined);
    assert.deepEqual(zoomed(whole, 0, 0), { from: 0, to: shortestRange });
    assert.deepEqual(panned(half, -1), { from: 0, to: 4e9 });
    assert.deepEqual(followingPlayhead({ ...half, at: 7e9 }), { from: 4e9, to: 8e9 });
  });
});
