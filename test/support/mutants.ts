/** Twins of a reference implementation: the same file with a bug planted. A test that passes on the twin is no test. */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { itInFullSuite } from './full-suite.ts';

/** What a twin has instead of what the reference has. */
export type Bug = readonly [instead: string, put: string];

/**
 * Imports a twin of a file that imports nothing of ours.
 * @throws Error when the reference does not have what the bug replaces
 */
export async function mutantOf<Module>(file: string, bugs: readonly Bug[]): Promise<Module> {
  let code = readFileSync(file, 'utf8');
  for (const [instead, put] of bugs) {
    if (!code.includes(instead)) throw new Error(`${basename(file)} does not have: ${instead}`);
    code = code.replaceAll(instead, put);
  }
  const folder = await mkdtemp(join(tmpdir(), 'distributed-lab-twin-'));
  try {
    const twin = join(folder, basename(file));
    await writeFile(twin, code);
    return (await import(pathToFileURL(twin).href)) as Module;
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** A test of a test, which fails on a twin. It changes with the test and not with the pattern, so it is of the long proof. */
export function itOnMutant(title: string, run: () => Promise<void>): void {
  itInFullSuite(title, run);
}
