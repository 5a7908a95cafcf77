/** Finds workspace labs, which are `.distributed-lab/<id>` folders that contain a `lab.json`. */
import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { InvalidLab } from '../../common/protocol/lab-process-messages.ts';
import { reportOf } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { exerciseFolder } from '../../common/workspace/exercise-paths.ts';
import { LabFileError } from './lab-file-error.ts';
import { labFileName, type ReadLab, readLab } from './read.ts';

export interface FoundLabs {
  readonly labs: readonly ReadLab[];
  readonly broken: readonly InvalidLab[];
}

/**
 * Reads all labs in the given workspaces. An invalid lab does not prevent the others from loading.
 * @param folders absolute workspace paths
 * @param taken IDs of the built-in labs
 */
export async function findLabs(folders: readonly string[], taken: readonly string[]): Promise<FoundLabs> {
  const candidates = (await Promise.all(folders.map(labFolders))).flat();
  const labs: ReadLab[] = [];
  const broken: InvalidLab[] = [];
  const known = new Set(taken);
  for (const { id, folder } of candidates) {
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

/** Returns the metadata of the labs that loaded successfully. */
export function infosOf({ labs }: FoundLabs): LabInfo[] {
  return labs.map(({ info }) => info);
}

/** Returns the nearest folder at or above `from` that has workspace labs, or undefined if there is none. */
export async function findWorkspaceRoot(from: string): Promise<string | undefined> {
  // The existence of `.distributed-lab` is not enough, because it may contain only exercises.
  if ((await labFolders(from)).length > 0) return from;
  const above = dirname(from);
  return above === from ? undefined : findWorkspaceRoot(above);
}

async function labFolders(workspace: string): Promise<{ id: string; folder: string }[]> {
  const parent = exerciseFolder(workspace);
  const names = (await readdir(parent).catch(() => [])).sort();
  const found = await Promise.all(
    names.map(async (id) => {
      const folder = join(parent, id);
      // Ignore any other files and folders that the learner keeps here.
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
      `a lab named '${id}' already exists, so this folder needs a different name`,
      `已有名为 '${id}' 的实验：请给这个文件夹换个名字`,
    ),
  );
}
