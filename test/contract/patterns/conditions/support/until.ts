import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Polls until `probe` returns a truthy value, and returns that value.
 * @throws Error if 30 seconds pass first. The message includes `what`.
 */
export async function until<T>(what: string, probe: () => T | Promise<T>): Promise<NonNullable<T>> {
  const deadline = performance.now() + 30_000;
  do {
    const value = await probe();
    if (value) return value;
    await sleep(5);
  } while (performance.now() < deadline);
  throw new Error(`Timed out waiting until ${what}.`);
}
