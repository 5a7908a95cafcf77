/** Changes of many keys as a bad network delivers them: shuffled, some of them twice, some of them late. */
import { randomFrom, shuffled } from '../../../src/engine/search/random.ts';
import type { Write } from '../../../src/patterns/versioned-write.ts';

const keys = 20;

/**
 * Changes of 20 keys, 1,000 of them by default; about every seventh deletes its key.
 * @returns what was sent, and how it is delivered: with 10 % of it twice, shuffled, and 5 % behind all else
 */
export function deliveries(
  seed: number,
  each = 50,
): { readonly sent: readonly Write[]; readonly delivered: readonly Write[] } {
  const random = randomFrom(seed);
  const sent = Array.from({ length: keys * each }, (_, i): Write => {
    const version = Math.floor(i / keys) + 1;
    return { key: `key-${i % keys}`, version, value: (version + i) % 7 === 0 ? null : version };
  });
  const all = [...sent, ...shuffled(random, sent).slice(0, sent.length / 10)];
  const mixed = shuffled(random, all);
  const late = mixed.splice(0, all.length / 20);
  return { sent, delivered: [...mixed, ...late] };
}

/** What each key is in the end when all is done one after the other; of those that are there. */
export function serialRun(
  sent: readonly Write[],
  follow: (before: unknown, value: unknown) => unknown = (_, value) => value,
): Record<string, unknown> {
  const state = new Map<string, unknown>();
  for (const { key, value } of sent) state.set(key, follow(state.get(key) ?? null, value));
  return Object.fromEntries([...state].filter(([, value]) => value !== null));
}
