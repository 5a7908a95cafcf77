/** Creates mutants: copies of a reference implementation with a deliberate bug that its tests must detect. */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { itInFullSuite } from '../full-suite.ts';

/** A code snippet from the reference implementation, and the code that replaces it in the mutant. */
export type Bug = readonly [original: string, replacement: string];

/**
 * Imports a mutant of a file. The file must not import other project files.
 * @throws Error if the file does not contain the text that a bug replaces.
 */
export async function mutantOf<Module>(file: string, bugs: readonly Bug[]): Promise<Module> {
  let code = readFileSync(file, 'utf8');
  for (const [original, replacement] of bugs) {
    if (!code.includes(original)) throw new Error(`${basename(file)} does not contain: ${original}`);
    code = code.replaceAll(original, replacement);
  }
  const folder = await mkdtemp(join(tmpdir(), 'distributed-lab-mutant-'));
  try {
    const mutant = join(folder, basename(file));
    await writeFile(mutant, code);
    return (await import(pathToFileURL(mutant).href)) as Module;
  } finally {
    await rm(folder, { recursive: true });
  }
}

/**
 * Defines a mutation test, which verifies that a regular test fails on a mutant. Mutation tests run only in the full
 * suite, because they check the quality of the tests rather than the patterns.
 */
export function itOnMutant(title: string, run: () => Promise<void>): void {
  itInFullSuite(title, run);
}
