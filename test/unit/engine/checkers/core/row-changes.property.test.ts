import assert from 'node:assert/strict';
import fc from 'fast-check';
import { changesOf, lastStates } from '../../../../../src/common/run-model/row-changes.ts';
import { text } from '../../../../../src/common/text/text.ts';
import { findUnfinished } from '../../../../../src/engine/checkers/transactions/unfinished-work.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

type Changes = typeof import('../../../../../src/common/run-model/row-changes.ts');
type Unfinished = typeof import('../../../../../src/engine/checkers/transactions/unfinished-work.ts');

const runs = { numRuns: 1_500, seed: 42 };

/** Generates either a row state reported by a server or the string 'asked', which marks the start of an operation. */
const entry = fc.oneof(
  { weight: 1, arbitrary: fc.constant('asked' as const) },
  {
    weight: 9,
    arbitrary: fc.record({
      service: fc.constantFrom('orders', 'accounts'),
      key: fc.constantFrom('rows/a', 'rows/b'),
      value: fc.constantFrom('x', 'y', null),
      cause: fc.constantFrom('seen', 'update'),
    }),
  },
);
type Entry = typeof entry extends fc.Arbitrary<infer W> ? W : never;
const plan = fc.array(entry, { maxLength: 12, size: 'max' });

function write(entries: readonly Entry[]): ServicesScript {
  const script = new ServicesScript();
  for (const [i, one] of entries.entries()) {
    if (one === 'asked') script.operation([i], 'A', 'transfer', {});
    else script.state(i, one.service, one.key, one.value, { cause: one.cause });
  }
  return script;
}

type RowState = Exclude<Entry, 'asked'>;
const isSameRow = (one: Entry, other: RowState): one is RowState =>
  one !== 'asked' && one.service === other.service && one.key === other.key;

/** Returns the indexes of the entries that change a row's value after the first operation has started. */
function changedIn(entries: readonly Entry[]): number[] {
  return entries.flatMap((one, i) => {
    if (one === 'asked' || !entries.slice(0, i).includes('asked')) return [];
    const before = entries.slice(0, i).findLast((earlier): earlier is RowState => isSameRow(earlier, one));
    return (before?.value ?? null) !== one.value ? [i] : [];
  });
}

/** Returns the index of the last change to each row. Rows that end up deleted are excluded. */
function remainingIn(entries: readonly Entry[]): number[] {
  const since = new Set<number>();
  entries.forEach((last, i) => {
    if (last === 'asked' || last.value === null || entries.slice(i + 1).some((later) => isSameRow(later, last))) return;
    const others = entries.flatMap((one, j) => (j < i && isSameRow(one, last) && one.value !== last.value ? j : []));
    since.add(entries.findIndex((one, j) => j > (others.at(-1) ?? -1) && isSameRow(one, last)));
  });
  return [...since].sort((a, b) => a - b);
}

const agrees = (checker: Pick<Changes, 'changesOf' | 'lastStates'>, entries: readonly Entry[]): boolean => {
  const { events } = write(entries);
  const changed = checker.changesOf(events).map(({ state }) => state.time / 1e6);
  const remaining = checker.lastStates(events).map(({ time }) => time / 1e6);
  return changed.join() === changedIn(entries).join() && remaining.join() === remainingIn(entries).join();
};

/** Returns the index of the last change to each unfinished row. A row is unfinished if its final value is 'x'. */
function openIn(entries: readonly Entry[]): number[] {
  return remainingIn(entries)
    .filter((i) => (entries[i] as RowState).value === 'x')
    .sort((a, b) => a - b);
}

const finds = (checker: Pick<Unfinished, 'findUnfinished'>, entries: readonly Entry[]): boolean => {
  const left = checker.findUnfinished(write(entries).events, ({ value, key }) =>
    value === 'x' ? { id: key, what: text('a thing', '事') } : undefined,
  );
  return left.map(({ since }) => since / 1e6).join() === openIn(entries).join();
};

describe('row changes and unfinished work', () => {
  it(`match the oracle on ${runs.numRuns} random histories`, () => {
    let changed = 0;
    let open = 0;
    fc.assert(
      fc.property(plan, (entries) => {
        if (changedIn(entries).length > 0) changed++;
        if (openIn(entries).length > 0) open++;
        return agrees({ changesOf, lastStates }, entries) && finds({ findUnfinished }, entries);
      }),
      runs,
    );
    const tenth = runs.numRuns / 10;
    assert.ok(changed > tenth && open > tenth && changed < 9 * tenth && open < 9 * tenth, `${changed}, ${open}`);
  });

  const bugs: [string, string, string][] = [
    ['treats a repeated state as a change', '!begun || before === event.value', '!begun'],
    ['treats the initial state as a change', '!begun || ', ''],
    ['mixes up services', "'service' | 'key'>): string {", "'service' | 'key'>): string {\n  if (service) return key;"],
    ['keeps a deleted row', 'if (event.value !== null) last.set(id, event)', 'last.set(id, event)'],
    ['treats a repeated state as a new write', 'if (last.get(id)?.value === event.value) continue;', ''],
  ];
  for (const [name, original, bug] of bugs) {
    it(`detects a row reader mutant that ${name}`, async () => {
      const mutant = await loadMutant<Changes>(
        import.meta.resolve('../../../../../src/common/run-model/row-changes.ts'),
        original,
        bug,
      );
      assertDetected(
        fc.check(
          fc.property(plan, (entries) => agrees(mutant, entries)),
          runs,
        ),
      );
    });
  }

  const others: [string, string, string][] = [
    ["resets an item's age on every state event", 'before?.get(one.id) ?? left', 'left'],
    ['keeps an item that was closed', 'const now = new Map<string, UnfinishedItem>();', 'const now = new Map(before);'],
    ['reports the newest item first', 'a.since - b.since', 'b.since - a.since'],
  ];
  for (const [name, original, bug] of others) {
    it(`detects a findUnfinished mutant that ${name}`, async () => {
      const mutant = await loadMutant<Unfinished>(
        import.meta.resolve('../../../../../src/engine/checkers/transactions/unfinished-work.ts'),
        original,
        bug,
      );
      assertDetected(
        fc.check(
          fc.property(plan, (entries) => finds(mutant, entries)),
          runs,
        ),
      );
    });
  }
});
