/** The container engine that the tests use. */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { cacheFolder } from '../../src/platform/files/cache-folder.ts';
import { asRoot } from './apt.ts';
import { interrupted, onExit } from './cleanup-on-exit.ts';
import { run } from './run-command.ts';

/** Whether an engine answers the `docker` command within 10 s. */
export async function isEngineRunning(): Promise<boolean> {
  return run('docker', ['version', '--format', '{{.Server.Version}}'], { limit: 10_000 }).then(
    () => true,
    () => false,
  );
}

/**
 * Starts Docker's daemon, waits until it answers, and stops it when the script ends.
 * @throws Error with the daemon's last lines when it ends or does not answer within 60 s
 */
export async function startEngine(): Promise<void> {
  await keepAddresses();
  const folder = join(cacheFolder(), 'dockerd');
  mkdirSync(folder, { recursive: true });
  const logFile = join(folder, 'dockerd.log');
  rmSync(logFile, { force: true });
  const log = openSync(logFile, 'a');
  // The socket belongs to root and a group: ours, so that the tests can use it without being root. The service of systemd
  // would give it to a group that one joins at the next login.
  const daemon = ['dockerd', '--group', String(process.getgid?.() ?? 0)];
  const [program = '', ...args] = process.getuid?.() === 0 ? daemon : ['sudo', '-n', ...daemon];
  // A session of its own: Ctrl+C ends the tests first and the daemon after them.
  const child = spawn(program, args, { detached: true, stdio: ['ignore', log, log] });
  let ended = false;
  const exit = new Promise<void>((resolve) => {
    const finish = (): void => {
      ended = true;
      resolve();
    };
    child.once('exit', finish);
    child.once('error', finish);
  });
  onExit(async () => {
    if (ended) return;
    await asRoot(['kill', String(child.pid)], { undoing: true });
    await exit;
  });
  const deadline = performance.now() + 60_000;
  while (!(await isEngineRunning())) {
    interrupted.throwIfAborted();
    if (ended || performance.now() > deadline) {
      const tail = readFileSync(logFile, 'utf8').trimEnd().split('\n').slice(-10).join('\n');
      throw new Error(`dockerd ${ended ? 'ended' : 'did not answer within 60 s'}; ${logFile} says:\n${tail}`);
    }
    await delay(200);
  }
}

/**
 * Lets new network links have no IPv6 address by themselves until the script ends. Each container has such a link, and
 * Chromium gives up whatever it is loading when an address comes or goes.
 */
async function keepAddresses(): Promise<void> {
  const setting = '/proc/sys/net/ipv6/conf/default/addr_gen_mode';
  if (!existsSync(setting)) return;
  const before = readFileSync(setting, 'utf8').trim();
  const set = (mode: string): Promise<string> =>
    asRoot(['sh', '-c', 'echo "$1" > "$2"', 'sh', mode, setting], { undoing: mode === before });
  const none = '1';
  await set(none);
  onExit(async () => void (await set(before)));
}
