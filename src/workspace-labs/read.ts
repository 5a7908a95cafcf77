/** Reads a lab of a workspace from its folder: file, guides and clients. */
import { realpath } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import { describeLab } from '../course/catalogue.ts';
import type { Lab } from '../course/lab.ts';
import { maxBytes, readUserFile } from '../platform/files/size-limits.ts';
import { decodeText } from '../platform/files/text-encoding.ts';
import type { LabInfo } from '../protocol/catalogue.ts';
import { HumanError } from '../protocol/errors.ts';
import { text } from '../protocol/text.ts';
import { compileLab } from './compile.ts';
import { LabFileError } from './lab-file-error.ts';
import { parseLab } from './parse.ts';
import type { LabFile } from './schema.ts';

/** Name of a lab's file in its folder. */
export const labFileName = 'lab.json';

export interface ReadLab {
  readonly lab: Lab;
  readonly info: LabInfo;
}

/**
 * Reads a lab; nothing of it is run.
 * @param id the folder's name
 * @param folder absolute
 * @throws HumanError 'broken-lab' (see {@link LabFileError}); 'bad-guide', 'file-too-large'
 */
export async function readLab(id: string, folder: string): Promise<ReadLab> {
  const file = join(folder, labFileName);
  if (!/^[a-z][a-z0-9-]*$/.test(id)) {
    throw new LabFileError(
      folder,
      text(
        'the folder’s name must be of small letters, digits and hyphens',
        '文件夹名只能由小写字母、数字和连字符组成',
      ),
    );
  }
  const data = parseLab(await contentOf(file), file);
  for (const named of filesOf(data)) await checkFile(folder, file, named);
  const lab = compileLab(id, folder, data);
  return { lab, info: await describeLab(lab) };
}

async function contentOf(file: string): Promise<string> {
  try {
    return decodeText(await readUserFile(file, maxBytes.lab), file);
  } catch (error) {
    if (error instanceof HumanError) throw error;
    const { code } = error as NodeJS.ErrnoException;
    throw new LabFileError(file, text(`it cannot be read (${code})`, `无法读取（${code}）`));
  }
}

function filesOf({ clients, exercise }: LabFile): string[] {
  return [...clients.map(({ file }) => file), exercise.file, exercise.solution];
}

/** A lab is one folder: what it names is in it, and does not lead out of it by a link. */
async function checkFile(folder: string, file: string, named: string): Promise<void> {
  const path = join(folder, named);
  const [real, home] = await Promise.all([realpath(path).catch(() => undefined), realpath(folder)]);
  if (real === undefined) throw new LabFileError(file, text(`there is no file ${named}`, `没有文件 ${named}`));
  const inside = relative(home, real);
  if (inside.startsWith(`..${sep}`) || inside === '' || join(home, inside) !== real) {
    throw new LabFileError(file, text(`${named} is not in the lab’s folder`, `${named} 不在实验的文件夹里`));
  }
}
