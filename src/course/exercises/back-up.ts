import { readFile, stat } from 'node:fs/promises';
import { createFile } from '../../common/platform/files/write-atomically.ts';

/** Copies a file to the first of `pathOf(1)`, `pathOf(2)`, … that does not exist, and returns that path. */
export async function backUp(file: string, pathOf: (n: number) => string): Promise<string> {
  const [content, { mode }] = await Promise.all([readFile(file), stat(file)]);
  for (let n = 1; ; n++) if (await createFile(pathOf(n), content, mode)) return pathOf(n);
}
