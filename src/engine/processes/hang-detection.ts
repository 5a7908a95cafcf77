/** Distinguishes a hung client from one that is waiting for CPU time on a busy machine. */
import type { SourceLine } from '../../common/protocol/history.ts';
import type { ClientProcess } from './client-process.ts';
import { cpuWaitTime } from './process-monitor.ts';

/**
 * How long a main thread may be blocked before it is considered hung, in milliseconds. Time spent waiting for a CPU is
 * excluded.
 */
const hanging = 5000;

export interface HangWatch {
  /** Resolves when the thread is found to be hung or the watch is stopped. */
  readonly settled: Promise<void>;
  stop(): void;
}

/**
 * Watches a client whose main thread has just blocked.
 * @param hung Called with the current source line if the thread stays blocked for too long.
 */
export function watchForHang(
  client: Pick<ClientProcess, 'pid' | 'currentLine' | 'exited'>,
  sourceRoot: string,
  hung: (line?: SourceLine) => void,
  { limit = hanging, waitTime = cpuWaitTime } = {},
): HangWatch {
  const { promise: settled, resolve } = Promise.withResolvers<void>();
  let isStopped = false;
  const overdue = async (): Promise<void> => {
    const line = await Promise.race([client.currentLine(sourceRoot), client.exited.then(() => undefined)]);
    // The lookup can take seconds, during which the thread may resume.
    if (!isStopped) hung(line);
    resolve();
  };
  const cancel = watchLoading([client], limit, () => void overdue(), waitTime);
  return {
    settled,
    stop() {
      isStopped = true;
      cancel();
      resolve();
    },
  };
}

/**
 * Calls `late` after `limit` milliseconds, excluding the time that the slowest client spent waiting for a CPU.
 * @returns A function that stops watching.
 */
export function watchLoading(
  clients: Iterable<Pick<ClientProcess, 'pid'>>,
  limit: number,
  late: () => void,
  waitTime: typeof cpuWaitTime = cpuWaitTime,
): () => void {
  const began = performance.now();
  const initialWaits = [...clients].map(({ pid }) => ({ pid, initial: waitTime(pid) }));
  const check = (): void => {
    const waited = Math.max(0, ...initialWaits.map(({ pid, initial }) => waitTime(pid) - initial));
    const left = limit + waited - (performance.now() - began);
    if (left <= 0) late();
    else timer = setTimeout(check, left);
  };
  let timer = setTimeout(check, limit);
  return () => clearTimeout(timer);
}
