/** Tells a client that hangs from one that a busy machine keeps waiting. */
import type { SourceLine } from '../../protocol/history.ts';
import type { ClientProcess } from './client-process.ts';
import { cpuWaitTime } from './process-monitor.ts';

/** A main thread that stands still for so long while it has something to do hangs, ms. */
const hanging = 5000;
/** The same where a busy machine kept it from its work, ms: before what it was asked for, or its loading, is given up without a line to blame. */
const longest = 10_000;

/**
 * Watches a client whose main thread has begun to stand still.
 * @param hung told when that has lasted too long, with the line where it stands
 * @returns what ends the watch
 */
export function watchForHang(client: ClientProcess, sourceRoot: string, hung: (line?: SourceLine) => void): () => void {
  const [began, kept] = [performance.now(), cpuWaitTime(client.pid)];
  let asked: Promise<SourceLine | undefined> | undefined;
  const look = (): void => {
    // At the first suspicion: on a busy machine the answer takes seconds, too. It may be ended while it is asked.
    asked ??= Promise.race([client.currentLine(sourceRoot), client.exited.then(() => undefined)]);
    const passed = performance.now() - began;
    const left = Math.min(hanging - passed + (cpuWaitTime(client.pid) - kept), longest - passed);
    if (left <= 0) void asked.then(hung);
    else timer = setTimeout(look, left);
  };
  let timer = setTimeout(look, hanging);
  return () => clearTimeout(timer);
}
