/**
 * Starts a watcher process that cleans up after the current process exits. Cleanup runs even if the current process is
 * killed with SIGKILL.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { self } from '../../../common/platform/processes/process-identity.ts';

const entry = join(import.meta.dirname, import.meta.filename.endsWith('.ts') ? 'cleanup-main.ts' : 'cleanup.mjs');
/**
 * A shell script that waits for stdin to close and then runs the cleanup command. Waiting in a shell avoids starting
 * Node unless cleanup is needed.
 */
const waitThenRun = 'read -r line; exec "$@"';

/**
 * Starts the watcher. Does nothing on Windows, where libuv's job object terminates child processes together with their
 * parent.
 * @param record the absolute path of the file that lists this process's resources
 * @returns a function that stops the watcher without any cleanup
 */
export function startCleanupWatcher(record: string): () => Promise<void> {
  if (process.platform === 'win32') return async () => {};
  const command = [process.execPath, entry, record, String(self.pid), self.start];
  const watcher = spawn('/bin/sh', ['-c', waitThenRun, 'distributed-lab-cleanup', ...command], {
    cwd: '/',
    // Detach the watcher so that it does not receive terminal signals or signals sent to this process group.
    detached: true,
    // If sh is Bash, TMOUT would make `read` time out, and SHELLOPTS could make the shell exit before running the
    // cleanup.
    env: { ...process.env, TMOUT: undefined, SHELLOPTS: undefined, NODE_OPTIONS: undefined, ELECTRON_RUN_AS_NODE: '1' },
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  // A failure to start the watcher is not fatal. Leftover resources are also removed the next time Distributed Lab
  // starts.
  const ended = new Promise((resolve) => watcher.once('exit', resolve).on('error', resolve));
  watcher.unref();
  return async () => {
    if (watcher.pid === undefined) return;
    watcher.ref();
    watcher.kill('SIGKILL');
    await ended;
  };
}
