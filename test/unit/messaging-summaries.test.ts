/** Checks the messaging labs' summaries against their recorded histories. */
import assert from 'node:assert/strict';
import { labs } from '../../src/labs/index.ts';
import { type SummarizedRun, summarizedRuns } from '../support/histories/summarized-runs.ts';

const labIds = ['local-message-table', 'reliable-message', 'rocketmq', 'best-effort-notification'];

function finalRows({ run }: SummarizedRun, table: string): Record<string, unknown>[] {
  const states = run.events.filter((event) => event.type === 'state').filter(({ key }) => key.startsWith(`${table}/`));
  return [...new Map(states.map(({ key, value }) => [key, value])).values()].flatMap((row) =>
    row ? JSON.parse(row) : [],
  );
}

describe('summaries of the messaging labs', () => {
  let runs: readonly SummarizedRun[] = [];
  const named = (name: string): SummarizedRun => runs.find((run) => run.name === name) ?? assert.fail(name);

  before(() => {
    runs = labs.filter(({ id }) => labIds.includes(id)).flatMap(summarizedRuns);
  });
  after(() => {
    runs = [];
  });

  it('show the values that the databases held at the end', () => {
    const seen = new Set<string>();
    for (const run of runs) {
      for (const { label, after, expected } of run.verdict.summary?.values ?? []) {
        const [kind = ''] = label.en.split(' ');
        const id = /order-\d+/.exec(label.en)?.[0];
        const rows = (table: string) => finalRows(run, table).filter((row) => (row.order_id ?? row.id) === id);
        const stored = {
          Deductions: [rows('withdrawal').length, rows('orders').length],
          Stock: [finalRows(run, 'stock')[0]?.quantity, 10 - finalRows(run, 'orders').length],
          Status: [rows('orders')[0]?.status, rows('payment')[0]?.state],
          Shipments: [rows('shipment').length],
        }[kind];
        if (!stored) continue;
        seen.add(kind);
        assert.deepEqual(
          [after.en, expected.en].slice(0, stored.length),
          stored.map(String),
          `${run.name}: ${label.en}`,
        );
      }
    }
    assert.equal(seen.size, 4);
  });

  it('say that a rolled-back message was delivered by luck', () => {
    const { run, verdict } = named('rocketmq/naive/slow-transaction');
    const { consequence, explanation, decisive, evidence } = verdict.summary ?? assert.fail();
    const indexOf = (name: string) =>
      run.events.find((event) => event.type === 'invoke' && event.operation === name)?.index;
    assert.match(consequence.en, /luck/);
    assert.match(explanation.en, /rolled back.*late commit.*would have lost the message/);
    assert.equal(verdict.name, 'delivered-after-rollback');
    assert.equal(decisive, indexOf('rocketmq.commit'));
    assert.ok(evidence.includes(indexOf('rocketmq.rollback') ?? -1));
  });

  it('call a pass lucky only if the same code fails another scene', () => {
    const clientOf = (name: string): string => name.slice(0, name.lastIndexOf('/'));
    const failing = new Set(
      runs.flatMap(({ name, verdict }) => (verdict.outcome === 'violated' ? clientOf(name) : [])),
    );
    for (const { name, verdict } of runs) if (verdict.summary?.lucky) assert.ok(failing.has(clientOf(name)), name);
  });

  it('credit an operator only if the message waited for one', () => {
    assert.match(named('rocketmq/reference/given-up').verdict.summary?.explanation.en, /operator/);
    assert.doesNotMatch(
      named('rocketmq/right/waits-for-the-transaction/slow-transaction').verdict.summary?.explanation.en,
      /operator/,
    );
  });

  it('do not report a missing retry while the first attempt is in flight', () => {
    const { cause, summary } = named('best-effort-notification/wrong/retries-in-memory/receiver-down').verdict;
    assert.match(cause?.en ?? '', /still in flight/);
    assert.deepEqual(summary?.missing, []);
  });
});
