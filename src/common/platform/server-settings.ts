import { isDeepStrictEqual } from 'node:util';

/** Returns whether two sets of settings select the same servers. Both must be raw, or both must be parsed. */
export function sameServers(a: Record<string, unknown>, b: Record<string, unknown>): boolean {
  return isDeepStrictEqual(relevant(a), relevant(b));
}

function relevant({ runtime, external, images, containers }: Record<string, unknown>): unknown[] {
  if (runtime === 'processes') return [runtime];
  return runtime === 'external' ? [runtime, external] : [runtime, images, containers];
}
