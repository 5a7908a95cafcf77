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
} from '../../common/platform/executables/find-executable.ts';
import type { InstallSource } from '../../common/platform/executables/install-hints.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { Purpose, ServerExecutable } from '../core/executable.ts';
import { accountFor } from '../core/os-account.ts';
import { postgresEnvironment, preparedData } from './initdb.ts';
import { recycleDataDirectory, takeDataDirectory } from './spare-data-directories.ts';

/**
 * Overrides of Postgres's defaults. Several labs need prepared transactions, which are disabled by default. fsync stays
 * on, because the labs also demonstrate the cost of a commit.
 */
export const postgresSettings: Readonly<Record<string, string>> = {
  max_prepared_transactions: '64',
  // Marks the server as one that Distributed Lab may wipe completely. Postgres ignores this setting.
  'distributed_lab.own': 'on',
};

/** Overrides {@link postgresSettings}. */
const settingsByPurpose: Readonly<Record<'lab' | 'sandbox', Readonly<Record<string, string>>>> = {
  // A search starts many servers with tiny tables, and every run creates new tables and sessions.
  lab: {
    shared_buffers: '16MB',
    shared_preload_libraries: 'plpgsql',
    jit: 'off',
  },
  sandbox: {
    // Allow enough connections for several pools. Each connection uses a process, so stay below the container's default
    // limit of 256 processes.
    max_connections: '200',
    max_prepared_transactions: '200',
    // Restore the Postgres default. initdb lowers this setting to 64 MB because the template uses 1 MB WAL segments.
    max_wal_size: '1GB',
    'distributed_lab.own': 'off',
  },
};

export const settingsFor = (purpose: Purpose): Readonly<Record<string, string>> =>
  settingsByPurpose[purpose === 'lab' ? purpose : 'sandbox'];

/** Converts settings to `-c name=value` arguments. */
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
    // Both postgres and initdb are required. Client-only packages contain neither.
    const found = await firstExecutable([candidate]);
    if (found && (await firstExecutable([join(dirname(found), name.replace('postgres', 'initdb'))]))) return found;
  }
  throw notInstalled('Postgres', origin);
}

const versions = new Map<string, Promise<string>>();

/** Returns the executable's version, which is cached until the file changes. */
async function versionOf(path: string): Promise<string> {
  const key = `${path} ${(await stat(path)).mtimeMs}`;
  const known = versions.get(key) ?? outputOf(path, ['--version']).then((output) => /\) (\S+)/.exec(output)?.[1] ?? '');
  versions.set(key, known);
  return known;
}

/** Returns the settings for a server that runs as a local process. */
export function processSettings(port: number, platform: NodeJS.Platform = process.platform): Record<string, string> {
  return {
    ...postgresSettings,
    listen_addresses: '127.0.0.1',
    port: String(port),
    unix_socket_directories: '',
    // Keep shared memory files in the data directory, because a killed server would leave them behind in /dev/shm.
    // Windows supports only its native mechanism. Source: dynamic_shared_memory_options in Postgres's
    // src/backend/storage/ipc/dsm_impl.c
    ...(platform === 'win32' ? {} : { dynamic_shared_memory_type: 'mmap' }),
  };
}

/** Runs `postgres` on a copy of the template data directory, with the random password generated for that template. */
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
    const args = ['-D', data, ...postgresArguments({ ...processSettings(port), ...settingsFor(purpose) })];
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
