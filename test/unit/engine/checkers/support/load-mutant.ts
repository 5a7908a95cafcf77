/** A mutant is a copy of a module with a deliberate bug. An effective test must fail on the mutant. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/**
 * Loads a copy of a module in which `bug` replaces `original`, which must occur exactly once.
 * @param url the result of `import.meta.resolve`
 */
export async function loadMutant<M>(url: string, original: string, bug: string): Promise<M> {
  const source = await readFile(new URL(url), 'utf8');
  const parts = source.split(original);
  if (parts.length !== 2) throw new Error(`${url} has ${parts.length - 1} occurrences of: ${original}`);
  const absolute = (_: string, path: string) => `from '${new URL(path, url)}'`;
  const mutant = parts.join(bug).replace(/from '(\.[^']*)'/g, absolute);
  const folder = await mkdtemp(join(tmpdir(), 'distributed-lab-mutant-'));
  try {
    const copy = join(folder, 'mutant.mts');
    await writeFile(copy, mutant);
    return (await import(pathToFileURL(copy).href)) as M;
  } finally {
    await rm(folder, { recursive: true });
  }
}

/**
 * Asserts that a property test failed on a mutant. Rethrows a TypeError or ReferenceError, because such an error
 * suggests that the mutant uses an outdated identifier rather than that the test detected the bug.
 */
export function assertDetected({ failed, errorInstance }: { failed: boolean; errorInstance: unknown }): void {
  assert.ok(failed, 'no input distinguished the mutant from the original');
  if (errorInstance instanceof TypeError || errorInstance instanceof ReferenceError) throw errorInstance;
}
