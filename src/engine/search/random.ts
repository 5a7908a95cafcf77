/** Seeded randomness: the same seed gives the same numbers, on every machine. */

/** A generator of numbers in [0, 1). Source: mulberry32 by Tommy Ettinger, public domain. */
export type Random = () => number;

/** @param seed An integer. Only its lower 32 bits are used. */
export function randomFrom(seed: number): Random {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Derives the nth child seed from a seed. */
export function seedAt(seed: number, n: number): number {
  return Math.floor(randomFrom(seed + Math.imul(n, 0x9e3779b1))() * 2 ** 32);
}

/** Returns a random element of a non-empty list. */
export function pick<T>(random: Random, list: readonly T[]): T {
  const one = list[Math.floor(random() * list.length)];
  if (one === undefined) throw new Error('Cannot pick from an empty list.');
  return one;
}

/** Returns a shuffled copy of the list. Source: the Fisher–Yates shuffle. */
export function shuffled<T>(random: Random, list: readonly T[]): T[] {
  const left = [...list];
  return list.map(() => left.splice(Math.floor(random() * left.length), 1)[0] as T);
}

/** Returns a random 32-bit seed. */
export function newSeed(): number {
  return Math.floor(Math.random() * 2 ** 32);
}
