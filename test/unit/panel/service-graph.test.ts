import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/history/read.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { changedRowsAt } from '../../../webview/views/models/changed-rows.ts';
import { preparedAt } from '../../../webview/views/models/prepared-transactions.ts';
import { type Flow, flowAt } from '../../../webview/views/models/service-graph.ts';
import { layoutArrows, layoutNodes } from '../../../webview/views/service-graph-layout.ts';
import { wrongRelease } from '../../support/redis-lock-histories.ts';

const ms = 1e6;

function recorded(name: string): RunModel {
  const { header, events } = parseHistory(readFileSync(`test/fixtures/${name}.jsonl`)).history;
  return new RunModel(header, events);
}

const saga = recorded('saga-dead-coordinator-reference');
const inDoubt = recorded('two-phase-commit-in-doubt-reference');

function at(model: RunModel, t: number): Flow {
  const flow = flowAt(model, t * ms);
  assert.ok(flow);
  return flow;
}

/** Formats each arrow, for example as 'coordinator>orders answered'. */
const arrows = ({ arrows }: Flow): string[] => arrows.map(({ from, to, state }) => `${from}>${to} ${state}`);

const nodes = ({ columns }: Flow): string[][] =>
  columns.map((names) => names.map(({ name, state }) => (state === 'ready' ? name : `${name} ${state}`)));

describe('the service graph', () => {
  it('places callers before the services they call, and servers after their clients', () => {
    assert.deepEqual(nodes(at(saga, 600)), [
      ['coordinator'],
      ['order-service', 'stock-service', 'account-service'],
      ['orders', 'inventory', 'accounts'],
    ]);
    assert.deepEqual(nodes(at(inDoubt, 450)), [
      ['coordinator', 'stock-service'],
      ['orders', 'accounts', 'inventory'],
    ]);
  });

  it('shows the outcome of the last command on each link', () => {
    assert.deepEqual(arrows(at(saga, 600)), [
      'coordinator>orders way',
      'coordinator>order-service none',
      'coordinator>stock-service none',
      'coordinator>account-service none',
      'order-service>orders none',
      'stock-service>inventory none',
      'account-service>accounts none',
    ]);
    assert.deepEqual(arrows(at(saga, 1200)), [
      'coordinator>orders answered',
      'coordinator>order-service answered',
      'coordinator>stock-service answered',
      'coordinator>account-service way',
      'order-service>orders answered',
      'stock-service>inventory answered',
      'account-service>accounts answered',
    ]);
  });

  it('shows when a process is stopped at a crash point, killed or restarted', () => {
    assert.equal(nodes(at(saga, 1350))[0]?.[0], 'coordinator stopped');
    assert.equal(nodes(at(saga, 2000))[0]?.[0], 'coordinator killed');
    assert.equal(nodes(at(saga, 3900))[0]?.[0], 'coordinator');
    assert.equal(at(saga, 1350).columns[0]?.[0]?.fault?.at?.operation, 'call charge');
  });

  it('marks a request as unknown when its sender crashes before the response', () => {
    // Remove the response, so that the call is still in flight when the coordinator is killed.
    const events = saga.events.filter(
      (event) => !('op' in event && event.type === 'ok' && event.operation === 'call charge'),
    );
    const flow = at(new RunModel(saga.header, events), 2000);
    assert.ok(arrows(flow).includes('coordinator>account-service unknown'));
  });

  it("shows each process's most recent operation", () => {
    const [, [order, , account] = []] = at(saga, 1200).columns;
    assert.deepEqual([order?.operation?.name, order?.operationState], ['open', 'answered']);
    assert.deepEqual([account?.operation?.name, account?.operationState], ['charge', 'way']);
  });

  it('fits every box and arrow into the available width, or returns no layout', () => {
    const flow = at(saga, 1200);
    assert.equal(layoutNodes(flow, 300), undefined);
    for (const width of [420, 600, 1040]) {
      const layout = layoutNodes(flow, width);
      assert.ok(layout);
      const boxes = [...layout.boxes.values()];
      assert.ok(
        boxes.every(({ x, y, width: w, height }) => x >= 0 && x + w <= width && y >= 0 && y + height <= layout.height),
      );
      const overlaps = boxes.filter((a) => boxes.some((b) => a !== b && a.x === b.x && Math.abs(a.y - b.y) < a.height));
      assert.deepEqual(overlaps, []);
      assert.equal(layoutArrows(flow, layout.boxes).length, flow.arrows.length);
    }
  });

  it('is absent for a run of lock clients', () => {
    const { header, events } = wrongRelease('naive');
    const model = new RunModel(header, events);
    assert.equal(flowAt(model, 1000 * ms), undefined);
    assert.equal(preparedAt(model, 1000 * ms), undefined);
    assert.equal(changedRowsAt(model, 1000 * ms), undefined);
  });
});

describe('in-doubt transactions', () => {
  it('are listed along with the processes that they block', () => {
    const doubt = preparedAt(inDoubt, 900 * ms);
    assert.deepEqual(
      doubt?.prepared.map(({ service, inDoubt }) => `${service} ${inDoubt}`),
      ['orders true', 'inventory true', 'accounts true'],
    );
    const [waiter, ...others] = doubt?.waiting ?? [];
    assert.deepEqual([waiter?.process, waiter?.target, others.length], ['stock-service', 'stock/book', 0]);
    assert.equal(waiter?.blockers[0]?.kind, 'prepared');
    assert.equal(waiter?.blockers[0]?.name, doubt?.prepared[1]?.gid);
    // The lock wait started before the observer reported it.
    assert.ok(waiter && waiter.since < waiter.from);
  });

  it('end with the outcome that the server reports', () => {
    const doubt = preparedAt(inDoubt, 4000 * ms);
    assert.deepEqual(
      doubt?.prepared.map(({ inDoubt, end }) => `${inDoubt} ${end}`),
      ['false aborted', 'false aborted', 'false aborted'],
    );
    assert.deepEqual(doubt?.waiting, []);
  });

  it('are absent until a transaction is prepared', () => {
    assert.deepEqual(preparedAt(inDoubt, 440 * ms), { prepared: [], waiting: [] });
    assert.equal(preparedAt(saga, 1000 * ms), undefined);
  });
});

describe('changed rows', () => {
  const rows = (model: RunModel, t: number): string[] | undefined =>
    changedRowsAt(model, t * ms)?.changed.map(
      ({ key, change, by, columns }) =>
        `${change} ${key} by ${by}: ${columns.map(({ name, before, now }) => `${name} ${before}>${now}`).join(' ')}`,
    );

  it('show their original value, current value and writer', () => {
    assert.deepEqual(rows(inDoubt, 900), []);
    assert.equal(changedRowsAt(inDoubt, 900 * ms)?.same, 3);
    assert.ok(rows(inDoubt, 3700)?.includes('updated stock/book by stock-service: quantity 10>9'));
    const end = rows(saga, 8000) ?? [];
    assert.ok(end.includes('updated account/ann by account-service: balance 10000>7500'));
    assert.ok(end.includes('inserted saga_step/order-3,0 by stock-service: state >compensated'));
  });

  it('show only the net change after a compensation', () => {
    const touched = rows(saga, 4900)?.find((row) => row.includes('stock/book'));
    assert.equal(touched, 'updated stock/book by stock-service: quantity 10>4');
    assert.ok(rows(saga, 5100)?.includes('updated stock/book by stock-service: quantity 10>9'));
  });
});
