/** The workspace lab used by the end-to-end tests. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Files } from '../support/editor/code-server.ts';
import { fixtureWorkspace } from '../support/labs/workspace-lab.ts';

const folder = join('.distributed-lab', 'order-lock');

/** Returns the lab's files, keyed by their paths in the workspace. */
export async function orderLab(): Promise<Files> {
  const names = await readdir(join(fixtureWorkspace, folder));
  const read = names.map(async (name) => {
    const file = join(folder, name);
    return [file, await readFile(join(fixtureWorkspace, file), 'utf8')] as const;
  });
  return Object.fromEntries(await Promise.all(read));
}
