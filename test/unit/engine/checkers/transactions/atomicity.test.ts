import assert from 'node:assert/strict';
import type { Transactions } from '../../../../../src/engine/checkers/transactions/atomicity.ts';
import { checkAtomicity } from '../../../../../src/engine/checkers/transactions/atomicity.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

/** Each service stores one row per transaction that it participated in. */
const transfers: Transactions = {
  branches: ['orders', 'inventory', 'accounts'],
  branch({ service, key, value }) {
    const [table, transaction = ''] = key.split('/');
    if (table !== 'parts') return undefined;
    return { transaction, branch: service, done: JSON.parse(value ?? '{}').state === 'done' };
  },
  asked: ({ operation, value }) => (operation === 'transfer' ? (value as { id: string }).id : undefined),
  outcomeOf: (reply) => (reply as { outcome?: 'done' | 'refused' } | null)?.outcome,
};

const check = (script: ServicesScript) => checkAtomicity(script.events, transfers);

/**
 * The coordinator prepares every branch, commits the branches listed in `commits`, and returns `reply`. If `reply` is
 * omitted, the coordinator crashes instead of returning.
 */
function transfer(commits: readonly string[], reply?: unknown): ServicesScript {
  const script = new ServicesScript();
  script.state(1, 'accounts', 'accounts/alice', { balance: 10_000 }, { cause: 'seen' });
  const op = script.operation(
    [100, reply === undefined ? undefined : 300],
    'coordinator',
    'transfer',
    { id: 't-1' },
    { reply },
  );
  const send = (at: number, service: string, statement: string): number =>
    script.command([at, at + 2], op, { process: 'coordinator', service, line: at }, [statement]);
  for (const [i, service] of transfers.branches.entries()) {
    send(110 + 10 * i, service, `PREPARE TRANSACTION 't-1'`);
    script.state(112 + 10 * i, service, 'prepared/t-1', '{"gid":"t-1"}', { cause: 'prepared' });
  }
  for (const [i, service] of commits.entries()) {
    send(200 + 10 * i, service, `COMMIT PREPARED 't-1'`);
    script.state(202 + 10 * i, service, 'parts/t-1', { state: 'done' }, { cause: 'insert', by: 'coordinator' });
    script.state(202 + 10 * i, service, 'prepared/t-1', null, { cause: 'committed' });
  }
  if (reply === undefined) script.exit(260, 'coordinator');
  script.log(1000);
  return script;
}

describe('checkAtomicity', () => {
  it('passes when all branches took effect', () => {
    const result = check(transfer(transfers.branches, { outcome: 'done' }));
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'all-or-nothing');
  });

  it('passes when a rejected transaction had no effect', () => {
    const result = check(transfer([], { outcome: 'refused' }));
    assert.deepEqual([result.outcome, verdictName(result)], ['holds', 'all-or-nothing']);
  });

  it('fails when the coordinator crashes between two commits', () => {
    const result = check(transfer(['orders']));
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'half-done');
    assert.deepEqual([result.operations, result.guilty], [[0], 4]);
    assert.deepEqual(result.line, { file: 'saga/mine.ts', line: 200 });
    assert.deepEqual(result.interval, { from: 202e6, to: 1000e6 });
  });

  it('cites the recovery rather than a later request', () => {
    const script = transfer(['orders']);
    const recovery = script.operation([400, 450], 'coordinator', 'recover', {});
    script.operation([500, 550], 'coordinator', 'status', {});
    assert.deepEqual(check(script).operations, [0, recovery]);
  });

  it('fails when recovery does not complete a partial commit', () => {
    const script = transfer(['orders']);
    const idle = script.operation([400, 450], 'coordinator', 'recover', {});
    const result = check(script);
    assert.equal(verdictName(result), 'half-done');
    assert.deepEqual([result.operations, result.guilty, result.line], [[0, idle], idle, undefined]);
    const active = script.operation([500, 550], 'coordinator', 'recover', {});
    script.command([510, 520], active, { process: 'coordinator', service: 'log', line: 77 }, [
      'SELECT * FROM decisions',
    ]);
    assert.deepEqual([check(script).operations, check(script).line?.line], [[0, active], 77]);
  });

  it('fails a partial commit regardless of the reported outcome', () => {
    const done = check(transfer(['orders', 'inventory'], { outcome: 'done' }));
    assert.equal(verdictName(done), 'half-done');
    const refused = check(transfer(['orders', 'inventory'], { outcome: 'refused' }));
    assert.equal(verdictName(refused), 'half-done');
  });

  it('fails when the reported outcome contradicts the databases', () => {
    const claimed = check(transfer([], { outcome: 'done' }));
    assert.equal(verdictName(claimed), 'false-success');
    const denied = check(transfer(transfers.branches, { outcome: 'refused' }));
    assert.equal(verdictName(denied), 'false-refusal');
    assert.deepEqual([claimed.outcome, denied.outcome, claimed.operations], ['violated', 'violated', [0]]);
  });

  it('allows either outcome when no response was received', () => {
    const done = check(transfer(transfers.branches));
    assert.equal(done.outcome, 'holds');
    assert.equal(verdictName(done), 'all-or-nothing');
    assert.equal(verdictName(check(transfer([]))), 'all-or-nothing');
  });

  it('treats a branch as in effect only if its final state is done', () => {
    const script = transfer(['orders'], { outcome: 'refused' });
    script.state(400, 'orders', 'parts/t-1', { state: 'compensating' });
    assert.equal(check(script).outcome, 'holds');
    script.state(500, 'orders', 'parts/t-1', { state: 'done' });
    assert.equal(check(script).outcome, 'violated');
  });

  it('supports a row that describes several transactions', () => {
    const script = new ServicesScript();
    const orders = { 't-1': 1, 't-2': 2 };
    for (const id of Object.keys(orders)) script.operation([100, 200], 'orders', 'transfer', { id });
    for (const id of Object.keys(orders)) script.state(150, 'orders', `parts/${id}`, { state: 'done' });
    script.state(300, 'inventory', 'stock/book', { quantity: 8 });
    const result = checkAtomicity(script.events, {
      ...transfers,
      branches: ['orders', 'inventory'],
      branch(state) {
        if (!state.key.startsWith('stock/')) return transfers.branch(state);
        const taken = 10 - JSON.parse(state.value ?? '{}').quantity;
        return Object.entries(orders).map(([transaction, quantity]) => {
          return { transaction, branch: 'inventory', done: (taken & quantity) > 0 };
        });
      },
    });
    assert.equal(verdictName(result), 'half-done');
  });

  it('summarizes the outcomes of several transactions', () => {
    const script = transfer(transfers.branches, { outcome: 'done' });
    script.operation([600, undefined], 'coordinator', 'transfer', { id: 't-2' });
    const result = check(script);
    assert.equal(verdictName(result), 'all-or-nothing');
  });

  it('is inconclusive when there were no transactions', () => {
    assert.equal(check(new ServicesScript()).outcome, 'unknown');
  });
});
