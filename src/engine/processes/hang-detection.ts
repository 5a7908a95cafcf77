/** Distinguishes a hung client from one that is waiting for CPU time on a busy machine. */
import type { SourceLine } from '../../protocol/history.ts';
import type { ClientProcess } from './client-process.ts';
import { cpuWaitTime } from './process-monitor.ts';

/**
 * How long a main thread may be blocked before it is considered hung, in milliseconds. Time spent waiting for a CPU is
 * excluded.
 */
const hanging = 5000;
/**
 * How long a main thread may be blocked in total, including time spent waiting for a CPU, in milliseconds. This limit
 * is shorter than the operation and load timeouts, because those timeouts cannot report a source line.
 */
const longest = 10_000;

/**
 * Watches a client whose main thread has just blocked.
 * @param hung Called with the current source line if the thread stays blocked for too long.
 * @param isLoading Whether the client is importing its code. An import blocks the thread, so only its own time counts.
 * @returns A function that stops watching.
 */
export function watchForHang(
  client: ClientProcess,
  sourceRoot: string,
  hung: (line?: SourceLine) => void,
  isLoading = false,
): () => void {
  const [began, initialWait] = [performance.now(), cpuWaitTime(client.pid)];
  let currentLine: Promise<SourceLine | undefined> | undefined;
  const check = (): void => {
    // Look up the current source line early, because the lookup can take seconds on a busy machine. Stop waiting for
    // the result if the client exits.
    currentLine ??= Promise.race([client.currentLine(sourceRoot), client.exited.then(() => undefined)]);
    const passed = performance.now() - began;
    const left = Math.min(
      hanging - passed + (cpuWaitTime(client.pid) - initialWait),
      isLoading ? hanging : longest - passed,
    );
    if (left <= 0) void currentLine.then(hung);
    else timer = setTimeout(check, left);
  };
  let timer = setTimeout(check, hanging);
  return () => clearTimeout(timer);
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
