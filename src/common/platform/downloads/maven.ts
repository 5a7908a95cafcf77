/** Downloads JARs from Maven Central or the mirror in `DISTRIBUTED_LAB_MAVEN`, and verifies their pinned checksums. */
import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { HumanError } from '../../text/errors.ts';
import { text } from '../../text/text.ts';
import { replaceFile } from '../files/write-atomically.ts';
import { configuredUrl, displayUrl, download } from './download.ts';

/** SHA-256 checksums, by path in the repository. */
export type Jars = Readonly<Record<string, string>>;

/** The Maven Central repository. */
const central = 'https://repo1.maven.org/maven2/';
/** Download timeout per file, in milliseconds. The timeout is long enough for a 20 MB file. */
const timeout = 10 * 60_000;
const concurrency = 6;
const advice = text(
  'Check your network, or set DISTRIBUTED_LAB_MAVEN to the URL of a mirror, with valid credentials if it needs them.',
  '请检查网络，或把 DISTRIBUTED_LAB_MAVEN 设为镜像仓库的 URL；如果仓库需要登录，请在 URL 中填写有效的凭据。',
);

/**
 * Downloads JARs into a folder. Each file is written atomically.
 * @param progress receives the fraction of files downloaded, from 0 to 1
 * @throws HumanError 'not-fetched', or the signal's abort reason.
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
  await Promise.all(Array.from({ length: concurrency }, () => work().catch((error) => failed.abort(error))));
  either.throwIfAborted();
}

async function fetchJar(path: string, digest: string, folder: string, signal: AbortSignal): Promise<void> {
  const url = configuredUrl(process.env.DISTRIBUTED_LAB_MAVEN?.trim() || central, 'DISTRIBUTED_LAB_MAVEN');
  url.pathname = `${url.pathname.replace(/\/$/, '')}/${path}`;
  const bytes = await download(url, AbortSignal.any([signal, AbortSignal.timeout(timeout)]), advice);
  if (createHash('sha256').update(bytes).digest('hex') !== digest) {
    throw new HumanError(
      'not-fetched',
      text(`Checksum mismatch for ${displayUrl(url)}.`, `${displayUrl(url)} 的校验和不匹配。`),
      text(
        'Check whether your proxy or mirror returns a different file, such as a login page.',
        '请检查代理或镜像仓库是否返回了其他内容，例如登录页面。',
      ),
    );
  }
  await replaceFile(join(folder, basename(path)), bytes);
}
