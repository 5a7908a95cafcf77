/** Finds the owners of connections on Linux. Source: proc_net(5), proc_pid_fd(5) and proc_pid_stat(5). */
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync, readSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { readStat, readSystemFile } from '../../common/platform/processes/procfs.ts';
import { type FindOwners, type OwnerSearch, type ProcessInfo, portPair } from './process-table.ts';
import { programName } from './program-name.ts';

/**
 * The amount of CPU time that the search may use before yielding to the event loop. The search needs hundreds of small
 * reads from /proc. These reads are synchronous, because asynchronous reads would take seconds on a busy machine.
 */
const sliceMicroseconds = 8000;

/** Ignores read errors, because processes and descriptors can disappear at any time or belong to another user. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/**
 * Parses /proc/net/tcp or /proc/net/tcp6. Returns the port pair and inode for each socket connected to 127.0.0.1 or
 * ::1. Closed sockets have an inode of 0.
 */
export function parseProcNet(table: string): [pair: string, inode: number][] {
  const rows = table.matchAll(/^ *\d+: \w+:(\w{4}) \w*(?:0100007F|0{24}01000000):(\w{4})(?: +\S+){6} +(\d+)/gm);
  return Array.from(rows, ([, local = '', remote = '', inode]) => [
    portPair(Number.parseInt(local, 16), Number.parseInt(remote, 16)),
    Number(inode),
  ]);
}

/** Reads a file in chunks, each of which ends at a line boundary. */
function* pagesOf(file: string): Generator<string> {
  const descriptor = ifReadable(() => openSync(file, 'r'));
  if (descriptor === undefined) return;
  try {
    const buffer = Buffer.allocUnsafe(16 * 1024);
    let rest = '';
    for (let size = readSync(descriptor, buffer); size > 0; size = readSync(descriptor, buffer)) {
      const text = rest + buffer.toString('latin1', 0, size);
      const end = text.lastIndexOf('\n') + 1;
      rest = text.slice(end);
      yield text.slice(0, end);
    }
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Maps socket names to port pairs. The names have the form 'socket:[inode]', matching the symbolic links in
 * /proc/<pid>/fd.
 */
function* socketsOf(pairs: ReadonlySet<string>): Generator<void, Map<string, string>> {
  const sockets = new Map<string, string>();
  // Include tcp6, because Java uses IPv6 sockets even for IPv4. Read each table twice, because the kernel can skip a
  // row while the table is changing.
  for (const table of ['tcp', 'tcp6', 'tcp', 'tcp6']) {
    for (const page of pagesOf(`/proc/net/${table}`)) {
      for (const [pair, inode] of parseProcNet(page)) {
        if (inode !== 0 && pairs.has(pair)) sockets.set(`socket:[${inode}]`, pair);
      }
      if (sockets.size >= pairs.size) return sockets;
      yield;
    }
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
  const others = highestFirst('/proc').filter((pid) => !knownPids.includes(pid));
  // Search the newest processes first. PIDs wrap around, so count down from the most recently assigned PID.
  const newest = Number(readSystemFile('/proc/loadavg').split(' ')[4]) || 0;
  yield* others.filter((pid) => pid <= newest);
  yield* others.filter((pid) => pid > newest);
}

function describeProcess(pid: number): ProcessInfo {
  const { parent, startTicks: started = '' } = readStat(pid);
  const commandLine = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  return { pid, started, parent, commandLine, name: programName(commandLine.split('\0')) };
}

/**
 * Returns the PID of the process that opened a socket. A forked child shares its parent's sockets until it calls exec.
 * If both processes have the socket open, the parent is therefore the owner.
 */
function originalOwner(pid: number, descriptor: number, socket: string): number {
  const { parent } = readStat(pid);
  return ifReadable(() => readlinkSync(`/proc/${parent}/fd/${descriptor}`)) === socket ? parent : pid;
}

/** Searches for the socket owners, yielding after each step so that the caller can pause the search. */
function* searchSteps({ pairs, knownPids, found }: OwnerSearch): Generator<void> {
  const sockets = yield* socketsOf(pairs);
  if (sockets.size === 0) return;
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
      yield;
    }
  }
}

export const findOwnersInProc: FindOwners = async (search) => {
  let sliceStart = process.cpuUsage();
  for (const _step of searchSteps(search)) {
    const { user, system } = process.cpuUsage(sliceStart);
    if (user + system < sliceMicroseconds) continue;
    await setImmediate(undefined, { signal: search.signal });
    sliceStart = process.cpuUsage();
  }
};
