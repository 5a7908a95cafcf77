import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Transactions } from '../../../../../src/engine/checkers/transactions/atomicity.ts';
import { checkAtomicity, transactionOutcomes } from '../../../../../src/engine/checkers/transactions/atomicity.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

type Checker = typeof import('../../../../../src/engine/checkers/transactions/atomicity.ts');

const runs = { numRuns: 2_000, seed: 42 };
const branches = ['orders', 'accounts'];
const names = ['t-1', 't-2'];

const transactions: Transactions = {
  branches,
  branch: ({ service, key, value }) => ({
    transaction: key.slice('parts/'.length),
    branch: service,
    done: value === 'done',
  }),
  asked: ({ value }) => value as string,
  outcomeOf: (reply) => (reply === 'done' || reply === 'refused' ? reply : undefined),
};

/**
 * Generates one of two actions: a service writes or deletes a transaction's row, or a client requests a transaction.
 * For a request, `end` is the outcome.
 */
const move = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      is: fc.constant('row' as const),
      transaction: fc.constantFrom(...names),
      branch: fc.constantFrom(...branches),
      value: fc.constantFrom('done', 'done', 'done', 'tried', 'undone', null),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      is: fc.constant('asked' as const),
      transaction: fc.constantFrom(...names),
      end: fc.constantFrom('done', 'refused', 'silent', 'fail', 'info', 'none'),
      /** Whether the response is delayed, so that the next operation's response can overtake it. */
      late: fc.boolean(),
    }),
  },
);
type Move = typeof move extends fc.Arbitrary<infer M> ? M : never;
const plan = fc.array(move, { maxLength: 8, size: 'max' });

const endOf = (i: number, late: boolean): number => i + (late ? 2.5 : 0.5);

function write(moves: readonly Move[]): ServicesScript {
  const script = new ServicesScript();
  for (const [i, one] of moves.entries()) {
    if (one.is === 'row') {
      script.state(i, one.branch, `parts/${one.transaction}`, one.value);
      continue;
    }
    const { transaction, end, late } = one;
    const type = end === 'fail' || end === 'info' ? end : 'ok';
    const to = end === 'none' ? undefined : endOf(i, late);
    script.operation([i, to], 'A', 'transfer', transaction, { type, reply: end });
  }
  return script;
}

interface Truth {
  readonly done: readonly string[];
  readonly said: 'done' | 'refused' | undefined;
}

/**
 * Computes a transaction's outcome directly from the generated actions. Returns undefined if the transaction was never
 * requested and has no rows.
 */
function truthOf(moves: readonly Move[], transaction: string): Truth | undefined {
  const of = moves.flatMap((one, i) => (one.transaction === transaction ? [{ one, i }] : []));
  const rows = (branch: string) =>
    of.flatMap(({ one }) => (one.is === 'row' && one.branch === branch ? one.value : []));
  const done = branches.filter((branch) => rows(branch).at(-1) === 'done');
  const replies = of.flatMap(({ one, i }) => {
    if (one.is !== 'asked' || !['done', 'refused', 'fail'].includes(one.end)) return [];
    return { at: endOf(i, one.late), word: one.end === 'done' ? ('done' as const) : ('refused' as const) };
  });
  const hasRow = branches.some((branch) => (rows(branch).at(-1) ?? null) !== null);
  if (!hasRow && !of.some(({ one }) => one.is === 'asked')) return undefined;
  return { done, said: replies.toSorted((a, b) => a.at - b.at).at(-1)?.word };
}

function agrees(checker: Pick<Checker, 'transactionOutcomes'>, moves: readonly Move[]): boolean {
  const outcomes = checker.transactionOutcomes(write(moves).events, transactions);
  return names.every((name) => {
    const outcome = outcomes.find(({ transaction }) => transaction === name);
    const truth = truthOf(moves, name);
    if (!outcome || !truth) return outcome === truth;
    const { done, undone, said } = outcome;
    return (
      done.join() === truth.done.join() &&
      said?.word === truth.said &&
      branches.every((branch) => done.includes(branch) !== undone.includes(branch))
    );
  });
}

function wrongIn(moves: readonly Move[]): string[] {
  return names.filter((name) => {
    const { done = [], said } = truthOf(moves, name) ?? {};
    const isPartial = done.length > 0 && done.length < branches.length;
    return isPartial || (said === 'done' && done.length === 0) || (said === 'refused' && done.length > 0);
  });
}

describe('the atomicity checker', () => {
  it(`matches the oracle's outcomes and verdict on ${runs.numRuns} random histories`, () => {
    let violated = 0;
    fc.assert(
      fc.property(plan, (moves) => {
        const { outcome, sentence } = checkAtomicity(write(moves).events, transactions);
        const wrong = wrongIn(moves);
        if (wrong.length > 0) violated++;
        const mentioned = names.filter((name) => sentence.en.includes(name));
        const right =
          outcome === 'violated'
            ? mentioned.length === 1 && wrong.includes(mentioned[0] as string)
            : wrong.length === 0;
        return right && agrees({ transactionOutcomes }, moves);
      }),
      runs,
    );
    assert.ok(violated > runs.numRuns / 10 && violated < (runs.numRuns * 9) / 10, `${violated} were violations`);
  });

  const bugs: [string, string, string][] = [
    ['treats an attempted branch as committed', 'branches.set(row.branch, row.done)', 'branches.set(row.branch, true)'],
    ['treats a lost response as a rejection', "type === 'fail' ?", "type === 'fail' || type === 'info' ?"],
    ['uses the first response', 'reports.at(-1)', 'reports.at(0)'],
    [
      'uses the last request instead of the last response',
      '.toSorted((a, b) => (a.completion?.time ?? 0) - (b.completion?.time ?? 0))',
      '',
    ],
    ['overlooks transactions that were never requested', '...asked.keys(), ...byTransaction.keys()', '...asked.keys()'],
    [
      'overlooks transactions that had no effect',
      '...asked.keys(), ...byTransaction.keys()',
      '...byTransaction.keys()',
    ],
  ];
  for (const [name, original, bug] of bugs) {
    it(`detects a mutant that ${name}`, async () => {
      const mutant = await loadMutant<Checker>(
        import.meta.resolve('../../../../../src/engine/checkers/transactions/atomicity.ts'),
        original,
        bug,
      );
      assertDetected(
        fc.check(
          fc.property(plan, (moves) => agrees(mutant, moves)),
          runs,
        ),
      );
    });
  }
});
