import assert from 'node:assert/strict';
import fc from 'fast-check';
import { shrink } from '../../../../src/engine/search/shrink.ts';

const runs = { numRuns: 1_000, seed: 42 };

/**
 * Generates sets of elements. Each set is a combination that causes a failure, so a candidate fails if it contains a
 * complete set. The sets are nonempty, which means that an empty candidate never fails.
 */
const culprits = fc.integer({ min: 1, max: 9 }).chain((size) =>
  fc.record({
    size: fc.constant(size),
    sets: fc.array(fc.uniqueArray(fc.integer({ min: 0, max: size - 1 }), { minLength: 1 }), {
      minLength: 1,
      maxLength: 3,
    }),
  }),
);

function predicate(sets: readonly (readonly number[])[]): (candidate: readonly number[]) => boolean {
  return (candidate) => sets.some((set) => set.every((i) => candidate.includes(i)));
}

describe('shrinking', () => {
  it('returns a minimal failing subset in the original order', async () => {
    let smaller = 0;
    await fc.assert(
      fc.asyncProperty(culprits, async ({ size, sets }) => {
        const fails = predicate(sets);
        const all = Array.from({ length: size }, (_, i) => i);
        const parts = await shrink(all, async (candidate) => fails(candidate));
        assert.ok(fails(parts));
        assert.deepEqual(
          parts,
          parts.toSorted((a, b) => a - b),
        );
        for (const part of parts) assert.ok(!fails(parts.filter((other) => other !== part)), `${part} is not needed`);
        if (parts.length < size) smaller++;
      }),
      runs,
    );
    assert.ok(smaller > runs.numRuns / 2, `only ${smaller} inputs were shrunk`);
  });

  it('is 1-minimal even if additional parts can hide a failure', async () => {
    await fc.assert(
      fc.asyncProperty(fc.integer({ min: 1, max: 7 }), fc.func(fc.boolean()), async (size, random) => {
        const all = Array.from({ length: size }, (_, i) => i);
        const fails = (candidate: readonly number[]): boolean =>
          candidate.length === size || (candidate.length > 0 && random(candidate.join()));
        const parts = await shrink(all, async (candidate) => fails(candidate));
        assert.ok(fails(parts));
        if (parts.length > 1) {
          for (const part of parts) assert.ok(!fails(parts.filter((other) => other !== part)));
        }
      }),
      runs,
    );
  });

  it('never tests a candidate twice, and skips the full and empty sets', async () => {
    await fc.assert(
      fc.asyncProperty(culprits, async ({ size, sets }) => {
        const tested: string[] = [];
        const all = Array.from({ length: size }, (_, i) => i);
        const fails = predicate(sets);
        await shrink(all, async (candidate) => {
          tested.push(candidate.join());
          return fails(candidate);
        });
        assert.equal(new Set(tested).size, tested.length);
        assert.ok(!tested.includes('') && !tested.includes(all.join()));
      }),
      runs,
    );
  });

  it('returns the best result so far when stopped early', async () => {
    let tested = 0;
    const parts = await shrink(
      ['a', 'b', 'c', 'd'],
      async (candidate) => {
        tested++;
        return candidate.includes('c');
      },
      () => tested >= 2,
    );
    assert.deepEqual([parts, tested], [['c', 'd'], 2]);
  });

  it('propagates an error from an attempt', async () => {
    const thrown = new Error('stopped');
    await assert.rejects(
      shrink([1, 2], () => Promise.reject(thrown)),
      (error) => error === thrown,
    );
  });
});
