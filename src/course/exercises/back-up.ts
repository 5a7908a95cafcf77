import { constants, copyFile } from 'node:fs/promises';

/** Copies a file to the first of `pathOf(1)`, `pathOf(2)`, … that does not exist, and returns that path. */
export async function backUp(file: string, pathOf: (n: number) => string): Promise<string> {
  for (let n = 1; ; n++) {
    try {
      await copyFile(file, pathOf(n), constants.COPYFILE_EXCL);
      return pathOf(n);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}
