/**
 * Identifies the process that owns a resource. An identity includes the start time, because process IDs are reused.
 * Resources whose owner has exited are leftovers.
 */
import { createHash } from 'node:crypto';
import { readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { readStat, readSystemFile } from './procfs.ts';
import { runCommand } from './run-command.ts';

/** The editor window or CLI command for which servers are started. */
export interface Owner {
  /** The ID of the window or command, as used in labels and records. */
  readonly window: string;
}

/**
 * A process's start time. On Linux, this is the kernel's exact value in clock ticks since boot ('t123456'). Other
 * systems require an external command to look it up, so they use wall-clock milliseconds ('m1700000000000'), compared
 * with a tolerance.
 */
export type StartTime = string;

/** An identity that distinguishes a process from a later one with the same ID. */
export interface ProcessIdentity {
  readonly pid: number;
  readonly start: StartTime;
}

/** Returns the start time on Linux, or undefined for a missing process or a zombie. */
function ticksOf(pid: number): StartTime | undefined {
  const { state, startTicks } = readStat(pid);
  return state === 'Z' || state === 'X' ? undefined : `t${startTicks}`;
}

/**
 * Returns the identity of a newly started process. If the process has already exited, the identity matches no live
 * process. This is cheap, since it reads one small file on Linux and does no I/O elsewhere.
 */
export function identify(pid: number): ProcessIdentity {
  return { pid, start: process.platform === 'linux' ? (ticksOf(pid) ?? 't0') : `m${Date.now()}` };
}

/** The identity of this process. */
export const self: ProcessIdentity = {
  pid: process.pid,
  start:
    (process.platform === 'linux' && ticksOf(process.pid)) || `m${Math.round(Date.now() - process.uptime() * 1000)}`,
};

/**
 * Allowed difference between recorded and actual start times, in milliseconds. `ps` reports whole seconds, and a
 * process is recorded shortly after it starts.
 */
const tolerance = 3000;

/**
 * Returns whether the process is definitely still running. Takes up to a second on Windows, where it uses PowerShell.
 */
export async function isAlive(process: ProcessIdentity): Promise<boolean> {
  return (await runs(process)) === true;
}

/**
 * Returns whether the process has definitely exited. A process in an unknown state counts as neither dead nor alive, so
 * cleanup leaves it alone.
 */
export async function isDead(process: ProcessIdentity): Promise<boolean> {
  return (await runs(process)) === false;
}

async function runs({ pid, start }: ProcessIdentity): Promise<boolean | undefined> {
  if (start.startsWith('t')) return ticksOf(pid) === start;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  const began = await wallClockStart(pid);
  return began === undefined ? undefined : Math.abs(began - Number(start.slice(1))) <= tolerance;
}

async function wallClockStart(pid: number): Promise<number | undefined> {
  const limits = { timeout: 5000, windowsHide: true };
  try {
    if (process.platform === 'win32') {
      const script = `([DateTimeOffset](Get-Process -Id ${pid}).StartTime).ToUnixTimeMilliseconds()`;
      const { stdout } = await runCommand(
        'powershell.exe',
        ['-NoProfile', '-NonInteractive', '-Command', script],
        limits,
      );
      // If access to the process is denied, PowerShell prints no start time but still exits successfully.
      return Number(stdout.trim()) || undefined;
    }
    const { stdout } = await runCommand('ps', ['-o', 'lstart=', '-p', String(pid)], {
      ...limits,
      env: { ...process.env, LC_ALL: 'C' },
    });
    const began = Date.parse(stdout.trim());
    return Number.isNaN(began) ? undefined : began;
  } catch {
    return undefined;
  }
}

function pidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    return '';
  }
}

/**
 * Identifies this machine and PID namespace, so that process IDs from another machine or container are never looked up
 * here. It is a short digest because it is used in container labels.
 */
export const machine: string = createHash('sha256')
  .update([hostname(), readSystemFile('/etc/machine-id'), pidNamespace()].join('\n'))
  .digest('hex')
  .slice(0, 16);

/** The ID of the current boot, or an empty string if it is unavailable. */
export const boot: string = readSystemFile('/proc/sys/kernel/random/boot_id');
