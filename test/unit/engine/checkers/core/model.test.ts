import assert from 'node:assert/strict';
import fc from 'fast-check';
import { describeMismatch, findMismatch } from '../../../../../src/engine/checkers/core/model/check-model.ts';
import { linearize } from '../../../../../src/engine/checkers/core/model/linearize.ts';
import { matches } from '../../../../../src/engine/checkers/core/model/model.ts';
import { bankModel } from '../../../../../src/labs/isolation/model.ts';

let op = 0;
const call = (request, from, to, value) => ({
  operation: { op: op++, process: 'A', name: request.name, outcome: 'ok' },
  request,
  from,
  to,
  response: value && { value },
});
const withdrawal = (from, to, status, amount = 30) =>
  call({ name: 'withdraw', account: 1, amount }, from, to, status && { status });
const report = (from, to, first) => call({ name: 'report' }, from, to, { balances: [first, 100], total: first + 100 });
const bank = (balance, calls) => ({
  initial: { balances: { 1: 100, 2: 100 } },
  calls,
  final: { balances: { 1: balance, 2: 100 } },
});

describe('the order of the calls in a model', () => {
  const explains = (balance, ...calls) => {
    const order = linearize(bankModel, bank(balance, calls));
    return order === 'too-many' ? undefined : order !== 'none';
  };

  it('reorders only requests that overlap', () => {
    assert.equal(explains(70, withdrawal(0, 3, 'paid'), report(2, 4, 100)), true);
    assert.equal(explains(70, withdrawal(0, 1, 'paid'), report(2, 4, 100)), false);
  });

  it('applies a failed request at most once', () => {
    assert.deepEqual(
      [100, 70, 40].map((balance) => explains(balance, withdrawal(0, 1))),
      [true, true, false],
    );
  });

  it('applies a failed request that is known to have taken effect', () => {
    assert.deepEqual(
      [100, 70].map((balance) => explains(balance, { ...withdrawal(0, 1), tookEffect: true })),
      [false, true],
    );
  });

  it('is decided for many equal requests that are in doubt', () => {
    const inDoubt = Array.from({ length: 30 }, (_, i) => withdrawal(i, Infinity, undefined, 2));
    assert.deepEqual([explains(50, ...inDoubt), explains(51, ...inDoubt)], [true, false]);
  });

  it('is left undecided for a history that is far longer than any run', () => {
    assert.equal(explains(100, ...Array.from({ length: 5000 }, (_, i) => report(i, i, 100))), undefined);
  });

  it('applies a failed request late only if it is in doubt', () => {
    assert.deepEqual(
      [Infinity, 1].map((to) => explains(70, withdrawal(0, to), report(2, 3, 100))),
      [true, false],
    );
  });

  it('allows a refusal only if the total is too low', () => {
    assert.deepEqual(
      [201, 200].map((amount) => explains(100, withdrawal(0, 1, 'refused', amount))),
      [true, false],
    );
  });

  it('agrees with trying every order of every subset', () => {
    const exists = (left, done, state, final) =>
      (!left.some(({ response }) => response) && matches(final, state)) ||
      left.some((next) => {
        const [outcome] = bankModel.outcomes(state, next.request);
        if (done.some(({ from }) => next.to < from)) return false;
        if (next.response && !matches(outcome.result, next.response.value)) return false;
        const rest = left.filter((other) => other !== next);
        return exists(rest, [...done, next], outcome.state, final);
      });
    const balance = fc.constantFrom(100, 40, -20, -80);
    const length = fc.constantFrom(0, 2, 5, Infinity);
    const status = fc.constantFrom('paid', 'refused', undefined);
    const calls = fc.oneof(
      fc.tuple(fc.nat(6), length, status).map(([from, ms, one]) => withdrawal(from, from + ms, one, 60)),
      fc.tuple(fc.nat(6), fc.nat(3), balance).map(([from, ms, first]) => report(from, from + ms, first)),
    );
    const answers = new Set();
    const agrees = fc.property(balance, fc.array(calls, { maxLength: 5 }), (last, all) => {
      const { initial, final } = bank(last, all);
      const expected = exists(all, [], initial, final);
      answers.add(expected);
      return explains(last, ...all) === expected;
    });
    fc.assert(agrees, { seed: 1, numRuns: 2000 });
    assert.equal(answers.size, 2);
  });
});

describe('a mismatch with a model', () => {
  const explain = (balance, ...calls) => describeMismatch(findMismatch(bankModel, bank(balance, calls))).en;

  it('cites the earliest wrong response and what was allowed instead', () => {
    assert.equal(
      explain(70, withdrawal(0, 1, 'paid'), withdrawal(2, 3, 'refused', 170), report(4, 5, 0)),
      `A's withdrawal of 170 from account 1 returned {"status":"refused"}, but at that point the task allows only {"status":"paid"}.`,
    );
  });

  it('allows either result of a concurrent request', () => {
    assert.match(explain(70, withdrawal(0, 9, 'paid'), report(2, 3, 0)), /only .*"total":200} or .*"total":170}\.$/);
  });

  it('reduces a long response to the field that is wrong', () => {
    const padded = (balances) => call({ name: 'report' }, 0, 1, { balances, total: 200, note: 'x'.repeat(200) });
    assert.match(explain(100, padded([90, 110])), /returned \[90,110] in result\.balances, .* only \[100,100]\.$/);
    assert.match(explain(100, padded(Array(99).fill(100))), /returned 100 in result\.balances\[2], .* only nothing\.$/);
  });

  it('describes the final state', () => {
    assert.equal(
      explain(40, withdrawal(0, 1, 'paid')),
      'The run ended with balances of 40 and 100, but the responses imply balances of 70 and 100.',
    );
  });
});
