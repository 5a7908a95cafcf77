/**
 * Monitors a client process externally on Linux. This avoids a watchdog thread, which would double the client's startup
 * time. The kernel reports memory usage and kills the client when the lab process exits. The client sends heartbeats
 * from its event loop.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { HealthCheck, memoryOf, sampleInterval } from '../../common/platform/processes/health-check.ts';

/** A command prefix that makes the kernel kill a process when its parent exits. Source: prctl(2), PR_SET_PDEATHSIG. */
export const dieWithParent = ['setpriv', '--pdeathsig', 'KILL'] as const;

/** Memory use is read once per this many heartbeats, and at every sample while the process is blocked. */
const heartbeatsPerMemoryRead = 3;

let possible: boolean | undefined;
/** All monitors share one timer, because a search has dozens of them and each wake-up costs CPU time. */
const samplers = new Set<() => void>();
let timer: NodeJS.Timeout | undefined;

/** Returns whether external monitoring is supported. Minimal systems may lack a compatible `setpriv`. */
export function canMonitor(): boolean {
  const [command, ...options] = dieWithParent;
  possible ??= process.platform === 'linux' && spawnSync(command, [...options, 'true']).status === 0;
  return possible;
}

/**
 * Starts monitoring a process.
 * @param at Returns the event loop's heartbeat count and whether the process is deliberately frozen. Returns undefined
 * while no heartbeat is expected.
 * @returns A function that stops monitoring.
 */
export function monitorProcess(
  pid: number,
  at: () => { readonly turns: number; readonly frozen: boolean } | undefined,
  notify: ConstructorParameters<typeof HealthCheck>[0],
): () => void {
  const watch = new HealthCheck(notify);
  let previousTurns = 0;
  let memory = { bytes: 0, turns: 0 };
  const sample = (): void => {
    const now = at();
    if (!now) return;
    const { turns, frozen } = now;
    const isBlocked = turns === previousTurns && !frozen;
    if (isBlocked || turns - memory.turns >= heartbeatsPerMemoryRead) memory = { bytes: memoryOf(pid), turns };
    previousTurns = turns;
    watch.sample(turns, frozen, memory.bytes);
  };
  samplers.add(sample);
  timer ??= setInterval(() => {
    for (const one of samplers) one();
  }, sampleInterval);
  return () => {
    samplers.delete(sample);
    if (samplers.size > 0) return;
    clearInterval(timer);
    timer = undefined;
  };
}

/**
 * Returns the total time that a process's threads have spent waiting for a CPU, in milliseconds. This delay is
 * caused by machine load rather than by the client's code. The main thread is not enough, because it sleeps while Node
 * 20 compiles TypeScript on another thread. Returns 0 if the system does not provide this statistic.
 * Source: https://docs.kernel.org/scheduler/sched-stats.html#proc-pid-schedstat
 */
export function cpuWaitTime(pid: number | undefined): number {
  const waitOf = (thread: string): number =>
    Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1').split(' ')[1]) / 1e6;
  try {
    return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + waitOf(thread), 0);
  } catch {
    return 0;
  }
}
