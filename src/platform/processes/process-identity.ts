/**
 * Who owns what we start: a process, named by its id and its start time, since ids are used again. What belongs to a
 * process that is no more is a leftover.
 */
import { createHash } from 'node:crypto';
import { readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { readStat, readSystemFile } from './procfs.ts';
import { runCommand } from './run-command.ts';

/** For whom servers are started. */
export interface Owner {
  /** Identifies the editor's window or the command; on labels and records. */
  readonly window: string;
}

/**
 * When a process began. On Linux the kernel's own number, exact: clock ticks since boot ('t123456'). Elsewhere finding it
 * out takes a program, so it is the wall clock in ms ('m1700000000000'), compared with a tolerance.
 */
export type StartTime = string;

/** A process that cannot be mistaken for a later one with the same id. */
export interface ProcessIdentity {
  readonly pid: number;
  readonly start: StartTime;
}

/** The start time on Linux. Undefined for a missing process or a zombie. */
function ticksOf(pid: number): StartTime | undefined {
  const { state, startTicks } = readStat(pid);
  return state === 'Z' || state === 'X' ? undefined : `t${startTicks}`;
}

/**
 * The identity of a process that was started just now; of one that has ended already, one that is never alive.
 * Cheap: one small file on Linux, nothing elsewhere.
 */
export function identify(pid: number): ProcessIdentity {
  return { pid, start: process.platform === 'linux' ? (ticksOf(pid) ?? 't0') : `m${Date.now()}` };
}

/** This process. */
export const self: ProcessIdentity = {
  pid: process.pid,
  start:
    (process.platform === 'linux' && ticksOf(process.pid)) || `m${Math.round(Date.now() - process.uptime() * 1000)}`,
};

/** Start times are this near to what was recorded, ms: `ps` counts in seconds, and recording comes after starting. */
const tolerance = 3000;

/** Whether just this process still runs, for certain. Takes up to a second on Windows, where it has to ask PowerShell. */
export async function isAlive(process: ProcessIdentity): Promise<boolean> {
  return (await runs(process)) === true;
}

/** Whether it is no more, for certain. Where that cannot be told, it is neither dead nor ours to end. */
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
      // Of a process that is not ours to look at, PowerShell tells nothing, and ends well.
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
 * This machine, as far as process ids go: two machines, or two containers on one, must never judge each other's processes.
 * A short digest, since it is put on containers.
 */
export const machine: string = createHash('sha256')
  .update([hostname(), readSystemFile('/etc/machine-id'), pidNamespace()].join('\n'))
  .digest('hex')
  .slice(0, 16);

/** This boot of the machine; '' where that is not known. */
export const boot: string = readSystemFile('/proc/sys/kernel/random/boot_id');
