/** Extracts the example lab from docs/authoring.md. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const page = join(import.meta.dirname, '../../../docs/authoring.md');

/** Writes the example's files and returns the lab's folder. */
export async function writeDocumentLab(workspace: string): Promise<string> {
  const markdown = await readFile(page, 'utf8');
  const folder = join(workspace, '.distributed-lab', 'sleepy-lock');
  for (const [, names = '', content = ''] of markdown.matchAll(/^```\w+ file=(\S+)\n(.*?)^```$/gms)) {
    for (const name of names.split(',')) {
      await mkdir(join(folder, name, '..'), { recursive: true });
      await writeFile(join(folder, name), content);
    }
  }
  return folder;
}
