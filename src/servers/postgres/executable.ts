import { existsSync } from 'node:fs';
import { chown, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  expandGlob,
  firstExecutable,
  inHomebrew,
  inProgramFiles,
  notInstalled,
  onPath,
  outputOf,
} from '../../platform/executables/find-executable.ts';
import type { InstallSource } from '../../platform/executables/install-hints.ts';
import { unlessAborted } from '../../platform/timeouts.ts';
import type { Purpose, ServerExecutable } from '../core/executable.ts';
import { accountFor } from '../core/os-account.ts';
import { postgresEnvironment, preparedData } from './initdb.ts';
import { recycleDataDirectory, takeDataDirectory } from './spare-data-directories.ts';

/**
 * What differs from Postgres's defaults. Prepared transactions are off by default and a track of labs is about them.
 * fsync stays on: what a commit costs is part of what the labs show.
 */
export const postgresSettings: Readonly<Record<string, string>> = {
  max_prepared_transactions: '64',
  // Says that the server is ours to empty, all of it. No meaning to Postgres.
  'distributed_lab.own': 'on',
};

/** Overrides {@link postgresSettings}. */
export const settingsByPurpose: Readonly<Record<Purpose, Readonly<Record<string, string>>>> = {
  lab: {},
  sandbox: {
    // Room for several connection pools, within a container's default limit of 256 processes.
    max_connections: '200',
    max_prepared_transactions: '200',
    // The usual default. initdb lowers it to 64 MB because of the 1 MB WAL segments.
    max_wal_size: '1GB',
    'distributed_lab.own': 'off',
  },
};

/** `-c name=value` for each. */
export function postgresArguments(settings: Readonly<Record<string, string>>): string[] {
  return Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
}

const origin: InstallSource = {
  packages: {
    apt: 'postgresql',
    dnf: 'postgresql-server',
    pacman: 'postgresql',
    apk: 'postgresql',
    brew: 'postgresql@18',
    winget: 'PostgreSQL.PostgreSQL.18',
  },
  home: 'https://www.postgresql.org/download/',
};

async function executable(): Promise<string> {
  const name = process.platform === 'win32' ? 'postgres.exe' : 'postgres';
  const folders = [
    '/usr/lib/postgresql/*/bin',
    '/usr/pgsql-*/bin',
    ...inHomebrew('opt/postgresql@*/bin'),
    '/Applications/Postgres.app/Contents/Versions/*/bin',
    inProgramFiles('PostgreSQL/*/bin'),
  ];
  const candidates = [
    ...onPath('postgres'),
    ...(await Promise.all(folders.map((folder) => expandGlob(`${folder}/${name}`)))).flat(),
  ];
  for (const candidate of candidates) {
    // A client's package has neither, and a server without initdb is of no use.
    const found = await firstExecutable([candidate]);
    if (found && (await firstExecutable([join(dirname(found), name.replace('postgres', 'initdb'))]))) return found;
  }
  throw notInstalled('Postgres', origin);
}

const versions = new Map<string, Promise<string>>();

/** Asked once for each program, as it is now. */
async function versionOf(path: string): Promise<string> {
  const key = `${path} ${(await stat(path)).mtimeMs}`;
  const known = versions.get(key) ?? outputOf(path, ['--version']).then((said) => /\) (\S+)/.exec(said)?.[1] ?? '');
  versions.set(key, known);
  return known;
}

/** What a server is told that runs as a process of this machine. */
export function processSettings(port: number, platform: NodeJS.Platform = process.platform): Record<string, string> {
  return {
    ...postgresSettings,
    listen_addresses: '127.0.0.1',
    port: String(port),
    unix_socket_directories: '',
    // Files in the data directory rather than in /dev/shm, where a killed server would leave them. Windows has a way of its own,
    // and no other. Source: dynamic_shared_memory_options in Postgres's src/backend/storage/ipc/dsm_impl.c
    ...(platform === 'win32' ? {} : { dynamic_shared_memory_type: 'mmap' }),
  };
}

/** `postgres` on a copy of a data directory that was prepared once. Its password is random and belongs to that directory. */
export const postgresExecutable: ServerExecutable = {
  origin,

  async find() {
    const path = await executable();
    return { path, version: () => versionOf(path) };
  },

  async prepare(folder, port, _secret, signal, _peers, purpose = 'lab') {
    const command = await executable();
    const account = await accountFor('postgres', 'nobody');
    const data = join(folder, 'data');
    const prepared = await unlessAborted(signal, preparedData(command, await versionOf(command), account));
    if (account) await chown(folder, account.uid, account.gid);
    if (!existsSync(data)) await takeDataDirectory(prepared, data, signal);
    const endpoint = { host: '127.0.0.1', port, user: 'lab', password: prepared.secret, database: 'postgres' };
    const args = ['-D', data, ...postgresArguments({ ...processSettings(port), ...settingsByPurpose[purpose] })];
    return { command, args, environment: postgresEnvironment, account, leavesSharedMemory: true, endpoint };
  },

  async recycleData(folder) {
    const data = join(folder, 'data');
    if (!existsSync(data)) return;
    const command = await executable();
    const account = await accountFor('postgres', 'nobody');
    await recycleDataDirectory(await preparedData(command, await versionOf(command), account), data);
  },
};
