import assert from 'node:assert/strict';
import fc from 'fast-check';
import { findMiscount } from '../../../../../src/engine/checkers/messaging/exactly-once.ts';
import type { ExpectedEffect, ObservedEffect } from '../../../../../src/engine/checkers/messaging/message-effects.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

type Once = typeof import('../../../../../src/engine/checkers/messaging/exactly-once.ts');

const runs = { numRuns: 2_000, seed: 42 };

const effect = fc.record({
  id: fc.constantFrom('m-1', 'm-2', 'm-3'),
  at: fc.nat(9),
});
const expectation = fc.record({ id: fc.constantFrom('m-1', 'm-2', 'm-3'), certain: fc.boolean(), at: fc.nat(9) });
const plan = fc.record({
  effects: fc.array(effect, { maxLength: 4 }).map((all) => all.toSorted((a, b) => a.at - b.at)),
  wanted: fc.uniqueArray(expectation, { maxLength: 3, selector: ({ id }) => id }),
});
type Plan = typeof plan extends fc.Arbitrary<infer P> ? P : never;

/** Builds a run that lasts 12 ms. */
function script({ effects }: Plan): ServicesScript {
  const written = new ServicesScript();
  written.operation([0], 'A', 'consume', {});
  for (const [i, { at, ...one }] of effects.entries())
    written.state(at, 'inventory', `shipments/${i}`, one, { cause: 'insert' });
  written.log(12);
  return written;
}

const expectations = ({ wanted }: Plan): ExpectedEffect[] =>
  wanted.map(({ id, certain, at }) => ({ id, certain, time: at * 1e6, by: 'orders', proof: 0 }));

function foundIn(one: Plan): ObservedEffect[] {
  return script(one).events.flatMap((state) => {
    if (state.type !== 'state') return [];
    const { id } = JSON.parse(state.value ?? '{}');
    return { id, state };
  });
}

/** Lists every duplicate, unwanted or missing effect by counting the effects in the plan, without using the checker. */
function miscountsIn({ effects, wanted }: Plan): string[] {
  const times = (id: string): number => effects.filter((one) => one.id === id).length;
  return ['m-1', 'm-2', 'm-3'].flatMap((id) => {
    const expectation = wanted.find((one) => one.id === id);
    if (times(id) > 1) return `twice ${id}`;
    if (times(id) === 1 && !expectation) return `unwanted ${id}`;
    return times(id) === 0 && expectation?.certain ? `never ${id}` : [];
  });
}

function countsRight(checker: Pick<Once, 'findMiscount'>, one: Plan): boolean {
  const wrong = miscountsIn(one);
  const found = checker.findMiscount(foundIn(one), expectations(one));
  if (!found) return wrong.length === 0;
  const { id } = found.kind === 'twice' ? found.second : found.kind === 'unwanted' ? found.found : found.wanted;
  if (found.kind === 'twice' && (found.first.id !== id || found.first.state.index >= found.second.state.index))
    return false;
  // If an unwanted effect occurs twice, the checker reports it as a duplicate.
  return wrong.includes(`${found.kind} ${id}`);
}

describe('findMiscount', () => {
  it(`matches the oracle on ${runs.numRuns} random histories`, () => {
    let miscounted = 0;
    fc.assert(
      fc.property(plan, (one) => {
        if (miscountsIn(one).length > 0) miscounted++;
        return countsRight({ findMiscount }, one);
      }),
      runs,
    );
    const tenth = runs.numRuns / 10;
    assert.ok(miscounted > tenth && miscounted < 9.5 * tenth, `${miscounted}`);
  });

  const catches = (name: string, check: () => Promise<(one: Plan) => boolean>): void => {
    it(`detects a mutant that ${name}`, async () => {
      assertDetected(fc.check(fc.property(plan, await check()), runs));
    });
  };
  const once = (original: string, bug: string) => async () => {
    const mutant = await loadMutant<Once>(
      import.meta.resolve('../../../../../src/engine/checkers/messaging/exactly-once.ts'),
      original,
      bug,
    );
    return (one: Plan): boolean => countsRight(mutant, one);
  };
  catches('requires the effect of a request with an unknown outcome', once('certain && !first', '!first'));
  catches(
    'forbids the effect of a request with an unknown outcome',
    once('wanted.map(({ id }) => id)', 'wanted.filter(({ certain }) => certain).map(({ id }) => id)'),
  );
  catches('overlooks a duplicate', once('if (before) return', 'if (before === second) return'));
  catches(
    'accepts any effect in place of the expected effect',
    once('certain && !first.has(id)', 'certain && !first.has(id) && first.size === 0'),
  );
});
