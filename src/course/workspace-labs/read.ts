/** Loads a workspace lab's definition, guides and clients from its folder. */
import { realpath } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import { maxBytes, readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeText } from '../../common/platform/files/text-encoding.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { describeLab } from '../catalogue.ts';
import type { Lab } from '../lab.ts';
import { compileLab } from './compile.ts';
import { LabFileError } from './lab-file-error.ts';
import { parseLab } from './parse.ts';
import type { LabFile } from './schema.ts';

/** Name of the definition file in a lab's folder. */
export const labFileName = 'lab.json';

export interface ReadLab {
  readonly lab: Lab;
  readonly info: LabInfo;
}

/**
 * Reads a lab without running any of its code.
 * @param id the folder's name
 * @param folder the folder's absolute path
 * @throws HumanError 'broken-lab' (see {@link LabFileError}), 'bad-guide' or 'file-too-large' if the lab is invalid
 */
export async function readLab(id: string, folder: string): Promise<ReadLab> {
  const file = join(folder, labFileName);
  if (!/^[a-z][a-z0-9-]*$/.test(id)) {
    throw new LabFileError(
      folder,
      text(
        'the folder name must start with a letter and contain only lowercase letters, digits and hyphens',
        '文件夹名只能由小写字母、数字和连字符组成，且必须以字母开头',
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
    throw new LabFileError(file, text(`the file cannot be read (${code})`, `无法读取（${code}）`));
  }
}

function filesOf({ clients, exercise }: LabFile): string[] {
  return [...clients.map(({ file }) => file), exercise.file, exercise.solution];
}

/** Checks that a referenced file exists and is inside the lab's folder, even after resolving symbolic links. */
async function checkFile(folder: string, file: string, named: string): Promise<void> {
  const path = join(folder, named);
  const [real, home] = await Promise.all([realpath(path).catch(() => undefined), realpath(folder)]);
  if (real === undefined) throw new LabFileError(file, text(`the file ${named} does not exist`, `没有文件 ${named}`));
  const inside = relative(home, real);
  if (inside.startsWith(`..${sep}`) || inside === '' || join(home, inside) !== real) {
    throw new LabFileError(file, text(`${named} is not inside the lab's folder`, `${named} 不在实验的文件夹里`));
  }
}
