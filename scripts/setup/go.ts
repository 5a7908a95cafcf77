/** Provides a Go that can build this project's modules. The one in a stable Linux distribution is usually too old. */
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { configuredUrl, displayUrl, download } from '../../src/common/platform/downloads/download.ts';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { text } from '../../src/common/text/text.ts';
import { interrupted } from './cleanup-on-exit.ts';
import { makeFolder } from './npm-packages.ts';
import { step } from './progress.ts';
import { root } from './project-paths.ts';
import { run } from './run-command.ts';

export const goVersion = '1.26.8';

/** The SHA-256 checksums of the Go project's own builds, which the module proxy serves. */
const checksums: Readonly<Record<string, string>> = {
  'linux-amd64': '30c2b1bf7dcc88d3eb0a1364e47ddd9128edb3110a30e8a0ef61cd5856b31de7',
  'linux-arm64': '02b36b6787b3ac767668f630e2998df45a3b1f9ffee08d1bf3ef6487cd658d99',
  'darwin-amd64': 'fe99a2009e5bb51e06d7784f1a486478673512041c2671157bd382806e2aedcf',
  'darwin-arm64': '0aad5fb52b88498885290178adc0bcfe429bc63012621af9f83282eb640bd9c7',
};

export const compareVersions: (a: string, b: string) => number = new Intl.Collator('en', { numeric: true }).compare;

/** Returns the highest version that a `go.mod` file declares. */
export function requiredGo(): string {
  const modules = globSync('{src,test,sample}/**/go.mod', { cwd: root, exclude: ['**/node_modules'] });
  const versions = modules.map((file) => /^go (\S+)/m.exec(readFileSync(join(root, file), 'utf8'))?.[1] ?? '');
  return versions.sort(compareVersions).at(-1) ?? '';
}

/**
 * Checks the version of the `go` on the PATH. If it is missing or too old, puts a downloaded one first on the PATH of
 * this process and its children.
 * @throws Error if Go cannot be downloaded.
 */
export async function provideGo(): Promise<void> {
  const output = await run('go', ['version'], { cwd: tmpdir(), limit: 30_000 }).catch(() => '');
  const required = requiredGo();
  if (compareVersions(/ go([\d.]+)/.exec(output)?.[1] ?? '', required) >= 0) return;
  const folder = join(cacheFolder(), 'go-toolchain', goVersion);
  if (!existsSync(folder)) {
    await step(text('Downloading Go (first run only)', '下载 Go（仅此一次）'), () =>
      makeFolder(folder, (dir) => fetchGo(dir, required)),
    );
  }
  process.env.PATH = [join(folder, 'go', 'bin'), process.env.PATH].join(delimiter);
  delete process.env.GOROOT;
}

/**
 * Unpacks a toolchain module into `dir`/go, as the `go` command does.
 * Source: https://go.dev/doc/toolchain#download
 */
async function fetchGo(dir: string, required: string): Promise<void> {
  const advice = text(
    `Install Go ${required} or later from https://go.dev/dl/, or set GOPROXY to a mirror.`,
    `请从 https://go.dev/dl/ 安装 Go ${required} 或更高版本，或把 GOPROXY 设为镜像地址。`,
  );
  const platform = `${process.platform}-${process.arch.replace('x64', 'amd64')}`;
  if (!checksums[platform]) throw new Error(`Install Go ${required} or later from https://go.dev/dl/.`);
  const version = `v0.0.1-go${goVersion}.${platform}`;
  const proxy = process.env.GOPROXY?.split(/[,|]/).find((entry) => /^https?:/.test(entry));
  const url = configuredUrl(proxy ?? 'https://proxy.golang.org', 'GOPROXY');
  url.pathname = `${url.pathname.replace(/\/$/, '')}/golang.org/toolchain/@v/${version}.zip`;
  const bytes = await download(url, AbortSignal.any([interrupted, AbortSignal.timeout(15 * 60_000)]), advice);
  if (createHash('sha256').update(bytes).digest('hex') !== checksums[platform])
    throw new Error(`Checksum mismatch for ${displayUrl(url)}. ${advice.en}`);
  writeFileSync(join(dir, 'go.zip'), bytes);
  await run('python3', ['-m', 'zipfile', '--extract', 'go.zip', '.'], { cwd: dir });
  rmSync(join(dir, 'go.zip'));
  const go = join(dir, 'go');
  renameSync(join(dir, 'golang.org', `toolchain@${version}`), go);
  // A module archive holds no file modes and no nested go.mod files.
  for (const file of globSync(['bin/*', 'pkg/tool/*/*'], { cwd: go })) chmodSync(join(go, file), 0o755);
  for (const file of globSync('src/**/_go.mod', { cwd: go }))
    renameSync(join(go, file), join(go, file.replace(/_go\.mod$/, 'go.mod')));
}
