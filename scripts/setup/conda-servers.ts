/**
 * Provides servers from conda-forge for the `mysql` and `rabbitmq` suites. Debian has no MySQL package, and its RabbitMQ
 * package starts a server.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { serverName } from '../../src/common/servers/server-kinds.ts';
import { text } from '../../src/common/text/text.ts';
import { step } from './progress.ts';
import { run, succeeds } from './run-command.ts';

const versions = { mysql: '8.4', rabbitmq: '4.2' } as const;
export type CondaKind = keyof typeof versions;

export const isFromConda = (kind: string): kind is CondaKind => Object.hasOwn(versions, kind);

/** Distributed Lab does not search these folders, so the other suites still test the fallback from MySQL to MariaDB. */
export const condaFolder = (kind: CondaKind): string => join(cacheFolder(), `${kind}-server-${versions[kind]}`);

/** @throws Error if micromamba is missing, or CommandFailed if it fails. */
export async function provideFromConda(kind: CondaKind): Promise<void> {
  const [folder, name] = [condaFolder(kind), serverName(kind)];
  // A conda environment cannot be renamed into place, so a file marks it as complete.
  const marker = join(folder, '.installed');
  if (existsSync(marker)) return;
  if (!(await succeeds('micromamba', ['--version']))) {
    throw new Error(`These tests install ${name} with micromamba, which is missing. See https://mamba.readthedocs.io/`);
  }
  rmSync(folder, { recursive: true, force: true });
  const args = ['--yes', '--prefix', folder, '--override-channels', '--channel', 'conda-forge'];
  await step(text(`Installing ${name}`, `安装 ${name}`), (detail) =>
    run('micromamba', ['create', ...args, `${kind}-server=${versions[kind]}`], { line: detail, limit: 15 * 60_000 }),
  );
  writeFileSync(marker, '');
}
