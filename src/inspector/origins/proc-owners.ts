/** Finds the owners of connections on Linux. Source: proc_net(5), proc_pid_fd(5) and proc_pid_stat(5). */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import { type FindOwners, type ProcessInfo, portPair } from './process-table.ts';
import { programName } from './program-name.ts';

/** The longest stretch of synchronous reads. They are much cheaper than a thread pool round trip per descriptor. */
const sliceMs = 4;

/** Processes and descriptors disappear at any time, and those of other users are unreadable. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** The socket inode of each port pair in /proc/net/tcp or tcp6 whose peer is 127.0.0.1 or ::1. Closed sockets have 0. */
export function parseProcNet(table: string): [pair: string, inode: number][] {
  const rows = table.matchAll(/^ *\d+: \w+:(\w{4}) \w*(?:0100007F|0{24}01000000):(\w{4})(?: +\S+){6} +(\d+)/gm);
  return Array.from(rows, ([, local = '', remote = '', inode]) => [
    portPair(Number.parseInt(local, 16), Number.parseInt(remote, 16)),
    Number(inode),
  ]);
}

/** Maps descriptor link targets to port pairs. */
async function socketsOf(pairs: ReadonlySet<string>): Promise<Map<string, string>> {
  const sockets = new Map<string, string>();
  // Java uses IPv6 sockets for IPv4 too. The kernel can skip a row while the table changes, hence the second pass.
  for (const table of ['tcp', 'tcp6', 'tcp', 'tcp6']) {
    for (const [pair, inode] of parseProcNet(await readFile(`/proc/net/${table}`, 'latin1').catch(() => ''))) {
      if (inode !== 0 && pairs.has(pair)) sockets.set(`socket:[${inode}]`, pair);
    }
    if (sockets.size >= pairs.size) break;
  }
  return sockets;
}

function highestFirst(folder: string): number[] {
  const entries = ifReadable(() => readdirSync(folder)) ?? [];
  return entries
    .map(Number)
    .filter(Number.isInteger)
    .sort((a, b) => b - a);
}

function* candidates(knownPids: readonly number[]): Generator<number> {
  yield* knownPids;
  yield* highestFirst('/proc').filter((pid) => !knownPids.includes(pid));
}

function describeProcess(pid: number): ProcessInfo {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  const started = stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
  return { pid, started, name: programName(readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')) };
}

/** A child that was just forked shares its parent's sockets until it executes its own program. */
function originalOwner(pid: number, descriptor: number, socket: string): number {
  const parent = ifReadable(() => /^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]);
  return ifReadable(() => readlinkSync(`/proc/${parent}/fd/${descriptor}`)) === socket ? Number(parent) : pid;
}

export const findOwnersInProc: FindOwners = async ({ pairs, knownPids, signal, found }) => {
  const sockets = await socketsOf(pairs);
  if (sockets.size === 0) return;
  let sliceStart = performance.now();
  for (const pid of candidates(knownPids)) {
    for (const descriptor of highestFirst(`/proc/${pid}/fd`)) {
      const target = ifReadable(() => readlinkSync(`/proc/${pid}/fd/${descriptor}`)) ?? '';
      const pair = sockets.get(target);
      const owner = pair && ifReadable(() => describeProcess(originalOwner(pid, descriptor, target)));
      if (owner) {
        found(pair, owner);
        sockets.delete(target);
        if (sockets.size === 0) return;
      }
      if (performance.now() - sliceStart > sliceMs) {
        await setImmediate(undefined, { signal });
        sliceStart = performance.now();
      }
    }
  }
};
