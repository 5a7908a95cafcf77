import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Isolation } from '../../../../../src/engine/checkers/transactions/saga-isolation.ts';
import { anomaliesOf } from '../../../../../src/engine/checkers/transactions/saga-isolation.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

type Checker = typeof import('../../../../../src/engine/checkers/transactions/saga-isolation.ts');

const file = import.meta.resolve('../../../../../src/engine/checkers/transactions/saga-isolation.ts');
const runs = { numRuns: 2_500, seed: 42 };

const isolation: Isolation = {
  value: ({ key, value }) => (key === 'accounts/alice' ? Number(value) : undefined),
  step: ({ key, value }) => (key.startsWith('steps/') ? JSON.parse(value ?? '{}') : undefined),
  read: ({ invoke, completion }) =>
    invoke.operation === 'read'
      ? { service: 'accounts', key: 'accounts/alice', value: completion?.value as number }
      : undefined,
};

/**
 * Generates a sequence of writes, each optionally followed by a read. Each write adds `change` to a base value.
 * `behind` specifies how many versions out of date the base value is.
 */
const plan = fc.array(
  fc.record({
    by: fc.constantFrom('nobody', 's-1', 's-2'),
    compensation: fc.boolean(),
    change: fc.constantFrom(-3, -1, 2, 5),
    behind: fc.constantFrom(0, 0, 0, 1, 2),
    read: fc.constantFrom(true, true, false),
  }),
  { minLength: 2, maxLength: 6, size: 'max' },
);
type Plan = typeof plan extends fc.Arbitrary<infer P> ? P : never;

/** Returns the row's successive values, including the initial value. */
function valuesOf(writes: Plan): number[] {
  const values = [10];
  for (const { change, behind } of writes)
    values.push((values[Math.max(0, values.length - 1 - behind)] as number) + change);
  return values;
}

/** Builds a history with one write per second. Each write is optionally followed by a read half a second later. */
function write(writes: Plan): ServicesScript {
  const script = new ServicesScript();
  const values = valuesOf(writes);
  script.state(0, 'accounts', 'accounts/alice', `${values[0]}`, { cause: 'seen' });
  script.operation([1], 'A', 'begin', {});
  for (const [i, { by, compensation, change, read }] of writes.entries()) {
    const [at, transaction] = [1000 * (i + 1), `${i}`];
    if (by !== 'nobody')
      script.state(at, 'accounts', `steps/${i}`, { saga: by, compensation, change }, { cause: 'insert', transaction });
    script.state(at, 'accounts', 'accounts/alice', `${values[i + 1]}`, { transaction });
    if (read) script.operation([at + 450, at + 550], 'audit', 'read', {}, { reply: values[i + 1] });
  }
  return script;
}

/**
 * Computes the anomalies directly from the plan. A lost update is a write based on a stale value. A dirty read observes
 * a change that is later compensated.
 */
function anomaliesIn(writes: Plan): string[] {
  const values = valuesOf(writes);
  return writes.flatMap(({ by, change, read }, i) => {
    const base = (values[i + 1] as number) - change;
    const lost = by !== 'nobody' && values[i + 1] !== values[i] && base !== values[i] ? [`lost update ${i + 1}`] : [];
    const dirty = writes.slice(0, i + 1).some((step, j) => {
      const isApplied = step.by !== 'nobody' && !step.compensation && values[j + 1] !== values[j];
      return (
        isApplied &&
        writes.some((later, k) => k > i && later.by === step.by && later.compensation && values[k + 1] !== values[k])
      );
    });
    return [...lost, ...(read && dirty ? [`dirty read ${i + 1}`] : [])];
  });
}

function agrees(checker: Pick<Checker, 'anomaliesOf'>, writes: Plan): boolean {
  const found = checker.anomaliesOf(write(writes).events, isolation);
  const named = found.map(({ kind, time }) => `${kind} ${Math.floor(time / 1e9)}`);
  return named.join() === anomaliesIn(writes).join();
}

describe('anomaliesOf', () => {
  it(`matches the oracle on ${runs.numRuns} random histories, with each outcome in at least a tenth of them`, () => {
    const counts = { lost: 0, dirty: 0, none: 0 };
    fc.assert(
      fc.property(plan, (writes) => {
        const truth = anomaliesIn(writes).join();
        if (truth.includes('lost')) counts.lost++;
        if (truth.includes('dirty')) counts.dirty++;
        if (truth === '') counts.none++;
        return agrees({ anomaliesOf }, writes);
      }),
      runs,
    );
    for (const count of Object.values(counts)) assert.ok(count > runs.numRuns / 10, JSON.stringify(counts));
  });

  const bugs: [string, string, string][] = [
    ['treats a compensation as a step', '!step || step.compensation', '!step'],
    [
      'treats a step that is never compensated as dirty',
      'get(step.saga) ?? -1',
      'get(step.saga) ?? versions.length - 1',
    ],
    ['treats a read after the compensation as dirty', 'to: last - 1', 'to: versions.length'],
    ['mixes up sagas', 'lastCompensation.get(step.saga)', 'Math.max(-1, ...lastCompensation.values())'],
    [
      'considers only the step that wrote the version being read',
      '{ from: i, to: i }',
      '{ from: i, to: i }, ({ from }) => from === i',
    ],
    [
      'looks for the stale value only two versions back',
      'latestByValue.get(from)',
      'versions.slice(i - 2, i - 1).find(({ value }) => value === from)',
    ],
    [
      'inverts the check for a stale value',
      'if (from === lost.value) return [];',
      'if (from !== lost.value) return [];',
    ],
    ['treats overwritten versions as still readable', '({ until }) => until', '() => Infinity'],
    ['does not match a write to the step in its transaction', '?? steps.get(transactionOf(state))', ''],
  ];
  for (const [name, original, bug] of bugs) {
    it(`detects a mutant that ${name}`, async () => {
      const mutant = await loadMutant<Checker>(file, original, bug);
      assertDetected(
        fc.check(
          fc.property(plan, (writes) => agrees(mutant, writes)),
          runs,
        ),
      );
    });
  }
});
