import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Address } from '../../network/link.ts';
import {
  firstExecutable,
  inHomebrew,
  notInstalled,
  onPath,
  outputOf,
} from '../../platform/executables/find-executable.ts';
import type { InstallSource } from '../../platform/executables/install-hints.ts';
import type { Peers, ServerExecutable } from '../core/executable.ts';

/**
 * Configuration of a Redis of ours, in its own process or in a container. The password is in the file, since arguments can
 * be read by every user of the machine. Everything is appended to a file before it is answered, so that a kill loses
 * nothing. It is not forced to disk: with `everysec` Redis answers first and appends later while a busy disk holds up its fsync.
 */
export function redisConfiguration(settings: Record<string, string>): string {
  const all = { save: '""', appendonly: 'yes', appendfsync: 'no', daemonize: 'no', ...settings };
  return `${Object.entries(all)
    .map(([name, value]) => `${name} ${value}`)
    .join('\n')}\n`;
}

/**
 * What a member of a group is told beyond that: the first leads, the others follow it, at an address of their own for it.
 * A follower gets all at once over the socket, and does not make its primary wait for more of them.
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

/** Where packages put it when that is not on the PATH. */
const usualFolders = ['/usr/bin', ...['bin', 'opt/redis/bin', 'opt/redis@*/bin', 'opt/valkey/bin'].flatMap(inHomebrew)];

/** `redis-server`, or `valkey-server` where that has taken its place, from the PATH or else one of these folders. */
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

    async prepare(folder, port, own, _signal, peers) {
      const secret = peers?.secret ?? own;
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

/** Where a member reaches the one that it follows; undefined: it leads. */
async function primaryOf({ id, members: [first], listens, reach }: Peers, port: number): Promise<Address | undefined> {
  listens('redis', { host: '127.0.0.1', port });
  return first === undefined || first === id ? undefined : reach(first, 'redis');
}

export const redisExecutable: ServerExecutable = redisExecutableIn(usualFolders);
