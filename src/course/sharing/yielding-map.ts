import { setImmediate as nextTurn } from 'node:timers/promises';

const maxTurnMs = 10;

/** Like `items.map`, but yields regularly so that the extension host stays responsive. */
export async function yieldingMap<T, R>(items: readonly T[], change: (item: T) => R): Promise<R[]> {
  const results: R[] = [];
  let deadline = 0;
  for (const item of items) {
    if (performance.now() > deadline) {
      await nextTurn();
      deadline = performance.now() + maxTurnMs;
    }
    results.push(change(item));
  }
  return results;
}
