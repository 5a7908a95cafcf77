/**
 * Postgres uses a small System V shared memory segment to detect a second server on the same data directory. A killed
 * server leaks its segment, and macOS allows only 32 segments in total.
 */
import { runCommand } from './run-command.ts';

/**
 * Removes the segments created by a process that has exited. Does nothing on Windows, which has no System V shared
 * memory.
 */
export async function releaseSharedMemory(pid: number): Promise<void> {
  if (process.platform === 'win32') return;
  const listed = await runCommand('ipcs', ['-m', '-p'], { timeout: 5000 }).catch(() => ({ stdout: '' }));
  for (const line of listed.stdout.split('\n')) {
    // On Linux, the columns are ID, owner, creator PID and last PID. On macOS, the columns are 'm', ID, key, mode,
    // owner, group, creator PID and last PID.
    const columns = line.trim().split(/\s+/);
    const id = columns[0] === 'm' ? columns[1] : columns[0];
    if (columns.at(-2) !== String(pid) || !id) continue;
    await runCommand('ipcrm', ['-m', id], { timeout: 5000 }).catch(() => {});
  }
}
