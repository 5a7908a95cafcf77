import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { HistoryEvent } from '../../../../../src/common/protocol/history.ts';
import { trackTotals } from '../../../../../src/engine/checkers/transactions/money-conservation.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

type Checker = typeof import('../../../../../src/engine/checkers/transactions/money-conservation.ts');

const file = import.meta.resolve('../../../../../src/engine/checkers/transactions/money-conservation.ts');
const runs = { numRuns: 2_000, seed: 42 };
const held = ({ value }: { value: string | null }) => (value === 'no money' ? undefined : Number(value));

const write = fc.record({
  service: fc.constantFrom('north', 'south'),
  row: fc.constantFrom('accounts/a', 'accounts/b'),
  value: fc.constantFrom(0, 1, 2, 3, null),
});
/** The initial rows and the writes of each transaction, in order. Two servers may use the same transaction number. */
const plan = fc.record({
  start: fc.array(write, { maxLength: 4 }),
  transactions: fc.array(
    fc.record({
      number: fc.constantFrom('7', '8', undefined),
      writes: fc.array(write, { minLength: 1, maxLength: 3 }),
    }),
    {
      maxLength: 5,
    },
  ),
  throughout: fc.boolean(),
});
type Plan = typeof plan extends fc.Arbitrary<infer P> ? P : never;

function scriptOf({ start, transactions }: Plan): ServicesScript {
  const script = new ServicesScript();
  for (const { service, row, value } of start)
    script.state(1, service, row, value === null ? null : `${value}`, { cause: 'seen' });
  script.state(1.5, 'north', 'notes/1', 'no money', { cause: 'seen' });
  script.operation([2], 'A', 'transfer', {});
  for (const [i, { number, writes }] of transactions.entries()) {
    const transaction = number === undefined ? {} : { transaction: number };
    for (const { row, value } of writes)
      script.state(10 + i, writes[0]?.service ?? '', row, value === null ? null : `${value}`, transaction);
  }
  return script;
}

interface Totals {
  readonly start: number | undefined;
  readonly totals: readonly number[];
}

/** Computes the total after each transaction by summing the latest value of every row. */
function totalsOf(events: readonly HistoryEvent[]): Totals {
  const begun = events.findIndex(({ type }) => type === 'invoke');
  const states = events.map((event) => (event.type === 'state' ? event : undefined));
  const isSameRow = (a: number, b: number): boolean =>
    states[a] !== undefined && states[a]?.service === states[b]?.service && states[a]?.key === states[b]?.key;
  const totalAt = (moment: number): number =>
    states.slice(0, moment + 1).reduce((sum, state, i) => {
      const isLast = !states.slice(i + 1, moment + 1).some((_, j) => isSameRow(i, i + 1 + j));
      return sum + (state && isLast && state.value !== null ? (held(state) ?? 0) : 0);
    }, 0);
  const changed = states.flatMap((state, i) => {
    if (!state || i < begun) return [];
    const before = states.slice(0, i).findLast((_, j) => isSameRow(i, j));
    return (before?.value ?? null) === state.value ? [] : i;
  });
  const ends = changed.filter((i, n) => {
    const [state, next] = [states[i], states[changed[n + 1] ?? -1]];
    return (
      state?.transaction === undefined || state.service !== next?.service || state.transaction !== next.transaction
    );
  });
  const isMoney = states.some((state) => state && state.value !== null && held(state) !== undefined);
  return { start: isMoney ? totalAt(begun) : undefined, totals: ends.map(totalAt) };
}

/** Returns the index in `totals` where the discrepancy first appears. Returns -1 if money is conserved. */
function wrongIn({ start, totals }: Totals, throughout: boolean): number {
  if (throughout) return totals.findIndex((total) => total !== start);
  if (totals.length === 0 || totals.at(-1) === start) return -1;
  let point = totals.length - 1;
  for (let i = point; i >= 0 && totals[i] !== start; i--) if (totals[i] === totals.at(-1)) point = i;
  return point;
}

function agrees({ trackTotals: check }: Pick<Checker, 'trackTotals'>, one: Plan): boolean {
  const { events } = scriptOf(one);
  const { throughout } = one;
  const truth = totalsOf(events);
  const found = check(events, { held, throughout });
  const wrong = found.wrong ? found.points.indexOf(found.wrong) : -1;
  const totals = found.points.map(({ total }) => total);
  return found.start === truth.start && totals.join() === truth.totals.join() && wrong === wrongIn(truth, throughout);
}

describe('trackTotals', () => {
  it(`matches the oracle on ${runs.numRuns} random histories`, () => {
    let wrong = 0;
    fc.assert(
      fc.property(plan, (one) => {
        if (wrongIn(totalsOf(scriptOf(one).events), one.throughout) !== -1) wrong++;
        return agrees({ trackTotals }, one);
      }),
      runs,
    );
    assert.ok(wrong > runs.numRuns / 10 && wrong < (runs.numRuns * 9) / 10, `${wrong} were violations`);
  });

  const bugs: [string, string, string][] = [
    ['keeps the balance of a deleted row', '(state.value === null && before === undefined)', 'state.value === null'],
    ['mixes up services in a transaction', 'last?.service === service', 'last'],
    ['checks the total in the middle of a transaction', 'groups.at(-1)?.push(change)', 'groups.push([change])'],
    ['treats changes without a transaction number as one transaction', 'transaction !== undefined && ', ''],
    ['blames the last change', '.find(({ total }) => total === points', '.findLast(({ total }) => total === points'],
    ['blames money that was in transit', '.find(({ total }) => total === points.at(-1)?.total)', '[0]'],
    ['blames a discrepancy that was later corrected', 'points.slice(lastRight + 1)', 'points'],
    ['checks only the final total', 'wrong = money.throughout', 'wrong = false'],
  ];
  for (const [name, original, bug] of bugs) {
    it(`detects a mutant that ${name}`, async () => {
      const mutant = await loadMutant<Checker>(file, original, bug);
      assertDetected(
        fc.check(
          fc.property(plan, (one) => agrees(mutant, one)),
          runs,
        ),
      );
    });
  }
});
