import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Turn } from '../../../../src/checkers/locks/fencing/lock-turns.ts';
import { acceptedWrites, findStale } from '../../../../src/checkers/locks/fencing/store-writes.ts';
import type { HistoryEvent, Unrecorded } from '../../../../src/protocol/history.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';

type Checker = typeof import('../../../../src/checkers/locks/fencing/store-writes.ts');

const file = import.meta.resolve('../../../../src/checkers/locks/fencing/store-writes.ts');
const runs = { numRuns: 2_500, seed: 42 };
const key = 'order-42';
const store = { row: 'row', read: (value: string) => ({ value, fence: undefined }) };

/** What a store did: which write's value it took, told again what it had, or was only looked at. */
type Change = { readonly write: number; readonly cause: 'update' | 'seen' };

interface Plan {
  /** For each turn, in the order of the lock, its process, and how many writes are asked of it at once and when all have had theirs. */
  readonly turns: readonly { readonly process: string; readonly writes: number; readonly late: number }[];
  readonly changes: readonly Change[];
}

const plan: fc.Arbitrary<Plan> = fc.record({
  turns: fc.array(fc.record({ process: fc.constantFrom('A', 'B', 'C'), writes: fc.nat(1), late: fc.nat(1) }), {
    minLength: 2,
    maxLength: 4,
  }),
  changes: fc.array(fc.record({ write: fc.nat(4), cause: fc.constantFrom('update', 'update', 'update', 'seen') }), {
    minLength: 2,
    maxLength: 5,
  }),
});

interface Written {
  readonly events: readonly HistoryEvent[];
  readonly turns: readonly Turn[];
  /** For each write, the place of its turn in the lock's order. */
  readonly ranks: readonly number[];
}

/** All asking comes first; then the store takes what it takes, in its own order. */
function written({ turns, changes }: Plan): Written {
  const events: Unrecorded[] = [];
  const ranks: number[] = [];
  let op = 0;
  const did = (process: string, operation: string, value?: string): number => {
    const fields = { process, operation, key, op: op++, time: events.length };
    events.push({ type: 'invoke', ...fields, value });
    events.push({ type: 'ok', ...fields, time: events.length });
    return fields.op;
  };
  const write = (process: string, times: number, rank: number): void => {
    for (let i = 0; i < times; i++) did(process, 'write', `w${ranks.push(rank) - 1}`);
  };
  const given = turns.map(({ process, writes }, rank): Turn => {
    const won = did(process, 'acquire');
    write(process, writes, rank);
    return { op: won, process, from: events.length, to: Number.POSITIVE_INFINITY };
  });
  // It has had later turns since then: it writes in the name of the last.
  for (const { process, late } of turns)
    write(
      process,
      late,
      turns.findLastIndex((turn) => turn.process === process),
    );
  for (const { write: value, cause } of changes) {
    const state = { service: 'store', key: 'row', value: `w${value}`, owner: null, left: null, cause };
    events.push({ type: 'state', time: events.length, ...state });
  }
  return { events: events.map((event, index) => ({ ...event, index }) as HistoryEvent), turns: given, ranks };
}

/** The writes that the store took, in its order. */
function tookIn({ changes }: Plan, ranks: readonly number[]): number[] {
  const told = changes.filter(({ cause }) => cause === 'update').map(({ write }) => write);
  return told.filter((write, i) => told[i - 1] !== write && write < ranks.length);
}

/** Straight from the definition: of all that the store took, some earlier one was made in a later turn. */
function isDamaged(took: readonly number[], ranks: readonly number[]): boolean {
  const order = took.map((write) => ranks[write] as number);
  return order.some((late, j) => order.slice(0, j).some((earlier) => earlier > late));
}

function agrees(checker: Pick<Checker, 'findStale' | 'acceptedWrites'>, one: Plan): boolean {
  const { events, turns, ranks } = written(one);
  const took = tookIn(one, ranks);
  const taken = checker.acceptedWrites(events, key, store, turns);
  const numbers = taken.map(({ write }) => Number(String(write.invoke.value).slice(1)));
  if (numbers.join() !== took.join()) return false;
  const stale = checker.findStale(taken, turns);
  if (!stale) return !isDamaged(took, ranks);
  const [newer, late] = [taken.indexOf(stale.newer), taken.indexOf(stale.late)];
  return newer < late && (ranks[took[newer] as number] as number) > (ranks[took[late] as number] as number);
}

describe('the order of writes, against the oracle', () => {
  it(`agrees on ${runs.numRuns} random histories, at least a tenth of them of each kind`, () => {
    let damaged = 0;
    fc.assert(
      fc.property(plan, (one) => {
        const { ranks } = written(one);
        if (isDamaged(tookIn(one, ranks), ranks)) damaged++;
        return agrees({ findStale, acceptedWrites }, one);
      }),
      runs,
    );
    assert.ok(damaged > runs.numRuns / 10 && damaged < (runs.numRuns * 9) / 10, `${damaged} were damaged`);
  });

  const bugs: [string, string, string][] = [
    ['takes a look for a write', " || state.cause === 'seen'", ''],
    ['takes a row that stays for a write again', 'if (write && value !== before)', 'if (write)'],
    ['compares with the last write only when it is of the same process', 'rank < newest', 'rank < newest - 1'],
    ['takes writes of one turn for late', 'rank < newest', 'rank <= newest'],
    ['takes the first turn of a process for all its turns', '.findLast({ to', '.find({ to'],
    ['mixes up processes', 'wonBy(invoke.process)', 'indexByTime(acquired, () => 0)(0)'],
  ];
  for (const [name, original, bug] of bugs) {
    it(`would notice a checker that ${name}`, async () => {
      const mutant = await loadMutant<Checker>(file, original, bug);
      const result = fc.check(
        fc.property(plan, (one) => agrees(mutant, one)),
        runs,
      );
      assertDetected(result);
    });
  }
});
