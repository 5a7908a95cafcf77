import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  firstExecutable,
  inHomebrew,
  notInstalled,
  onPath,
  outputOf,
} from '../../common/platform/executables/find-executable.ts';
import type { InstallSource } from '../../common/platform/executables/install-hints.ts';
import type { Peers, ServerExecutable } from '../core/executable.ts';
import type { Address } from '../network/link.ts';

/**
 * Returns the configuration file for a Redis server that runs as a local process or in a container. The password goes
 * in this file because every user on the machine can read command-line arguments.
 * Each write is appended to the AOF before it is acknowledged, so killing the server loses no data. fsync is disabled
 * because, with `everysec`, Redis acknowledges writes before appending them whenever a busy disk delays an fsync.
 */
export function redisConfiguration(settings: Record<string, string>): string {
  const all = { save: '""', appendonly: 'yes', appendfsync: 'no', daemonize: 'no', ...settings };
  return `${Object.entries(all)
    .map(([name, value]) => `${name} ${value}`)
    .join('\n')}\n`;
}

/**
 * Returns the additional settings for replication. The first server in the group is the primary, and `primary` is the
 * address at which this replica reaches it. The initial sync is diskless and starts without waiting for more replicas.
 */
export function replicationSettings(secret: string, primary: Address | undefined): Record<string, string> {
  const group = {
    requirepass: secret,
    masterauth: secret,
    'repl-diskless-sync': 'yes',
    'repl-diskless-sync-delay': '0',
  };
  return primary ? { ...group, replicaof: `${primary.host} ${primary.port}` } : group;
}

const origin: InstallSource = {
  packages: { apt: 'redis-server', dnf: 'valkey', pacman: 'valkey', apk: 'redis', brew: 'redis' },
  home: 'https://redis.io/downloads/',
};

/** Common installation folders that may not be on the PATH. */
const usualFolders = ['/usr/bin', ...['bin', 'opt/redis/bin', 'opt/redis@*/bin', 'opt/valkey/bin'].flatMap(inHomebrew)];

/**
 * Returns the executable for `redis-server`, or its replacement `valkey-server`. Searches the PATH, then the given
 * folders.
 */
export function redisExecutableIn(folders: readonly string[]): ServerExecutable {
  const executable = async (): Promise<string> => {
    const names = ['redis-server', 'valkey-server'];
    const elsewhere = names.flatMap((name) => folders.map((folder) => join(folder, name)));
    const found = await firstExecutable([...names.flatMap(onPath), ...elsewhere]);
    if (!found) throw notInstalled('redis-server', origin);
    return found;
  };
  return {
    origin,

    async find() {
      const path = await executable();
      return { path, version: async () => /v=(\S+)/.exec(await outputOf(path, ['--version']))?.[1] ?? '' };
    },

    async prepare(folder, port, ownSecret, _signal, peers) {
      const secret = peers?.secret ?? ownSecret;
      const file = join(folder, 'redis.conf');
      const dir = `"${folder.replaceAll('\\', '/')}"`;
      const group = peers && replicationSettings(secret, await primaryOf(peers, port));
      const basis = { bind: '127.0.0.1', port: String(port), requirepass: secret, dir };
      const configuration = redisConfiguration({ ...basis, ...group });
      await writeFile(file, configuration, { mode: 0o600 });
      const endpoint = { host: '127.0.0.1', port, password: secret };
      return { command: await executable(), args: [file], endpoint };
    },
  };
}

/** Returns the address of this member's primary, or undefined if this member is the primary. */
async function primaryOf({ id, members: [first], listens, reach }: Peers, port: number): Promise<Address | undefined> {
  listens('redis', { host: '127.0.0.1', port });
  return first === undefined || first === id ? undefined : reach(first, 'redis');
}

export const redisExecutable: ServerExecutable = redisExecutableIn(usualFolders);
