/** Loads the built-in labs, one from each subfolder that contains a `lab.ts`. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { labsFolder } from '../common/platform/package-paths.ts';
import type { Lab } from '../course/lab.ts';
import { lockSummarizer } from '../course/workloads/locks/summary/lock-summarizer.ts';

async function labIn(folder: string): Promise<Lab> {
  // The bundler includes every file that matches this path pattern.
  const exported: Record<string, Lab | undefined> = await import(`./${folder}/lab.ts`);
  const lab = Object.values(exported).find((one) => one?.id === folder);
  if (!lab) throw new Error(`${folder}/lab.ts does not export a lab with the ID '${folder}'.`);
  const has = (file: string): boolean => existsSync(join(labsFolder, folder, file));
  const { rules }: Pick<Lab, 'rules'> = has('diagnosis.ts') ? await import(`./${folder}/diagnosis.ts`) : {};
  if (!has('summary.ts')) return { ...lab, rules, ...(lab.track === 'locks' && { summarize: lockSummarizer() }) };
  const { summarize }: Required<Pick<Lab, 'summarize'>> = await import(`./${folder}/summary.ts`);
  return { ...lab, rules, summarize };
}

const folders = readdirSync(labsFolder).filter((name) => existsSync(join(labsFolder, name, 'lab.ts')));
const last = Number.MAX_SAFE_INTEGER;

/** The built-in labs in course order. */
export const labs: readonly Lab[] = (await Promise.all(folders.map(labIn))).sort(
  (a, b) => (a.position ?? last) - (b.position ?? last),
);
