import assert from 'node:assert/strict';
import fc from 'fast-check';
import { shrink } from '../../../../src/engine/search/shrink.ts';

const runs = { numRuns: 1_000, seed: 42 };

/** Fails when all of one of the culprits' sets are there: nothing at all never does. */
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
  it('ends with parts that still fail, in their order, of which none can be left out', async () => {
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
    assert.ok(smaller > runs.numRuns / 2, `${smaller} got smaller`);
  });

  it('is 1-minimal, too, where more parts can hide a failure', async () => {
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

  it('asks nothing twice, and nothing of the whole or of nothing', async () => {
    await fc.assert(
      fc.asyncProperty(culprits, async ({ size, sets }) => {
        const asked: string[] = [];
        const all = Array.from({ length: size }, (_, i) => i);
        const fails = predicate(sets);
        await shrink(all, async (candidate) => {
          asked.push(candidate.join());
          return fails(candidate);
        });
        assert.equal(new Set(asked).size, asked.length);
        assert.ok(!asked.includes('') && !asked.includes(all.join()));
      }),
      runs,
    );
  });

  it('is content with what there is when it is told to be', async () => {
    let asked = 0;
    const parts = await shrink(
      ['a', 'b', 'c', 'd'],
      async (candidate) => {
        asked++;
        return candidate.includes('c');
      },
      () => asked >= 2,
    );
    assert.deepEqual([parts, asked], [['c', 'd'], 2]);
  });

  it('passes on what a try throws', async () => {
    const thrown = new Error('stopped');
    await assert.rejects(
      shrink([1, 2], () => Promise.reject(thrown)),
      (error) => error === thrown,
    );
  });
});
