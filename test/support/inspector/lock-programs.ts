/** Runs real lock libraries as separate processes that acquire and release a lock on request. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { libraries } from '../../../src/common/course/library-list.ts';
import { commandOf } from '../../../src/common/workspace/programming-languages.ts';
import { buildLibraryClient } from '../../../src/engine/toolchains/build.ts';

export interface LockProgram {
  readonly pid: number | undefined;
  /** Resolves once the program has acquired the lock. The `ttl` argument has no effect on ZooKeeper locks. */
  acquire(key: string, ttl?: number): Promise<void>;
  /** Releases the lock. Resolves to false if the library reports that the lock had been lost. */
  release(key: string): Promise<boolean>;
  signal(signal: NodeJS.Signals): void;
  /** Kills the process and waits for it to exit. */
  stop(): Promise<void>;
}

const file = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
export const python: string = process.platform === 'linux' ? '/usr/bin/python3' : 'python3';

const kazoo = `
import json, os, sys
from kazoo.client import KazooClient
client = KazooClient(os.environ["ZOOKEEPER_HOSTS"], timeout=int(os.environ["ZOOKEEPER_SESSION_TIMEOUT"]) / 1000)
client.start(60)
for line in sys.stdin:
    request = json.loads(line)
    if request["op"] == "acquire":
        lock = getattr(client, sys.argv[1])(request["key"])
    print(json.dumps({"id": request["id"], "ok": getattr(lock, request["op"])()}), flush=True)
client.stop()
`;

const installed: Readonly<Record<string, readonly [string, ...string[]]>> = {
  ioredis: [process.execPath, file('../../../src/libraries/redis-semaphore/lock.mjs')],
  'redis-py': [python, file('../../../src/libraries/redis-py/lock.py')],
  kazoo: [python, '-c', kazoo, 'WriteLock'],
  'kazoo-read': [python, '-c', kazoo, 'ReadLock'],
};

/**
 * Returns a program's command line. The first call for a library downloads and builds it.
 * @param name 'ioredis' (which prefixes keys with 'mutex:'), 'kazoo', 'kazoo-read', or a lock library in src/libraries
 */
export async function lockProgramCommand(name: string): Promise<readonly [string, ...string[]]> {
  const command = installed[name];
  if (command) return command;
  const library = libraries.find(({ id }) => id === name);
  if (!library) throw new Error(`Unknown lock program: ${name}`);
  return commandOf(await buildLibraryClient(library, () => {}, AbortSignal.timeout(600_000)));
}

/**
 * Starts a lock program.
 * @param environment the sandbox's variables, which are added to this process's environment
 */
export async function startLockProgram(
  name: string,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<LockProgram> {
  const [program, ...args] = await lockProgramCommand(name);
  const child = spawn(program, args, { env: { ZOOKEEPER_SESSION_TIMEOUT: '30000', ...process.env, ...environment } });
  let errors = '';
  const record = (error: unknown): void => {
    errors = `${errors}${error}`.slice(-4000);
  };
  child.on('error', record);
  child.stdin.on('error', record);
  child.stderr.on('data', record);
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()));

  const pending: ((response: { ok?: boolean; error?: string }) => void)[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (!line.startsWith('{')) return;
    const response = JSON.parse(line);
    pending[response.id]?.(response);
  });
  const request = (fields: object): Promise<boolean> =>
    new Promise((resolve, reject) => {
      const id = pending.push(({ ok = true, error }) => (error ? reject(new Error(error)) : resolve(ok))) - 1;
      child.stdin.write(`${JSON.stringify({ id, ...fields })}\n`);
      void exited.then(() => reject(new Error(`${name} exited: ${errors}`)));
    });

  return {
    pid: child.pid,
    acquire(key, ttl = 120_000) {
      const acquired = request({ op: 'acquire', key, ttl }).then(() => {});
      // A test may stop a program that is still waiting.
      acquired.catch(() => {});
      return acquired;
    },
    release: (key) => request({ op: 'release', key }),
    signal: (signal) => void child.kill(signal),
    stop() {
      child.kill('SIGKILL');
      return exited;
    },
  };
}
