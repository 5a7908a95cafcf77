/** Tests that no processes are left running after `dlab` is killed or its terminal is closed. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../../src/common/platform/processes/owned-resources.ts';
import { signal } from '../../../src/common/platform/processes/process-tree.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { processes, type Running, stillRunning, treeOf, untilNone } from '../../support/processes.ts';

const dlab = [process.execPath, join(import.meta.dirname, '../../../src/cli/main.ts')];
/** A script that runs the given command in a pseudo-terminal. Killing the script closes the terminal. */
const terminalScript = `
import os, pty, sys
pid, master = pty.fork()
if pid == 0:
    os.execv(sys.argv[1], sys.argv[1:])
try:
    while data := os.read(master, 4096):
        os.write(1, data)
except OSError:
    pass
`;
/**
 * A lock program that ignores SIGHUP and EOF. The program starts two child processes: one in a new session, and one
 * with an empty environment.
 */
const stubbornLock = `
import json, os, signal, subprocess, sys, time, uuid, redis
signal.signal(signal.SIGHUP, signal.SIG_IGN)
subprocess.Popen(["/bin/sleep", "300"], start_new_session=True)
subprocess.Popen(["/bin/sleep", "300"], env={})
client = redis.Redis.from_url(os.environ["REDIS_URL"])
release = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])"
try:
    for line in sys.stdin:
        request, ok = json.loads(line), True
        if request["op"] == "acquire":
            token = uuid.uuid4().hex
        for attempt in range(6000):
            try:
                if request["op"] == "release":
                    ok = client.eval(release, 1, request["key"], token) == 1
                if request["op"] != "acquire" or client.set(request["key"], token, nx=True, px=request["ttl"]):
                    break
            except redis.RedisError:
                pass
            time.sleep(0.05)
        print(json.dumps({"id": request["id"], "ok": ok}), flush=True)
finally:
    time.sleep(300)
`;
const local = ['--runtime', 'processes'];
const program = ['--command', '/usr/bin/python3 lock.py', ...local];
const search = ['break', 'redis-lock', '--seed', '1', '--seconds', '500', ...program];
const freezingRun = ['run', 'redis-lock', '--scene', 'wrong-release', ...program];

function procFile({ pid }: Running, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

const isFrozenProgram = (one: Running): boolean =>
  one.command.endsWith('lock.py') && /\) T /.test(procFile(one, 'stat'));
const isClient = ({ command }: Running): boolean => command.includes('--inspect-port');

describe('cleanup after dlab ends abruptly', function () {
  this.timeout(600_000);
  let folder: string;
  let started: Running[];

  beforeEach(async () => {
    started = [];
    folder = await temporaryFolder('cleanup');
    // Postgres runs as another user when the tests run as root.
    await chmod(folder, 0o755);
    await mkdir(join(folder, 'tmp'));
    await writeFile(join(folder, 'lock.py'), stubbornLock);
  });
  afterEach(async () => {
    for (const { pid } of remaining()) signal(pid, 'SIGKILL');
    await releaseAll();
  });

  function remaining(): Running[] {
    return [...stillRunning(started), ...processes().filter((one) => procFile(one, 'environ').includes(folder))];
  }

  function start(command: readonly string[]): ChildProcess {
    // Use a separate cache folder, so that other tests cannot clean up anything that this command leaves behind.
    const env = { ...process.env, DISTRIBUTED_LAB_CACHE: join(folder, 'cache'), TMPDIR: join(folder, 'tmp') };
    return spawn(command[0] ?? '', command.slice(1), { cwd: folder, env, stdio: ['ignore', 'pipe', 'ignore'] });
  }

  async function startUntil(command: readonly string[], isReady: (one: Running) => boolean): Promise<ChildProcess> {
    const child = start(command);
    let output = '';
    child.stdout?.on('data', (chunk) => {
      output += chunk;
    });
    assert.ok(child.pid);
    const { pid } = child;
    await untilNone('dlab is not ready', 500_000, () => {
      assert.equal(child.exitCode, null, output);
      started = treeOf(pid);
      return started.some(isReady) ? [] : [output];
    });
    return child;
  }

  function killWatcher(): void {
    for (const { pid, command } of started) if (command.startsWith('/bin/sh -c read')) signal(pid, 'SIGKILL');
  }

  async function assertNothingLeft(): Promise<void> {
    await untilNone('processes are still running', 40_000, remaining);
    const folders = readdirSync(join(folder, 'tmp')).filter((name) => name.startsWith('distributed-lab-'));
    assert.deepEqual(folders, []);
  }

  async function closeTerminal(args: readonly string[], isReady: (one: Running) => boolean): Promise<void> {
    const terminal = await startUntil(['/usr/bin/python3', '-c', terminalScript, ...dlab, ...args], isReady);
    // Kill the cleanup watcher first, to verify that `dlab` cleans up without its help.
    killWatcher();
    terminal.kill('SIGKILL');
    await assertNothingLeft();
  }

  it('cleans up when the terminal closes during dlab break', () =>
    closeTerminal(search, ({ command }) => command === '/bin/sleep 300'));

  itInFullSuite('cleans up when the terminal closes during dlab break while a program is frozen', () =>
    closeTerminal(search, isFrozenProgram),
  );

  it('cleans up when the terminal closes during dlab up with a command', () =>
    closeTerminal(['up', 'redis', ...local, '--', '/bin/sleep', '300'], ({ command }) => command === '/bin/sleep 300'));

  it('cleans up when the terminal closes during dlab run while a program is frozen', () =>
    closeTerminal(freezingRun, isFrozenProgram));

  itInFullSuite('cleans up when the terminal closes during dlab verify', () =>
    closeTerminal(['verify', 'redis-lock', ...local], isClient),
  );

  itInFullSuite('cleans up when the terminal closes during a search with ZooKeeper and Postgres', () =>
    closeTerminal(['break', 'zk-session-pause', '--client', 'reference', ...local], isClient),
  );

  it('stops servers, programs and their children after SIGKILL, without running dlab again', async () => {
    (await startUntil([...dlab, ...freezingRun], isFrozenProgram)).kill('SIGKILL');
    await assertNothingLeft();
  });

  itInFullSuite('stops leftover processes at the next start if the watcher was also killed', async () => {
    const child = await startUntil([...dlab, ...freezingRun], isFrozenProgram);
    killWatcher();
    child.kill('SIGKILL');
    await once(child, 'exit');
    assert.ok(remaining().some(({ command }) => command.endsWith('lock.py')));
    await once(start([...dlab, 'up', 'redis', ...local, '--', 'true']), 'exit');
    await assertNothingLeft();
  });
});
