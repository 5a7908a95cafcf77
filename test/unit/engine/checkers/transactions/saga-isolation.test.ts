import assert from 'node:assert/strict';
import { formatMoney } from '../../../../../src/common/text/money.ts';
import type { IsolationOptions } from '../../../../../src/engine/checkers/transactions/saga-isolation.ts';
import { checkIsolation } from '../../../../../src/engine/checkers/transactions/saga-isolation.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

const isolation: IsolationOptions = {
  value: ({ key, value }) => (key.startsWith('accounts/') ? JSON.parse(value ?? '{}').balance : undefined),
  step: ({ key, value }) => (key.startsWith('steps/') ? JSON.parse(value ?? '{}') : undefined),
  read: ({ invoke, completion }) =>
    invoke.operation === 'read'
      ? { service: 'accounts', key: 'accounts/alice', value: completion?.value as number }
      : undefined,
  format: formatMoney,
};

class Account extends ServicesScript {
  #transactions = 700;
  constructor() {
    super();
    this.state(1, 'accounts', 'accounts/alice', { balance: 10_000 }, { cause: 'seen' });
  }

  /** Sets the balance in a transaction. If `step` is given, the transaction is a saga step or compensation. */
  write(at: number, balance: number, step?: { saga: string; compensation: boolean; change?: number }): number {
    const transaction = `${this.#transactions++}`;
    const op = this.operation([at - 5, at + 5], 'accounts', step?.compensation ? 'refund' : 'take', {});
    this.command([at - 2, at], op, { process: 'accounts', service: 'accounts', line: at }, [
      'UPDATE accounts SET balance = $2 WHERE id = $1',
      'alice',
      balance,
    ]);
    this.state(at, 'accounts', 'accounts/alice', { balance }, { by: 'accounts', transaction });
    if (step)
      this.state(at, 'accounts', `steps/${transaction}`, step, { cause: 'insert', by: 'accounts', transaction });
    return op;
  }

  read(at: number, balance: number): number {
    return this.operation([at, at + 2], 'audit', 'read', {}, { reply: balance });
  }
}

const take = { saga: 's-1', compensation: false, change: -3_000 };
const refund = { saga: 's-1', compensation: true, change: 3_000 };
const check = (account: Account) => checkIsolation(account.events, isolation);

describe('checkIsolation', () => {
  it('reports a dirty read of a change that is later compensated', () => {
    const account = new Account();
    const taken = account.write(1000, 7_000, take);
    const read = account.read(1400, 7_000);
    account.write(2000, 10_000, refund);
    const result = check(account);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'dirty-read');
    assert.deepEqual([result.operations, result.line?.line], [[taken, read], 1000]);
    assert.deepEqual(result.interval, { from: 1000e6, to: 2000e6 });
  });

  it('reports a dirty read even after other writes have built on the change', () => {
    const account = new Account();
    account.write(1000, 7_000, take);
    account.write(1200, 12_000);
    account.read(1500, 12_000);
    account.write(2000, 15_000, refund);
    assert.equal(verdictName(check(account)), 'dirty-read');
  });

  it('passes when the saga completes or the intermediate value is never read', () => {
    const completed = new Account();
    completed.write(1000, 7_000, take);
    completed.read(1400, 7_000);
    const unseen = new Account();
    unseen.read(500, 10_000);
    unseen.write(1000, 7_000, take);
    unseen.write(2000, 10_000, refund);
    unseen.read(2500, 10_000);
    for (const account of [completed, unseen]) assert.equal(check(account).outcome, 'holds');
    assert.equal(verdictName(check(completed)), 'isolated');
  });

  it('does not report a read that an earlier version with the same value explains', () => {
    const account = new Account();
    account.write(900, 7_000);
    account.write(950, 10_000);
    account.write(1000, 7_000, take);
    // The observer can report a change late, so this read could have returned either version with a balance of 7,000.
    account.read(940, 7_000);
    account.write(2000, 10_000, refund);
    assert.equal(check(account).outcome, 'holds');
    account.read(960, 7_000);
    assert.equal(check(account).outcome, 'violated');
  });

  it('reports a lost update when a compensation overwrites a value it has not read', () => {
    const account = new Account();
    account.write(1000, 7_000, take);
    const other = account.write(1500, 12_000);
    const compensation = account.write(2000, 10_000, refund);
    const result = check(account);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'lost-update');
    assert.deepEqual([result.operations, result.line?.line], [[other, compensation], 2000]);
    assert.deepEqual(result.interval, { from: 1500e6, to: 2000e6 });
  });

  it('reports a lost update when a step overwrites a value it has not read', () => {
    const account = new Account();
    account.write(1000, 12_000);
    account.write(1500, 7_000, take);
    assert.equal(verdictName(check(account)), 'lost-update');
    const fine = new Account();
    fine.write(1000, 12_000);
    fine.write(1500, 9_000, take);
    assert.equal(check(fine).outcome, 'holds');
  });

  it('is inconclusive when no saga wrote anything', () => {
    const account = new Account();
    account.write(1000, 12_000);
    assert.equal(check(account).outcome, 'unknown');
  });
});
