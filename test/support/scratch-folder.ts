import { mkdir, mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

export interface ScratchFolder {
  path(name: string): string;
  /**
   * Writes a file and returns its path. If `size` is given, the file is padded with zeros to that size. The padding
   * takes no disk space.
   */
  write(name: string, content: string | Buffer, size?: number): Promise<string>;
}

/** Creates an empty folder for each test in the enclosing `describe` block. */
export function scratchFolder(): ScratchFolder {
  let folder = '';
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-scratch-'));
  });
  afterEach(() => rm(folder, { recursive: true, force: true }));
  return {
    path: (name) => join(folder, name),
    async write(name, content, size) {
      const file = join(folder, name);
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, content);
      if (size !== undefined) await truncate(file, size);
      return file;
    },
  };
}
