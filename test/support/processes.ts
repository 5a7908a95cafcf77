/** What runs on this machine, from /proc: for tests that prove that nothing of ours is left. */
import { readdirSync, readFileSync } from 'node:fs';

export interface Running {
  readonly pid: number;
  readonly parent: number;
  /** Clock ticks since boot; with the pid it names a process for ever. */
  readonly start: string;
  readonly command: string;
}

type Alive = Omit<Running, 'command'>;

/** Nothing where the process has ended, or is a zombie. */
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
    // It ended while we looked.
    return [];
  }
}

function allAlive(): Alive[] {
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? aliveOf(Number(name)) : []));
}

/** All processes, without zombies. */
export function processes(): Running[] {
  return allAlive().flatMap(withCommand);
}

/** A process's descendants, itself included. */
export function treeOf(root: number): Running[] {
  const all = allAlive();
  const found = all.filter(({ pid }) => pid === root);
  for (const one of found) found.push(...all.filter(({ parent }) => parent === one.pid));
  return found.flatMap(withCommand);
}

/** Those of `before` that still run. */
export function stillRunning(before: readonly Running[]): Running[] {
  return before.filter(({ pid, start }) => aliveOf(pid).some((now) => now.start === start));
}

/**
 * Looks again every 20 ms until `look` finds nothing.
 * @throws Error with what is left after `limit` ms
 */
export async function untilNone<T>(
  what: string,
  limit: number,
  look: () => readonly T[] | Promise<readonly T[]>,
): Promise<number> {
  const began = performance.now();
  for (;;) {
    const left = await look();
    if (left.length === 0) return performance.now() - began;
    if (performance.now() - began > limit)
      throw new Error(`${what}, after ${limit} ms: ${JSON.stringify(left, null, 2)}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
