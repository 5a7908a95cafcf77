/** Kills process trees on Linux, macOS and Windows, and freezes them on Linux and macOS. */
import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { HumanError } from '../../text/errors.ts';
import { text } from '../../text/text.ts';
import { until, within } from '../timeouts.ts';
import { isAlive, type ProcessIdentity } from './process-identity.ts';
import { listIds, readStat } from './procfs.ts';
import { runCommand } from './run-command.ts';
import { releaseSharedMemory } from './shared-memory.ts';

/** Sends a signal. Does nothing if the process has already exited. */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/**
 * Returns the IDs of all descendants of the processes. Process groups are not enough, because each Postgres backend
 * creates its own. Not available on Windows, where `taskkill` handles the whole tree.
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
 * Freezes a process and its descendants. The parent is frozen first so that it cannot spawn more children. Returns the
 * process IDs once every process has stopped.
 */
export async function freezeTree(pid: number): Promise<number[]> {
  signal(pid, 'SIGSTOP');
  await untilStopped(pid);
  const children = await descendants(pid);
  for (const child of children) signal(child, 'SIGSTOP');
  await Promise.all(children.map(untilStopped));
  return [pid, ...children];
}

/**
 * Waits for SIGSTOP to take effect. On a busy machine, a process keeps running until one of its threads is scheduled to
 * handle the signal.
 */
async function untilStopped(pid: number): Promise<void> {
  await until(() => isStopped(pid), { pause: 2, limit: 2000 });
}

async function isStopped(pid: number): Promise<boolean> {
  if (process.platform === 'linux') return threadStates(pid).every((state) => 'TtZX'.includes(state));
  const { stdout } = await runCommand('ps', ['-o', 'state=', '-p', String(pid)], { timeout: 5000 }).catch(() => ({
    stdout: '',
  }));
  return /^([TZ]|$)/.test(stdout.trim());
}

/** Returns the state of each thread from /proc, or an empty array if the process has exited. */
function threadStates(pid: number): string[] {
  try {
    return listIds(pid).map((thread) => readStat(`${pid}/task/${thread}`).state);
  } catch {
    return [];
  }
}

/**
 * Kills a process and all of its descendants. On Linux and macOS, the processes are frozen first so that they appear to
 * die simultaneously.
 */
export async function killTree(pid: number): Promise<void> {
  if (process.platform === 'win32') {
    await runCommand('taskkill', ['/PID', String(pid), '/T', '/F'], { windowsHide: true, timeout: 5000 }).catch(
      () => {},
    );
    return;
  }
  // If this process dies midway, cleanup can find the remaining children only through their parent.
  for (const id of (await freezeTree(pid)).toReversed()) signal(id, 'SIGKILL');
}

/**
 * Kills a child with its descendants, or alone if the system's tools fail, and waits up to 5 s for its exit.
 * @throws HumanError 'not-killed' if the child is still running.
 */
export async function killChild(child: ChildProcess): Promise<void> {
  const { pid } = child;
  if (pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const exited = new Promise((resolve) => child.once('exit', resolve));
  await killTree(pid).catch(() => {});
  // A refusal is emitted as an error. The timeout reports it.
  child.on('error', () => {}).kill('SIGKILL');
  // A survivor must not keep this process alive.
  for (const handle of [child, child.stdout as Socket | null, child.stderr as Socket | null]) handle?.unref();
  await within(5000, exited, () => notKilled(pid));
}

function notKilled(pid: number): HumanError {
  return new HumanError(
    'not-killed',
    text(`Process ${pid} is still running after it was killed.`, `进程 ${pid} 在强制终止后仍在运行。`),
    text('End it in your task manager, then try again.', '请在任务管理器中结束它，然后重试。'),
  );
}

/**
 * Kills a recorded process and its descendants, then waits up to 5 s for it to exit.
 * @returns false if the process had already exited, even if its ID has since been reused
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
  await until(async () => !(await Promise.all(processes.map(isAlive))).includes(true), { pause: 10, limit: 5000 });
}
