/** Compares the requests of a scenario. */
import type { HttpRequest } from './config.ts';

/** Returns the position of the first request that is identical to the given one, apart from its name. */
export function firstEqual(together: readonly HttpRequest[], request: number): number {
  const keys = together.map((one) => JSON.stringify({ ...one, name: undefined }));
  return keys.indexOf(keys[request - 1] ?? '') + 1;
}
