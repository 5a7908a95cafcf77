import assert from 'node:assert/strict';
import type { Transactions } from '../../../../src/checkers/transactions/atomicity.ts';
import { checkAtomicity } from '../../../../src/checkers/transactions/atomicity.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

/** Each service keeps a row of what it took part in. */
const transfers: Transactions = {
  branches: ['orders', 'inventory', 'accounts'],
  branch({ service, key, value }) {
    const [table, transaction = ''] = key.split('/');
    if (table !== 'parts') return undefined;
    return { transaction, branch: service, done: JSON.parse(value ?? '{}').state === 'done' };
  },
  asked: ({ operation, value }) => (operation === 'transfer' ? (value as { id: string }).id : undefined),
  said: (reply) => (reply as { outcome?: 'done' | 'refused' } | null)?.outcome,
};

const judge = (script: ServicesScript) => checkAtomicity(script.events, transfers);

/** The coordinator prepares everywhere, then commits in the services named; it dies unless it replies. */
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

describe('a transaction of several services', () => {
  it('is whole when all of its branches took effect', () => {
    const judgement = judge(transfer(transfers.branches, { outcome: 'done' }));
    assert.equal(judgement.outcome, 'holds');
    assert.equal(verdictName(judgement), 'all-or-nothing');
  });

  it('is whole when it was refused and took effect nowhere', () => {
    const judgement = judge(transfer([], { outcome: 'refused' }));
    assert.deepEqual([judgement.outcome, verdictName(judgement)], ['holds', 'all-or-nothing']);
  });

  it('is half done when its coordinator dies between two commits', () => {
    const judgement = judge(transfer(['orders']));
    assert.equal(judgement.outcome, 'violated');
    assert.equal(verdictName(judgement), 'half-done');
    assert.deepEqual([judgement.operations, judgement.guilty], [[0], 4]);
    assert.deepEqual(judgement.line, { file: 'saga/mine.ts', line: 200 });
    assert.deepEqual(judgement.interval, { from: 100e6, to: 1000e6 });
  });

  it('is half done still when a recovery has not finished it', () => {
    const script = transfer(['orders']);
    const idle = script.operation([400, 450], 'coordinator', 'recover', {});
    const judgement = judge(script);
    assert.equal(verdictName(judgement), 'half-done');
    assert.deepEqual([judgement.operations, judgement.line?.line], [[0, idle], 200]);
    const active = script.operation([500, 550], 'coordinator', 'recover', {});
    script.command([510, 520], active, { process: 'coordinator', service: 'log', line: 77 }, [
      'SELECT * FROM decisions',
    ]);
    assert.deepEqual([judge(script).operations, judge(script).line?.line], [[0, active], 77]);
  });

  it('is half done whatever its coordinator says of it', () => {
    const done = judge(transfer(['orders', 'inventory'], { outcome: 'done' }));
    assert.equal(verdictName(done), 'half-done');
    const refused = judge(transfer(['orders', 'inventory'], { outcome: 'refused' }));
    assert.equal(verdictName(refused), 'half-done');
  });

  it('is neither done nor undone for a coordinator that says the contrary', () => {
    const claimed = judge(transfer([], { outcome: 'done' }));
    assert.equal(verdictName(claimed), 'false-success');
    const denied = judge(transfer(transfers.branches, { outcome: 'refused' }));
    assert.equal(verdictName(denied), 'false-refusal');
    assert.deepEqual([claimed.outcome, denied.outcome, claimed.operations], ['violated', 'violated', [0]]);
  });

  it('may be either when no reply came', () => {
    const done = judge(transfer(transfers.branches));
    assert.equal(done.outcome, 'holds');
    assert.equal(verdictName(done), 'all-or-nothing');
    assert.equal(verdictName(judge(transfer([]))), 'all-or-nothing');
  });

  it('is undone by a compensation, and not by one that is only begun', () => {
    const script = transfer(['orders'], { outcome: 'refused' });
    script.state(400, 'orders', 'parts/t-1', { state: 'compensating' });
    assert.equal(judge(script).outcome, 'holds');
    script.state(500, 'orders', 'parts/t-1', { state: 'done' });
    assert.equal(judge(script).outcome, 'violated');
  });

  it('may be told of by a row that tells of others, too', () => {
    const script = new ServicesScript();
    const orders = { 't-1': 1, 't-2': 2 };
    for (const id of Object.keys(orders)) script.operation([100, 200], 'orders', 'transfer', { id });
    for (const id of Object.keys(orders)) script.state(150, 'orders', `parts/${id}`, { state: 'done' });
    script.state(300, 'inventory', 'stock/book', { quantity: 8 });
    const judgement = checkAtomicity(script.events, {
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
    assert.equal(verdictName(judgement), 'half-done');
  });

  it('is counted beside others', () => {
    const script = transfer(transfers.branches, { outcome: 'done' });
    script.operation([600, undefined], 'coordinator', 'transfer', { id: 't-2' });
    const judgement = judge(script);
    assert.equal(verdictName(judgement), 'all-or-nothing');
  });

  it('is none where nobody asked for one', () => {
    assert.equal(judge(new ServicesScript()).outcome, 'unknown');
  });
});
