/** All labs: each folder here is one. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../course/lab.ts';
import { labsFolder } from '../platform/package-paths.ts';

async function labIn(folder: string): Promise<Lab> {
  // The bundler takes in every file that this can name.
  const exported: Record<string, Lab | undefined> = await import(`./${folder}/lab.ts`);
  const lab = Object.values(exported).find((one) => one?.id === folder);
  if (!lab) throw new Error(`${folder}/lab.ts exports no lab with the id '${folder}'.`);
  return lab;
}

const folders = readdirSync(labsFolder).filter((name) => existsSync(join(labsFolder, name, 'lab.ts')));
const last = Number.MAX_SAFE_INTEGER;

/** In the order in which they are offered. */
export const labs: readonly Lab[] = (await Promise.all(folders.map(labIn))).sort(
  (a, b) => (a.position ?? last) - (b.position ?? last),
);
