import assert from 'node:assert/strict';
import fc from 'fast-check';
import { changesOf, lastStates } from '../../../../src/checkers/core/row-changes.ts';
import { findUnfinished } from '../../../../src/checkers/transactions/unfinished-work.ts';
import { text } from '../../../../src/protocol/text.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

type Changes = typeof import('../../../../src/checkers/core/row-changes.ts');
type Unfinished = typeof import('../../../../src/checkers/transactions/unfinished-work.ts');

const runs = { numRuns: 1_500, seed: 42 };

/** What one word of a server says; `asked`: an operation begins instead. */
const word = fc.oneof(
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
type Word = typeof word extends fc.Arbitrary<infer W> ? W : never;
const plan = fc.array(word, { maxLength: 12, size: 'max' });

function write(words: readonly Word[]): ServicesScript {
  const script = new ServicesScript();
  for (const [i, one] of words.entries()) {
    if (one === 'asked') script.operation([i], 'A', 'transfer', {});
    else script.state(i, one.service, one.key, one.value, { cause: one.cause });
  }
  return script;
}

type Said = Exclude<Word, 'asked'>;
const isOf = (one: Word, other: Said): one is Said =>
  one !== 'asked' && one.service === other.service && one.key === other.key;

/** Straight from the words: those that differ from the word before on the same row, once anybody was asked. */
function changedIn(words: readonly Word[]): number[] {
  return words.flatMap((one, i) => {
    if (one === 'asked' || !words.slice(0, i).includes('asked')) return [];
    const before = words.slice(0, i).findLast((earlier): earlier is Said => isOf(earlier, one));
    return (before?.value ?? null) !== one.value ? [i] : [];
  });
}

/** Rows that are there at the end, by the place of the word since which they are as they are. */
function thereIn(words: readonly Word[]): number[] {
  const since = new Set<number>();
  words.forEach((last, i) => {
    if (last === 'asked' || last.value === null || words.slice(i + 1).some((later) => isOf(later, last))) return;
    const others = words.flatMap((one, j) => (j < i && isOf(one, last) && one.value !== last.value ? j : []));
    since.add(words.findIndex((one, j) => j > (others.at(-1) ?? -1) && isOf(one, last)));
  });
  return [...since].sort((a, b) => a - b);
}

const agrees = (checker: Pick<Changes, 'changesOf' | 'lastStates'>, words: readonly Word[]): boolean => {
  const { events } = write(words);
  const changed = checker.changesOf(events).map(({ state }) => state.time / 1e6);
  const there = checker.lastStates(events).map(({ time }) => time / 1e6);
  return changed.join() === changedIn(words).join() && there.join() === thereIn(words).join();
};

/** The row is open while its value is x: since the first of the words at the end that all say so. */
function openIn(words: readonly Word[]): number[] {
  return thereIn(words)
    .filter((i) => (words[i] as Said).value === 'x')
    .sort((a, b) => a - b);
}

const finds = (checker: Pick<Unfinished, 'findUnfinished'>, words: readonly Word[]): boolean => {
  const left = checker.findUnfinished(write(words).events, ({ value, key }) =>
    value === 'x' ? { id: key, what: text('a thing', '事') } : undefined,
  );
  return left.map(({ since }) => since / 1e6).join() === openIn(words).join();
};

describe('the servers’ words, against the oracle', () => {
  it(`are read alike in ${runs.numRuns} random histories`, () => {
    let changed = 0;
    let open = 0;
    fc.assert(
      fc.property(plan, (words) => {
        if (changedIn(words).length > 0) changed++;
        if (openIn(words).length > 0) open++;
        return agrees({ changesOf, lastStates }, words) && finds({ findUnfinished }, words);
      }),
      runs,
    );
    const tenth = runs.numRuns / 10;
    assert.ok(changed > tenth && open > tenth && changed < 9 * tenth && open < 9 * tenth, `${changed}, ${open}`);
  });

  const bugs: [string, string, string][] = [
    ['takes a word that repeats for a change', '!begun || before === event.value', '!begun'],
    ['takes what was there for a change', '!begun || ', ''],
    ['mixes up services', "'service' | 'key'>): string {", "'service' | 'key'>): string {\n  if (service) return key;"],
    ['keeps a row that is gone', 'if (event.value !== null) last.set(id, event)', 'last.set(id, event)'],
    ['takes a row said again for one written again', 'if (last.get(id)?.value === event.value) continue;', ''],
  ];
  for (const [name, original, bug] of bugs) {
    it(`would notice a reader that ${name}`, async () => {
      const mutant = await loadMutant<Changes>(
        import.meta.resolve('../../../../src/checkers/core/row-changes.ts'),
        original,
        bug,
      );
      assertDetected(
        fc.check(
          fc.property(plan, (words) => agrees(mutant, words)),
          runs,
        ),
      );
    });
  }

  const others: [string, string, string][] = [
    ['makes it young again with each word', 'before?.get(one.id) ?? left', 'left'],
    ['forgets that it was closed', 'const now = new Map<string, UnfinishedItem>();', 'const now = new Map(before);'],
    ['tells the youngest first', 'a.since - b.since', 'b.since - a.since'],
  ];
  for (const [name, original, bug] of others) {
    it(`would notice what finds open things and ${name}`, async () => {
      const mutant = await loadMutant<Unfinished>(
        import.meta.resolve('../../../../src/checkers/transactions/unfinished-work.ts'),
        original,
        bug,
      );
      assertDetected(
        fc.check(
          fc.property(plan, (words) => finds(mutant, words)),
          runs,
        ),
      );
    });
  }
});
