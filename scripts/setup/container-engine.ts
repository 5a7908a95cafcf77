/** The container engine that the tests use. */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { until } from '../../src/common/platform/timeouts.ts';
import { asRoot } from './apt.ts';
import { interrupted, onExit } from './cleanup-on-exit.ts';
import { run } from './run-command.ts';

/** Returns whether a container engine responds to the `docker` command within 10 s. */
export async function isEngineRunning(): Promise<boolean> {
  return run('docker', ['version', '--format', '{{.Server.Version}}'], { limit: 10_000 }).then(
    () => true,
    () => false,
  );
}

/**
 * Starts the Docker daemon, waits until it is ready, and stops it when the script exits.
 * @throws Error if the daemon exits or does not respond within 60 s. The message includes the end of its log.
 */
export async function startEngine(): Promise<void> {
  await keepAddresses();
  const folder = join(cacheFolder(), 'dockerd');
  mkdirSync(folder, { recursive: true });
  const logFile = join(folder, 'dockerd.log');
  rmSync(logFile, { force: true });
  const log = openSync(logFile, 'a');
  // Assign the Docker socket to the user's current group so that the tests do not need root. Docker's systemd service
  // is unsuitable because it uses a separate group. After joining that group, the user would have to log in again.
  const daemon = ['dockerd', '--group', String(process.getgid?.() ?? 0)];
  const [program = '', ...args] = process.getuid?.() === 0 ? daemon : ['sudo', '-n', ...daemon];
  // Run the daemon in its own session, so that Ctrl+C stops the tests before the daemon.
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
  await until(async () => ended || (await isEngineRunning()), { pause: 200, limit: 60_000, signal: interrupted });
  if (await isEngineRunning()) return;
  const tail = readFileSync(logFile, 'utf8').trimEnd().split('\n').slice(-10).join('\n');
  throw new Error(`dockerd ${ended ? 'exited' : 'did not respond within 60 s'}. Last lines of ${logFile}:\n${tail}`);
}

/**
 * Disables automatic IPv6 addresses on new network interfaces until the script exits. Each container adds an interface,
 * and Chromium aborts its pending requests whenever an address is added or removed.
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
