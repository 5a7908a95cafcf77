/**
 * Postgres keeps a few bytes of System V shared memory, to notice a second server on its data. One that is killed leaves
 * them, and macOS has room for 32 of such segments in all.
 */
import { runCommand } from './run-command.ts';

/** Removes the segments that a process, which has ended, had made. Does nothing on Windows, which has no such thing. */
export async function releaseSharedMemory(pid: number): Promise<void> {
  if (process.platform === 'win32') return;
  const listed = await runCommand('ipcs', ['-m', '-p'], { timeout: 5000 }).catch(() => ({ stdout: '' }));
  for (const line of listed.stdout.split('\n')) {
    // Linux: id, owner, creator, last user. macOS: 'm', id, key, mode, owner, group, creator, last user.
    const columns = line.trim().split(/\s+/);
    const id = columns[0] === 'm' ? columns[1] : columns[0];
    if (columns.at(-2) !== String(pid) || !id) continue;
    await runCommand('ipcrm', ['-m', id], { timeout: 5000 }).catch(() => {});
  }
}
