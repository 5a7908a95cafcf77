/** Keeps the user's source files that a run cites in the cache, so that the run can be shared after they change. */
import { createHash } from 'node:crypto';
import { readdir, realpath, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../platform/files/cache-folder.ts';
import { readUserFile } from '../platform/files/size-limits.ts';
import { createFile } from '../platform/files/write-atomically.ts';
import type { RunHeader } from '../protocol/history.ts';
import { isReadable } from '../workspace/programming-languages.ts';

type Run = Pick<RunHeader, 'run' | 'startedAt'>;

const maxCopies = 500;
const folder = (): string => join(cacheFolder(), 'sources');

/** The names sort chronologically. */
async function copyOf(file: string, { run, startedAt }: Run): Promise<string> {
  const key = `${run} ${await realpath(file)}`;
  return join(folder(), `${Date.parse(startedAt)}-${createHash('sha256').update(key).digest('hex').slice(0, 16)}`);
}

/** Never rejects. A file that changed during the run gets no copy, because either version may have run. */
export async function keepSources(files: Iterable<string>, run: Run): Promise<void> {
  const keep = async (file: string): Promise<unknown> =>
    createFile(await copyOf(file, run), await readAsItRan(file, run), 0o600);
  if ((await Promise.allSettled([...files].filter(isReadable).map(keep))).length === 0) return;
  const names = await readdir(folder()).catch(() => []);
  const old = names.sort().slice(0, -maxCopies);
  await Promise.allSettled(old.map((name) => rm(join(folder(), name))));
}

/** @throws a file system error if the file is missing, or has changed since the run began and has no copy. */
export async function readAsItRan(file: string, run: Run): Promise<Buffer> {
  const content = await readUserFile(file);
  return (await stat(file)).mtimeMs > Date.parse(run.startedAt) ? readUserFile(await copyOf(file, run)) : content;
}
