/** Finds the labs of workspaces: every folder `.distributed-lab/<id>` with a `lab.json`. */
import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { LabInfo } from '../protocol/catalogue.ts';
import { reportOf } from '../protocol/errors.ts';
import type { InvalidLab } from '../protocol/lab-process-messages.ts';
import { text } from '../protocol/text.ts';
import { LabFileError } from './lab-file-error.ts';
import { labFileName, type ReadLab, readLab } from './read.ts';

/** The folder of a workspace that its labs are in. */
export const authoringFolder = '.distributed-lab';

export interface FoundLabs {
  readonly labs: readonly ReadLab[];
  readonly broken: readonly InvalidLab[];
}

/**
 * Reads all labs of these workspaces. One that is broken does not keep the others away.
 * @param folders absolute
 * @param taken ids that are ours
 */
export async function findLabs(folders: readonly string[], taken: readonly string[]): Promise<FoundLabs> {
  const places = (await Promise.all(folders.map(labFolders))).flat();
  const labs: ReadLab[] = [];
  const broken: InvalidLab[] = [];
  const known = new Set(taken);
  for (const { id, folder } of places) {
    const file = join(folder, labFileName);
    try {
      if (known.has(id)) throw sameName(file, id);
      known.add(id);
      labs.push(await readLab(id, folder));
    } catch (error) {
      const { line, column } = error instanceof LabFileError && error.file === file ? error : {};
      broken.push({ id, file, line, column, error: reportOf(error) });
    }
  }
  return { labs, broken };
}

/** What is known of labs without running one. */
export function infosOf({ labs }: FoundLabs): LabInfo[] {
  return labs.map(({ info }) => info);
}

/** The nearest folder, from `from` upward, that has labs of its own; undefined: none has. */
export async function findWorkspaceRoot(from: string): Promise<string | undefined> {
  // The folder alone may have nothing but exercises.
  if ((await labFolders(from)).length > 0) return from;
  const above = dirname(from);
  return above === from ? undefined : findWorkspaceRoot(above);
}

async function labFolders(workspace: string): Promise<{ id: string; folder: string }[]> {
  const parent = join(workspace, authoringFolder);
  const names = (await readdir(parent).catch(() => [])).sort();
  const found = await Promise.all(
    names.map(async (id) => {
      const folder = join(parent, id);
      // Whatever else the learner keeps there is no lab.
      const isLab = await stat(join(folder, labFileName)).catch(() => undefined);
      return isLab ? [{ id, folder }] : [];
    }),
  );
  return found.flat();
}

function sameName(file: string, id: string): LabFileError {
  return new LabFileError(
    file,
    text(
      `there is another lab '${id}': give this folder another name`,
      `已有名为 '${id}' 的实验：请给这个文件夹换个名字`,
    ),
  );
}
