/** Generates writes to many keys as an unreliable network would deliver them: reordered, duplicated and delayed. */
import { randomFrom, shuffled } from '../../../src/engine/search/random.ts';
import type { Write } from '../../../src/patterns/versioned-write.ts';

const keys = 20;

/**
 * Generates writes to 20 keys, 1,000 in total by default. About one in seven is a delete.
 * @returns the writes as sent and as delivered. Deliveries are shuffled, with 10% duplicated and 5% moved to the end.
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

/** Applies the writes in order, and returns the final value of each key that is not deleted. */
export function serialRun(
  sent: readonly Write[],
  follow: (before: unknown, value: unknown) => unknown = (_, value) => value,
): Record<string, unknown> {
  const state = new Map<string, unknown>();
  for (const { key, value } of sent) state.set(key, follow(state.get(key) ?? null, value));
  return Object.fromEntries([...state].filter(([, value]) => value !== null));
}
