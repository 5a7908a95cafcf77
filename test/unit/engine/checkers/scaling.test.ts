/**
 * Tests how checkers scale by counting their event reads. Unlike running time, the count is the same on every machine.
 * Use `bench:checker` to measure running time.
 */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { HistoryEvent, Invoke } from '../../../../src/common/protocol/history.ts';
import { IntervalIndex } from '../../../../src/common/run-model/interval-index.ts';
import { lineOf, operationsOf } from '../../../../src/common/run-model/operations.ts';
import { checkFailFast } from '../../../../src/engine/checkers/locks/quorum/fail-fast.ts';
import { labs } from '../../../../src/labs/index.ts';
import { quickSubset } from '../../../support/full-suite.ts';
import { type CheckerCase, checkerCases, repeated } from '../../../support/histories/repeated-history.ts';

function countReads({ history, scene }: CheckerCase, copies: number): number {
  let reads = 0;
  const counter: ProxyHandler<HistoryEvent> = {
    get(event, field) {
      reads++;
      return event[field as keyof HistoryEvent];
    },
  };
  scene.check(repeated(history.events, copies).map((event) => new Proxy(event, counter)));
  return reads;
}

/** Counts the items that array methods visit in a check. Scans of the run model read no events. */
function countVisits({ history, scene }: CheckerCase, copies: number): number {
  const events = repeated(history.events, copies);
  let visits = 0;
  using restore = new DisposableStack();
  for (const name of ['every', 'filter', 'find', 'findLast', 'flatMap', 'some']) {
    const original = Array.prototype[name];
    restore.defer(() => Object.assign(Array.prototype, { [name]: original }));
    Array.prototype[name] = function (visit) {
      return original.call(this, (...args) => ++visits && visit(...args));
    };
  }
  scene.check(events);
  return visits;
}

describe('checkers on long histories', () => {
  for (const lab of labs) {
    it(`${lab.id}: 10 times the events cause at most 12 times the reads`, () => {
      const cases = quickSubset(checkerCases(lab), ({ history }) => history.header.client === lab.clients.at(-1)?.id);
      assert.ok(cases.length > 0);
      const excessive = cases.flatMap((one) => {
        const ratio = countReads(one, 20) / countReads(one, 2);
        return ratio <= 12 ? [] : [`${one.name}: ${ratio.toFixed(1)}`];
      });
      assert.deepEqual(excessive, []);
    }).timeout(120_000);
  }

  for (const name of [
    'redis-failover/wait/lost-lock',
    'zk-session-pause/reference/cut-off (search)',
    'locks-and-transactions/reference/lost-update',
    'best-effort-notification/endless/lost-reply',
  ]) {
    it(`${name}: does not scan the run for each operation`, () => {
      const one = checkerCases(labs.find(({ id }) => name.startsWith(`${id}/`))).find((each) => each.name === name);
      const ratio = countVisits(one, 200) / countVisits(one, 20);
      assert.ok(ratio <= 10.5, `10 times the events cause ${ratio.toFixed(1)} times the visits.`);
    });
  }

  const acquire: Invoke = { type: 'invoke', index: 0, time: 0, process: 'A', operation: 'acquire', op: 0, key: 'k' };

  it('handles more operations than the argument limit of a function call', () => {
    const events = Array.from({ length: 200_000 }, (_, op) => ({ ...acquire, op }));
    assert.equal(checkFailFast(events, 'k', 1).name, 'nobody-refused');
  });

  it('terminates when an operation is its own parent', () => {
    assert.equal(lineOf(operationsOf([{ ...acquire, parent: 0 }]), 0), undefined);
  });
});

describe('IntervalIndex', () => {
  it('agrees with a scan, for any order of items', () => {
    const time = fc.oneof(fc.nat(20), fc.nat(20), fc.constant(Number.POSITIVE_INFINITY));
    const item = fc.record({ start: time, end: time, wanted: fc.boolean() });
    const bound = fc.option(time, { nil: undefined });
    fc.assert(
      fc.property(fc.array(item, { maxLength: 40, size: 'max' }), bound, bound, (items, from, to) => {
        const index = new IntervalIndex(
          items,
          ({ start }) => start,
          ({ end }) => end,
        );
        const isWanted = ({ wanted }: { wanted: boolean }): boolean => wanted;
        const expected = items
          .filter(({ start, end }) => start <= (to ?? start) && end >= (from ?? end))
          .filter(isWanted);
        assert.deepEqual(index.filter({ from, to }, isWanted), expected);
        assert.equal(index.find({ from, to }, isWanted), expected[0]);
        assert.equal(index.findLast({ from, to }, isWanted), expected.at(-1));
      }),
      { numRuns: 500, seed: 1 },
    );
  });
});
