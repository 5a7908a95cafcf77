/** Lists the TCP sockets of running programs from the operating system's tables, without connecting to anything. */
import { existsSync, readdirSync, readlinkSync } from 'node:fs';
import { SocketAddress } from 'node:net';
import { endianness } from 'node:os';
import type { Host } from '../../inspector/server-url.ts';
import { listIds, readStat, readSystemFile } from './procfs.ts';
import { runCommand } from './run-command.ts';

export interface TcpSocket {
  readonly localPort: number;
  /** Undefined for a listening socket. */
  readonly remote: Host | undefined;
}

export interface SocketSource {
  /**
   * Returns the open sockets of each program and its child processes.
   * @param leaders the IDs of processes that lead a process group
   * @throws Error if the system does not reveal them.
   */
  socketsOf(leaders: readonly number[]): Promise<Map<number, TcpSocket[]>>;
  /** Returns the name of the local program that listens on a port, if it is visible to this user. */
  listenerOn(port: number): Promise<string | undefined>;
}

/** Returns undefined on Windows. */
export function socketSource(): SocketSource | undefined {
  if (process.platform === 'win32') return undefined;
  return existsSync('/proc/net/tcp') ? new ProcSockets() : new LsofSockets();
}

const withoutMapping = (host: string): string => host.replace(/^::ffff:(?=\d+\.)/, '');

function procHost(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  if (bytes.length === 4) return bytes.join('.');
  const address = bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:');
  return withoutMapping(new SocketAddress({ address, family: 'ipv6' }).address);
}

/** Returns the wanted sockets in the text of /proc/net/tcp or tcp6, by inode. */
export function parseProcTable(table: string, isWanted: (inode: string) => boolean): Map<string, TcpSocket> {
  const rows = table.matchAll(/^ *\d+: \w+:(\w{4}) (\w{8}|\w{32}):(\w{4}) (\w\w) \S+ \S+ \S+ +\d+ +\S+ ([1-9]\d*)/gm);
  const sockets = new Map<string, TcpSocket>();
  for (const [, local = '', host = '', port = '', state, inode = ''] of rows) {
    if (!isWanted(inode)) continue;
    const remote = state === '0A' ? undefined : { host: procHost(host), port: Number.parseInt(port, 16) };
    sockets.set(inode, { localPort: Number.parseInt(local, 16), remote });
  }
  return sockets;
}

const procTables = ['/proc/net/tcp', '/proc/net/tcp6'];

function inodesOf(pid: number): string[] {
  const orNothing = <T>(read: () => T[]): T[] => {
    try {
      return read();
    } catch {
      // The process has exited, has closed the descriptor or belongs to another user.
      return [];
    }
  };
  return orNothing(() => readdirSync(`/proc/${pid}/fd`)).flatMap((descriptor) =>
    orNothing(() => /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${descriptor}`))?.slice(1) ?? []),
  );
}

interface Inode {
  socket?: TcpSocket | undefined;
  readonly seenAt: number;
  /** A socket is missing from the tables until it connects, or forever if it does not use TCP. */
  retryAt: number;
}

/** Remembers processes and sockets between calls, because the kernel's tables are slow to read. */
export class ProcSockets implements SocketSource {
  /** The leader that each process descends from, or 0. */
  #owners = new Map<number, number>();
  #inodes = new Map<string, Inode>();

  async socketsOf(leaders: readonly number[]): Promise<Map<number, TcpSocket[]>> {
    const owners = new Map<number, number>();
    const ownerOf = (pid: number): number => {
      if (leaders.includes(pid)) return pid;
      const known = owners.get(pid) ?? this.#owners.get(pid);
      if (known !== undefined) return known;
      // The group identifies an orphan, and the parent identifies a child that has left the group.
      const { parent, group } = readStat(pid);
      return leaders.includes(group) ? group : parent > 0 ? ownerOf(parent) : 0;
    };
    const now = performance.now();
    const inodes = new Map<string, Inode>();
    const owned = new Map(leaders.map((leader): [number, Inode[]] => [leader, []]));
    for (const pid of listIds()) {
      const owner = ownerOf(pid);
      owners.set(pid, owner);
      for (const id of owned.has(owner) ? inodesOf(pid) : []) {
        const inode = inodes.get(id) ?? this.#inodes.get(id) ?? { seenAt: now, retryAt: now };
        inodes.set(id, inode);
        owned.get(owner)?.push(inode);
      }
    }
    [this.#owners, this.#inodes] = [owners, inodes];
    const unknown = new Map([...inodes].filter(([, { socket }]) => !socket));
    for (const path of procTables) {
      if (![...unknown.values()].some(({ socket, retryAt }) => !socket && retryAt <= now)) break;
      const table = parseProcTable(readSystemFile(path), (id) => unknown.has(id));
      for (const [id, inode] of unknown) {
        inode.socket ??= table.get(id);
        if (path === procTables.at(-1)) inode.retryAt = now + Math.min(now - inode.seenAt, 1000);
      }
    }
    return new Map([...owned].map(([leader, some]) => [leader, some.flatMap(({ socket }) => socket ?? [])]));
  }

  async listenerOn(port: number): Promise<string | undefined> {
    const table = parseProcTable(procTables.map(readSystemFile).join('\n'), () => true);
    const listens = (id: string): boolean => table.get(id)?.localPort === port && !table.get(id)?.remote;
    const pid = listIds().find((one) => inodesOf(one).some(listens));
    if (pid === undefined) return undefined;
    // Every Java program has the same name, so ZooKeeper is known by its main class.
    const isZooKeeper = readSystemFile(`/proc/${pid}/cmdline`).includes('\0org.apache.zookeeper.server.');
    return isZooKeeper ? 'zookeeper' : readSystemFile(`/proc/${pid}/comm`);
  }
}

/** Returns the sockets in the output of `lsof -F gcn`, with their process group and program. */
export function parseLsof(output: string): (TcpSocket & { readonly group: number; readonly program: string })[] {
  return output.split(/^p\d+$/m).flatMap((part) => {
    const [group, program = ''] = [/^g(\d+)$/m, /^c(.*)$/m].map((field) => field.exec(part)?.[1]);
    return Array.from(part.matchAll(/^n[^>\n]*?:(\d+)(?:->\[?([^\]\n]+)\]?:(\d+))?$/gm), ([, local, host, port]) => ({
      group: Number(group),
      program,
      localPort: Number(local),
      remote: host === undefined ? undefined : { host: withoutMapping(host), port: Number(port) },
    }));
  });
}

export class LsofSockets implements SocketSource {
  async socketsOf(leaders: readonly number[]): Promise<Map<number, TcpSocket[]>> {
    const sockets = await this.#list(['-a', '-g', leaders.join(','), '-iTCP']);
    return new Map(leaders.map((leader) => [leader, sockets.filter(({ group }) => group === leader)]));
  }

  async listenerOn(port: number): Promise<string | undefined> {
    return (await this.#list([`-iTCP:${port}`, '-sTCP:LISTEN']))[0]?.program;
  }

  async #list(selection: readonly string[]): Promise<ReturnType<typeof parseLsof>> {
    const options = { timeout: 10_000, maxBuffer: 2 ** 24 };
    const { stdout } = await runCommand('lsof', ['-nPw', '-F', 'gcn', ...selection], options).catch(
      (error: { readonly code?: unknown; readonly stdout: string }) => {
        // Exit code 1 means that part of the selection matched nothing.
        if (error.code !== 1) throw error;
        return error;
      },
    );
    return parseLsof(stdout);
  }
}
