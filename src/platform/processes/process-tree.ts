/** Ending and freezing processes with all their children, on Linux, macOS and Windows. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ProcessIdentity } from './process-identity.ts';
import { isAlive } from './process-identity.ts';
import { listIds, readStat } from './procfs.ts';
import { runCommand } from './run-command.ts';
import { releaseSharedMemory } from './shared-memory.ts';

/** Sends a signal; a process that is gone is no error. */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/**
 * Ids of all descendants of these processes. A process group would not do: each of Postgres's backends makes its own.
 * Not for Windows, where ending a process ends its tree.
 */
export async function descendants(...pids: number[]): Promise<number[]> {
  const parents = process.platform === 'linux' ? parentsFromProc() : await parentsFromPs();
  const found: number[] = [];
  const queue = [...pids];
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
    for (const [child, parent] of parents) {
      if (parent !== next || pids.includes(child)) continue;
      found.push(child);
      queue.push(child);
    }
  }
  return found;
}

function parentsFromProc(): [child: number, parent: number][] {
  return listIds().map((pid) => [pid, readStat(pid).parent]);
}

async function parentsFromPs(): Promise<[child: number, parent: number][]> {
  const { stdout } = await runCommand('ps', ['-axo', 'pid=,ppid='], { timeout: 5000 });
  return stdout
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/).map(Number) as [number, number]);
}

/**
 * Freezes a process and its descendants, the parent first so that it cannot make more. Resolves when none of them runs any
 * more. Returns all their ids.
 */
export async function freezeTree(pid: number): Promise<number[]> {
  signal(pid, 'SIGSTOP');
  await untilStopped(pid);
  const children = await descendants(pid);
  for (const child of children) signal(child, 'SIGSTOP');
  await Promise.all(children.map(untilStopped));
  return [pid, ...children];
}

/** On a busy machine a process runs on for a while after SIGSTOP is sent: one of its threads has to get its turn to take it. */
async function untilStopped(pid: number): Promise<void> {
  const limit = performance.now() + 2000;
  while (!(await isStopped(pid)) && performance.now() < limit) await delay(2);
}

async function isStopped(pid: number): Promise<boolean> {
  if (process.platform === 'linux') return threadStates(pid).every((state) => 'TtZX'.includes(state));
  const { stdout } = await runCommand('ps', ['-o', 'state=', '-p', String(pid)], { timeout: 5000 }).catch(() => ({
    stdout: '',
  }));
  return /^([TZ]|$)/.test(stdout.trim());
}

/** The state of each thread, as /proc has it; none for a process that is gone. */
function threadStates(pid: number): string[] {
  try {
    return listIds(pid).map((thread) => readStat(`${pid}/task/${thread}`).state);
  } catch {
    return [];
  }
}

/** SIGKILL to a process and all its descendants, at once as far as anybody can tell. */
export async function killTree(pid: number): Promise<void> {
  if (process.platform === 'win32') {
    await runCommand('taskkill', ['/PID', String(pid), '/T', '/F'], { windowsHide: true, timeout: 5000 }).catch(
      () => {},
    );
    return;
  }
  for (const id of await freezeTree(pid)) signal(id, 'SIGKILL');
}

/**
 * Ends a recorded process with its descendants and waits, up to 5 s, until it is gone.
 * @returns whether there was anything to end; false also when the id belongs to another process by now
 */
export async function killRecordedProcess(target: ProcessIdentity): Promise<boolean> {
  if (!(await isAlive(target))) return false;
  await killTree(target.pid);
  await waitForExit([target]);
  await releaseSharedMemory(target.pid);
  return true;
}

/** Waits up to 5 s until none of the processes is alive. */
export async function waitForExit(processes: readonly ProcessIdentity[]): Promise<void> {
  for (let left = 500; left > 0 && (await Promise.all(processes.map(isAlive))).includes(true); left--) await delay(10);
}
