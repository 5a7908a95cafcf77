import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { HistoryEvent, Unrecorded } from '../../../../../src/common/protocol/history.ts';
import type { Turn } from '../../../../../src/engine/checkers/locks/fencing/lock-turns.ts';
import { acceptedWrites, findStale } from '../../../../../src/engine/checkers/locks/fencing/store-writes.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';

type Checker = typeof import('../../../../../src/engine/checkers/locks/fencing/store-writes.ts');

const file = import.meta.resolve('../../../../../src/engine/checkers/locks/fencing/store-writes.ts');
const runs = { numRuns: 2_500, seed: 42 };
const key = 'order-42';
const store = { row: 'row', read: (value: string) => ({ value, fence: undefined }) };

/**
 * A state event that reports a write's value. The event comes from either an update or a sample. Consecutive updates
 * may report the same value.
 */
type Change = { readonly write: number; readonly cause: 'update' | 'seen' };

interface Plan {
  /**
   * The lock acquisitions, in order. `writes` is the number of writes that the process makes while holding the lock.
   * `late` is the number of writes that it makes after the run's final acquisition.
   */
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
  /** Maps each write to the index of its lock acquisition. */
  readonly ranks: readonly number[];
}

/** Builds a history in which all requests come first, and the store then applies writes in its own order. */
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
  // A process may acquire the lock several times. Its late writes belong to its most recent acquisition.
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

/** Returns the writes that the store accepted, in the order it applied them. */
function acceptedIn({ changes }: Plan, ranks: readonly number[]): number[] {
  const updates = changes.filter(({ cause }) => cause === 'update').map(({ write }) => write);
  return updates.filter((write, i) => updates[i - 1] !== write && write < ranks.length);
}

/**
 * Returns whether any write is stale. By definition, a write is stale if the store accepted it after a write from a
 * later lock acquisition.
 */
function hasStaleWrite(accepted: readonly number[], ranks: readonly number[]): boolean {
  const order = accepted.map((write) => ranks[write] as number);
  return order.some((late, j) => order.slice(0, j).some((earlier) => earlier > late));
}

function agrees(checker: Pick<Checker, 'findStale' | 'acceptedWrites'>, one: Plan): boolean {
  const { events, turns, ranks } = written(one);
  const accepted = acceptedIn(one, ranks);
  const taken = checker.acceptedWrites(events, key, store, turns);
  const numbers = taken.map(({ write }) => Number(String(write.invoke.value).slice(1)));
  if (numbers.join() !== accepted.join()) return false;
  const stale = checker.findStale(taken, turns);
  if (!stale) return !hasStaleWrite(accepted, ranks);
  const [newer, late] = [taken.indexOf(stale.newer), taken.indexOf(stale.late)];
  return newer < late && (ranks[accepted[newer] as number] as number) > (ranks[accepted[late] as number] as number);
}

describe('stale write detection', () => {
  it(`matches the oracle on ${runs.numRuns} random histories, with each outcome in at least a tenth of them`, () => {
    let violations = 0;
    fc.assert(
      fc.property(plan, (one) => {
        const { ranks } = written(one);
        if (hasStaleWrite(acceptedIn(one, ranks), ranks)) violations++;
        return agrees({ findStale, acceptedWrites }, one);
      }),
      runs,
    );
    assert.ok(
      violations > runs.numRuns / 10 && violations < (runs.numRuns * 9) / 10,
      `${violations} had a stale write`,
    );
  });

  const bugs: [string, string, string][] = [
    ['treats a sample as a write', " || state.cause === 'seen'", ''],
    ['treats an unchanged row as a new write', 'if (write && value !== before)', 'if (write)'],
    ['misses a write that is only one turn behind', 'rank < newest', 'rank < newest - 1'],
    ['treats writes from the same turn as stale', 'rank < newest', 'rank <= newest'],
    ["attributes all of a process's writes to its first turn", '.findLast({ to', '.find({ to'],
    ['mixes up processes', 'wonBy(invoke.process)', 'indexByGroup(acquired, () => 0, endOf)(0)'],
  ];
  for (const [name, original, bug] of bugs) {
    it(`detects a mutant that ${name}`, async () => {
      const mutant = await loadMutant<Checker>(file, original, bug);
      const result = fc.check(
        fc.property(plan, (one) => agrees(mutant, one)),
        runs,
      );
      assertDetected(result);
    });
  }
});
