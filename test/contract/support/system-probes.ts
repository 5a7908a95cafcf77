/** Reads system state from the kernel and the container engine, independently of the code under test. */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { promisify } from 'node:util';

const run = promisify(execFile);

interface Listening {
  readonly address: string;
  readonly port: number;
  readonly inode: string;
}

interface Connected extends Listening {
  /** The remote port. */
  readonly remote: number;
}

/** Returns the TCP sockets in a state ('0A' is listening, '01' is established), from /proc/net/tcp and tcp6. */
function sockets(state: '0A' | '01'): Connected[] {
  const port = (address: string): number => Number.parseInt(address.split(':')[1] ?? '', 16);
  return ['tcp', 'tcp6'].flatMap((family) =>
    readFileSync(`/proc/net/${family}`, 'utf8')
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => line.trim().split(/\s+/))
      .filter((fields) => fields[3] === state)
      .map(([, local = '', remote = '', , , , , , , inode = '']) => {
        return { address: local.split(':')[0] ?? '', port: port(local), remote: port(remote), inode };
      }),
  );
}

/** Returns all listening TCP sockets. */
export function listening(): Listening[] {
  return sockets('0A');
}

/** Returns the connections between two sets of processes, formatted as 'port-port'. */
export function connectionsBetween(these: readonly number[], those: readonly number[]): string[] {
  const all = sockets('01');
  const endsOf = (pids: readonly number[]): Connected[] => {
    const inodes = new Set(pids.flatMap((pid) => [...socketsOf(pid)]));
    return all.filter(({ inode }) => inodes.has(inode));
  };
  const others = new Set(endsOf(those).map(({ port, remote }) => `${remote}-${port}`));
  return endsOf(these)
    .map(({ port, remote }) => `${port}-${remote}`)
    .filter((ends) => others.has(ends));
}

/** Matches 127.0.0.0/8, its IPv4-mapped IPv6 form and ::1 in the notation of /proc. */
const loopback = /^(0{16}FFFF0000)?[0-9A-F]{6}7F$|^0{24}01000000$/;

export function isLoopback({ address }: Listening): boolean {
  return loopback.test(address);
}

function socketsOf(pid: number): Set<string> {
  const tried = <T>(look: () => T, otherwise: T): T => {
    try {
      return look();
    } catch {
      return otherwise;
    }
  };
  // A file descriptor may be closed after it is listed. For example, when this process lists its own descriptors, the
  // list includes the temporary descriptor that `readdirSync` opened.
  const files = tried(() => readdirSync(`/proc/${pid}/fd`), []);
  const links = files.map((fd) => tried(() => readlinkSync(`/proc/${pid}/fd/${fd}`), ''));
  return new Set(links.flatMap((link) => /^socket:\[(\d+)\]$/.exec(link)?.[1] ?? []));
}

/** Returns the PID that is listening on a port, or the lowest PID if child processes have inherited the socket. */
export function pidListeningOn(port: number): number | undefined {
  const inodes = new Set(
    listening()
      .filter((socket) => socket.port === port)
      .map(({ inode }) => inode),
  );
  if (inodes.size === 0) return undefined;
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const found = pids.map(Number).filter((pid) => [...socketsOf(pid)].some((inode) => inodes.has(inode)));
  return found.length > 0 ? Math.min(...found) : undefined;
}

/** Returns a process's listening sockets. */
export function socketsListenedOnBy(pid: number): Listening[] {
  const inodes = socketsOf(pid);
  return listening().filter(({ inode }) => inodes.has(inode));
}

/**
 * Returns the sockets on a port, and the other listening sockets of the process that owns them. Only root can find the
 * process behind a container's port.
 */
export function socketsOfServerOn(port: number): Listening[] {
  return [...listening().filter((socket) => socket.port === port), ...socketsListenedOnBy(pidListeningOn(port) ?? 0)];
}

/** Returns the temporary folders of the server with this ID. */
export function foldersOf(id: string): string[] {
  return readdirSync(tmpdir()).filter((name) => name.startsWith(`distributed-lab-${id}-`));
}

/** Runs the docker command. */
export async function docker(...args: string[]): Promise<string> {
  const { stdout } = await run('docker', args, { timeout: 30_000 });
  return stdout.trim();
}

/** Returns the IDs of a window's containers, including stopped ones. */
export async function containersOf(window: string): Promise<string[]> {
  const ids = await docker('ps', '-aq', '--no-trunc', '--filter', `label=distributed-lab.window=${window}`);
  return ids === '' ? [] : ids.split('\n');
}

/** Returns the IDs of a window's networks. */
export async function networksOf(window: string): Promise<string[]> {
  const ids = await docker('network', 'ls', '-q', '--no-trunc', '--filter', `label=distributed-lab.window=${window}`);
  return ids === '' ? [] : ids.split('\n');
}

/** Kills the window's container that publishes the given port. */
export async function endContainer(window: string, port: number): Promise<void> {
  // Podman has no `publish` filter.
  const listing = await docker(
    'ps',
    '--filter',
    `label=distributed-lab.window=${window}`,
    '--format',
    '{{.ID}} {{.Ports}}',
  );
  const id = listing
    .split('\n')
    .find((line) => line.includes(`:${port}->`))
    ?.split(' ')[0];
  if (!id) throw new Error(`no container publishes ${port}`);
  await docker('kill', id);
}
