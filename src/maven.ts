/** Jars from Maven Central, or from the mirror that `DISTRIBUTED_LAB_MAVEN` names; each is the file that was pinned, or refused. */
import { createHash } from 'node:crypto';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { HumanError } from './protocol/errors.ts';
import { text } from './protocol/text.ts';

/** SHA-256 of each, by its path in a repository. */
export type Jars = Readonly<Record<string, string>>;

/** Where Maven has what is published. */
const central = 'https://repo1.maven.org/maven2/';
/** A file of 20 MB may take so long, ms. */
const patience = 10 * 60_000;
const atOnce = 6;

/**
 * Puts jars into a folder, each whole or not at all.
 * @param progress told how many of them are there, from 0 to 1
 * @throws HumanError 'not-fetched'; the signal's reason
 */
export async function fetchJars(
  jars: Jars,
  folder: string,
  signal: AbortSignal,
  progress: (fraction: number) => void = () => {},
): Promise<void> {
  const left = Object.entries(jars);
  const { length } = left;
  if (length === 0) return;
  let done = 0;
  progress(0);
  await mkdir(folder, { recursive: true });
  const failed = new AbortController();
  const either = AbortSignal.any([signal, failed.signal]);
  const work = async (): Promise<void> => {
    for (let next = left.shift(); next; next = left.shift()) {
      await fetchJar(...next, folder, either);
      progress(++done / length);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, () => work().catch((error) => failed.abort(error))));
  either.throwIfAborted();
}

async function fetchJar(path: string, digest: string, folder: string, signal: AbortSignal): Promise<void> {
  const url = `${(process.env.DISTRIBUTED_LAB_MAVEN || central).replace(/\/$/, '')}/${path}`;
  const bytes = await download(url, AbortSignal.any([signal, AbortSignal.timeout(patience)]));
  if (createHash('sha256').update(bytes).digest('hex') !== digest) {
    throw new HumanError(
      'not-fetched',
      text(`${url} is not the file that it was.`, `${url} 已经不是原来的文件。`),
      text('Something on the way has changed it: look at your proxy.', '途中有东西改动了它：请检查代理。'),
    );
  }
  const file = join(folder, basename(path));
  await writeFile(`${file}.${process.pid}`, bytes);
  await rename(`${file}.${process.pid}`, file);
}

async function download(url: string, signal: AbortSignal): Promise<Buffer> {
  try {
    const response = await fetch(url, { signal });
    if (!response.ok) throw new Error(`${response.status} ${response.statusText}`.trim());
    return Buffer.from(await response.arrayBuffer());
  } catch (error) {
    const { message, cause } = error as Error;
    const why = cause instanceof Error ? cause.message : message;
    throw new HumanError(
      'not-fetched',
      text(`${url} cannot be fetched: ${why}.`, `无法下载 ${url}：${why}。`),
      text(
        'Look at the network and try again, or name a mirror in DISTRIBUTED_LAB_MAVEN.',
        '请检查网络后重试，或用环境变量 DISTRIBUTED_LAB_MAVEN 指定镜像仓库。',
      ),
      { cause: error },
    );
  }
}
