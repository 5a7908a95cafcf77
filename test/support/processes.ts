/** What runs on this machine, from /proc: for tests that prove that nothing of ours is left. */
import { readdirSync, readFileSync } from 'node:fs';

export interface Running {
  readonly pid: number;
  readonly parent: number;
  /** Clock ticks since boot; with the pid it names a process for ever. */
  readonly start: string;
  readonly command: string;
}

/** All processes, without zombies. */
export function processes(): Running[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      try {
        const stat = readFileSync(`/proc/${name}/stat`, 'utf8');
        const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
        if (fields[0] === 'Z' || fields[0] === 'X') return [];
        const command = readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
        return [{ pid: Number(name), parent: Number(fields[1]), start: fields[19] ?? '', command }];
      } catch {
        // It ended while we looked.
        return [];
      }
    });
}

/** A process's descendants, itself included. */
export function treeOf(root: number): Running[] {
  const all = processes();
  const found = all.filter(({ pid }) => pid === root);
  for (const one of found) found.push(...all.filter(({ parent }) => parent === one.pid));
  return found;
}

/** Those of `before` that still run. */
export function stillRunning(before: readonly Running[]): Running[] {
  const now = new Set(processes().map(({ pid, start }) => `${pid} ${start}`));
  return before.filter(({ pid, start }) => now.has(`${pid} ${start}`));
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
