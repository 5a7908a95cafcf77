import assert from 'node:assert/strict';
import { formatMoney } from '../../../../../src/common/text/money.ts';
import type { Money } from '../../../../../src/engine/checkers/transactions/money-conservation.ts';
import { checkMoneyConserved } from '../../../../../src/engine/checkers/transactions/money-conservation.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

const money: Money = {
  held: ({ key, value }) => (key.startsWith('accounts/') ? JSON.parse(value ?? '{}').balance : undefined),
};

/**
 * Alice starts with 100.00 at one bank, and Bob starts with 50.00 at another. Each entry in `balances` is then written
 * in a separate transaction.
 */
function script(...balances: readonly [service: string, id: string, balance: number][]): ServicesScript {
  const written = new ServicesScript();
  written.state(1, 'north', 'accounts/alice', { balance: 10_000 }, { cause: 'seen' });
  written.state(1, 'south', 'accounts/bob', { balance: 5_000 }, { cause: 'seen' });
  const op = written.operation([100, 900], 'bank', 'transfer', { id: 't-1' });
  for (const [i, [service, id, balance]] of balances.entries()) {
    const at = 200 + 100 * i;
    const target = { process: 'bank', service, line: 10 + i };
    written.command([at, at + 2], op, target, ['UPDATE accounts SET balance = $2 WHERE id = $1', id, balance], {
      reply: { rowCount: 1 },
    });
    written.state(
      at + 50,
      service,
      `accounts/${id}`,
      { balance },
      { by: 'bank', since: at + 1, transaction: `${700 + i}` },
    );
  }
  written.state(950, 'south', 'stock/pen', { balance: 7 }, { cause: 'insert' });
  written.log(1000);
  return written;
}

describe('the money conservation checker', () => {
  it('passes when the final total is unchanged, even though money was in transit', () => {
    const result = checkMoneyConserved(script(['north', 'alice', 7_000], ['south', 'bob', 8_000]).events, money);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'money-conserved');
  });

  it('detects the loss of a single cent and names the responsible change', () => {
    const { events } = script(['north', 'alice', 7_000], ['south', 'bob', 7_999]);
    const result = checkMoneyConserved(events, money);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'money-lost');
    assert.deepEqual([result.operations, result.line?.line], [[0], 11]);
    assert.deepEqual(result.interval, { from: 350e6, to: 1000e6 });
    const never = checkMoneyConserved(
      script(['north', 'alice', 7_000], ['north', 'alice', 5_000], ['south', 'bob', 7_000]).events,
      money,
    );
    assert.equal(verdictName(never), 'money-lost');
  });

  it('blames a duplicate credit for creating money', () => {
    const { events } = script(['north', 'alice', 7_000], ['south', 'bob', 8_000], ['south', 'bob', 11_000]);
    const result = checkMoneyConserved(events, money);
    assert.equal(verdictName(result), 'money-from-nowhere');
    assert.equal(result.line?.line, 12);
  });

  it('checks the total after every transaction when the lab requires it', () => {
    const written = script(['north', 'alice', 7_000], ['south', 'bob', 8_000]);
    const result = checkMoneyConserved(written.events, { ...money, throughout: true });
    assert.equal(verdictName(result), 'money-lost');
    // The debit and the credit are in the same transaction on one server.
    const together = script();
    together.state(500, 'north', 'accounts/alice', { balance: 7_000 }, { transaction: '7' });
    together.state(500, 'north', 'accounts/carol', { balance: 3_000 }, { transaction: '7', cause: 'insert' });
    assert.equal(checkMoneyConserved(together.events, { ...money, throughout: true }).outcome, 'holds');
    const apart = script();
    apart.state(500, 'north', 'accounts/alice', { balance: 7_000 }, { transaction: '7' });
    apart.state(500, 'north', 'accounts/carol', { balance: 3_000 }, { transaction: '8', cause: 'insert' });
    assert.equal(checkMoneyConserved(apart.events, { ...money, throughout: true }).outcome, 'violated');
  });

  it('counts the balance of a deleted row as lost', () => {
    const written = script();
    written.state(500, 'south', 'accounts/bob', null, { cause: 'delete' });
    const result = checkMoneyConserved(written.events, money);
    assert.equal(verdictName(result), 'money-lost');
  });

  it('is inconclusive when no row holds money', () => {
    assert.equal(checkMoneyConserved(script().events, { held: () => undefined }).outcome, 'unknown');
  });

  it('formats amounts with two decimals and thousands separators', () => {
    assert.deepEqual([0, 5, -5, 123_456_789, 100_000].map(formatMoney), [
      '0.00',
      '0.05',
      '-0.05',
      '1,234,567.89',
      '1,000.00',
    ]);
  });
});
