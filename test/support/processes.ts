/** Lists running processes from /proc, for tests that check for leftovers. */
import { readdirSync, readFileSync } from 'node:fs';
import { until } from '../../src/common/platform/timeouts.ts';

export interface Running {
  readonly pid: number;
  readonly parent: number;
  /** Start time in clock ticks since boot. Together with the PID, it identifies a process even if the PID is reused. */
  readonly start: string;
  readonly command: string;
}

type Alive = Omit<Running, 'command'>;

/** Returns the process's details, or an empty array if it has exited or is a zombie. */
function aliveOf(pid: number): Alive[] {
  return read(pid, 'stat').flatMap((stat) => {
    const [state, parent, ...others] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return state === 'Z' || state === 'X' ? [] : [{ pid, parent: Number(parent), start: others[17] ?? '' }];
  });
}

function withCommand(one: Alive): Running[] {
  return read(one.pid, 'cmdline').map((line) => ({ ...one, command: line.replaceAll('\0', ' ').trim() }));
}

function read(pid: number, file: string): string[] {
  try {
    return [readFileSync(`/proc/${pid}/${file}`, 'utf8')];
  } catch {
    // The process has already exited.
    return [];
  }
}

function allAlive(): Alive[] {
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? aliveOf(Number(name)) : []));
}

/** Returns all processes except zombies. */
export function processes(): Running[] {
  return allAlive().flatMap(withCommand);
}

/** Returns a process and its descendants. */
export function treeOf(root: number): Running[] {
  const all = allAlive();
  const found = all.filter(({ pid }) => pid === root);
  for (const one of found) found.push(...all.filter(({ parent }) => parent === one.pid));
  return found.flatMap(withCommand);
}

/** Returns the processes in `before` that are still running. */
export function stillRunning(before: readonly Running[]): Running[] {
  return before.filter(({ pid, start }) => aliveOf(pid).some((now) => now.start === start));
}

/**
 * Calls `poll` every 20 ms until its result is empty, and returns the elapsed milliseconds.
 * @throws Error if any items remain after `limit` ms. The message lists them.
 */
export async function untilNone<T>(
  what: string,
  limit: number,
  poll: () => readonly T[] | Promise<readonly T[]>,
): Promise<number> {
  const began = performance.now();
  let left: readonly T[] = [];
  const isEmpty = async (): Promise<boolean> => {
    left = await poll();
    return left.length === 0;
  };
  if (await until(isEmpty, { pause: 20, limit })) return performance.now() - began;
  throw new Error(`${what}, after ${limit} ms: ${JSON.stringify(left, null, 2)}`);
}
