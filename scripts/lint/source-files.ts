/** Finds the Java, Python and Go files to check, and classifies them by path. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../setup/run-command.ts';

/** The repository paths of the files that are never checked. */
export const exemptFiles: ReadonlySet<string> = new Set(
  readFileSync(join(import.meta.dirname, 'exempt-files.txt'), 'utf8').match(/^[^#\s]\S*/gm),
);

/** Returns the repository paths of the matching files that are neither exempt nor ignored by Git, including untracked files. */
export async function sourceFiles(repository: string, pathspec: string): Promise<string[]> {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '--', pathspec];
  const files = new Set((await run('git', args, { cwd: repository })).split('\0'));
  return [...files].filter((file) => file !== '' && !exemptFiles.has(file) && existsSync(join(repository, file)));
}

/** Returns whether a file is a lab's starter code, a client or a frame. These compile only in an exercise project. */
export const isLabCode = (file: string): boolean => /^src\/labs\/[^/]+\/[^/]+$/.test(file);

export const isFrame = (file: string): boolean => file.startsWith('src/labs/frames/');
