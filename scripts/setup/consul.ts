/** Provides the Consul binary for the labs that need it. Few distributions package Consul. */
import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { text } from '../../src/common/text/text.ts';
import { consulExecutable } from '../../src/servers/consul/executable.ts';
import { install, mayInstall, missing } from './apt.ts';
import { type Detail, step } from './progress.ts';
import { run } from './run-command.ts';

/**
 * The repositories that may hold the last Debian release that packaged Consul. A release moves from the first to the
 * second some time after its support ends. The Consul binary is self-contained.
 */
const repositories = ['http://deb.debian.org/debian', 'http://archive.debian.org/debian'];

/**
 * Downloads Consul unless it is already available.
 * @throws CommandFailed if apt fails.
 * @throws Error if apt cannot be used.
 */
export async function provideConsul(): Promise<void> {
  const isThere = await consulExecutable.find().then(
    () => true,
    () => false,
  );
  if (!isThere) await step(text('Downloading Consul', '下载 Consul'), fetchConsul);
}

/** Extracts the binary from Debian's package into the cache, without installing the package. */
async function fetchConsul(detail: Detail): Promise<void> {
  if (!(await mayInstall())) throw new Error('Consul is not installed: https://developer.hashicorp.com/consul/install');
  const keyring = await missing(['debian-archive-keyring']);
  if (keyring.length > 0) await install(keyring, detail);
  const dir = mkdtempSync(join(tmpdir(), 'distributed-lab-consul-'));
  try {
    await downloadPackage(dir, detail);
    await run('sh', ['-c', 'dpkg -x consul_*.deb unpacked'], { cwd: dir });
    keep(join(dir, 'unpacked', 'usr', 'bin', 'consul'));
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/**
 * Downloads Consul's package into `dir` from the first repository that has it.
 * @throws CommandFailed for the last repository if none has it.
 */
export async function downloadPackage(dir: string, detail: Detail, [first, ...others] = repositories): Promise<void> {
  for (const folder of ['lists/partial', 'cache/archives/partial']) mkdirSync(join(dir, folder), { recursive: true });
  const list = join(dir, 'sources.list');
  writeFileSync(list, `deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${first} bullseye main\n`);
  const settings = {
    'Dir::Etc::SourceList': list,
    'Dir::Etc::SourceParts': '/dev/null',
    'Dir::State::Lists': join(dir, 'lists'),
    'Dir::Cache': join(dir, 'cache'),
    // When run as root, apt would otherwise download as an unprivileged user that cannot write to this folder.
    'APT::Sandbox::User': 'root',
    // Debian stops re-signing the repository metadata for old releases, so the metadata may have expired.
    'Acquire::Check-Valid-Until': 'false',
  };
  const options = Object.entries(settings).flatMap(([name, value]) => ['-o', `${name}=${value}`]);
  const limit = 5 * 60_000;
  try {
    await run('apt-get', [...options, 'update'], { line: detail, limit });
    await run('apt-get', [...options, 'download', 'consul'], { cwd: dir, line: detail, limit });
  } catch (error) {
    if (others.length === 0) throw error;
    await downloadPackage(dir, detail, others);
  }
}

/** Copies the binary into the cache atomically. */
function keep(file: string): void {
  const folder = join(cacheFolder(), 'consul');
  mkdirSync(folder, { recursive: true });
  const part = join(folder, `consul.${process.pid}`);
  cpSync(file, part);
  renameSync(part, join(folder, 'consul'));
}
