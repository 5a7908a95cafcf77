/** Tests that the packaged client is compiled once and then starts from the compile cache. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { mkdtemp, readdir, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import type { FromClient, ToClient } from '../../src/common/protocol/client-messages.ts';

const entry = join(root, 'dist', 'client.cjs');

describe('a packaged client', () => {
  let folder: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'distributed-lab-packaged-'));
    await writeFile(
      join(folder, 'greeter.ts'),
      "export const greeter = () => ({ greet: (name: string) => 'Hello, ' + name });\n",
    );
  });
  after(() => rm(folder, { recursive: true, force: true }));

  /** Runs the client and resolves with its reply after it exits. */
  function greet(cache: string | undefined): Promise<unknown> {
    const child = fork(entry, [], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      execArgv: [],
      env: { ...process.env, ...(cache ? { NODE_COMPILE_CACHE: cache } : { NODE_DISABLE_COMPILE_CACHE: '1' }) },
    });
    const send = (message: ToClient): boolean => child.send(message);
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    let reply: unknown;
    child.once('exit', (code) =>
      code === 0 ? resolve(reply) : reject(new Error(`the client exited with code ${code}`)),
    );
    child.on('message', (message: FromClient) => {
      if (message.type === 'loaded') send({ type: 'invoke', name: 'A', op: 0, operation: 'greet', value: 'B' });
      else if (message.type === 'done') {
        reply = message.outcome.value;
        child.disconnect();
      } else reject(new Error(JSON.stringify(message)));
    });
    send({
      type: 'load',
      name: 'A',
      ordinal: 0,
      firstCommand: 0,
      runs: { part: 'greeter', operations: ['greet'] },
      file: join(folder, 'greeter.ts'),
      debug: false,
      labs: folder,
      links: {},
      calling: { ports: {}, serves: false, token: '', limit: 1000 },
    });
    return promise;
  }

  it('caches its compiled code, reuses the cache and rebuilds it if it is corrupted', async () => {
    const cache = join(folder, 'cache');
    const findCacheFile = async (): Promise<string> => {
      const found = (await readdir(cache, { recursive: true })).filter((name) => /[0-9a-f]{40}-$/.test(name));
      assert.equal(found.length, 1, found.join());
      return join(cache, found[0] ?? '');
    };
    assert.equal(await greet(cache), 'Hello, B');
    const cacheFile = await findCacheFile();
    const { ino, size } = await stat(cacheFile);
    assert.equal(await greet(cache), 'Hello, B');
    assert.equal((await stat(cacheFile)).ino, ino, 'the cache should be reused');
    await truncate(cacheFile, size / 2);
    assert.equal(await greet(cache), 'Hello, B');
    assert.ok((await stat(await findCacheFile())).size > size / 2, 'the cache should be rebuilt');
  });

  it('starts without a cache', async () => {
    assert.equal(await greet(undefined), 'Hello, B');
  });
});
