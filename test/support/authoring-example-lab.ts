/** The lab that docs/authoring.md shows, as files. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const page = join(import.meta.dirname, '../../docs/authoring.md');

/** Writes the files of the document's example; returns the lab's folder. */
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
