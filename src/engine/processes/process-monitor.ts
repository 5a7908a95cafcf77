/**
 * Watches over a client from outside, on Linux: a worker thread inside costs as much as all the rest of its start. The kernel ends
 * the client with the lab process, whatever it does, and tells its memory; its turns it tells itself.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { HealthCheck, memoryOf, sampleInterval } from '../../platform/processes/health-check.ts';

/** Has the kernel end what follows when its parent ends. Source: prctl(2), PR_SET_PDEATHSIG. */
export const dieWithParent = ['setpriv', '--pdeathsig', 'KILL'] as const;

let possible: boolean | undefined;

/** Whether that can be done here; a small system may have another `setpriv`, or none. */
export function canMonitor(): boolean {
  const [command, ...options] = dieWithParent;
  possible ??= process.platform === 'linux' && spawnSync(command, [...options, 'true']).status === 0;
  return possible;
}

/**
 * Looks at a process from now on.
 * @param at its turns so far, and whether it was told to stand still; undefined before its first turn
 * @returns what ends that
 */
export function monitorProcess(
  pid: number,
  at: () => { readonly turns: number; readonly frozen: boolean } | undefined,
  notify: ConstructorParameters<typeof HealthCheck>[0],
): () => void {
  const watch = new HealthCheck(notify);
  const timer = setInterval(() => {
    const now = at();
    if (now) watch.sample(now.turns, now.frozen, memoryOf(pid));
  }, sampleInterval);
  return () => clearInterval(timer);
}

/**
 * How long the main thread of a process has stood ready and had no processor, ms: a busy machine kept it, and not its code.
 * 0 where the system does not tell. Source: https://docs.kernel.org/scheduler/sched-stats.html#proc-pid-schedstat
 */
export function cpuWaitTime(pid: number | undefined): number {
  try {
    return Number(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'latin1').split(' ')[1]) / 1e6;
  } catch {
    return 0;
  }
}
