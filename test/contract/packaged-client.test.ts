/** The packaged client: compiled once, and started from that. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { mkdtemp, readdir, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import type { FromClient, ToClient } from '../../src/protocol/client-messages.ts';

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

  /** Resolves with the reply when the client has ended. */
  function greet(cache: string | undefined): Promise<unknown> {
    const child = fork(entry, [], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      execArgv: [],
      env: { ...process.env, ...(cache ? { NODE_COMPILE_CACHE: cache } : { NODE_DISABLE_COMPILE_CACHE: '1' }) },
    });
    const tell = (message: ToClient): boolean => child.send(message);
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    let reply: unknown;
    child.once('exit', (code) => (code === 0 ? resolve(reply) : reject(new Error(`it ended: ${code}`))));
    child.on('message', (message: FromClient) => {
      if (message.type === 'loaded') tell({ type: 'invoke', name: 'A', op: 0, operation: 'greet', value: 'B' });
      else if (message.type === 'done') {
        reply = message.outcome.value;
        child.disconnect();
      } else reject(new Error(JSON.stringify(message)));
    });
    tell({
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

  it('keeps what was compiled of it, uses that, and makes it anew where it is spoilt', async () => {
    const cache = join(folder, 'cache');
    const kept = async (): Promise<string> => {
      const found = (await readdir(cache, { recursive: true })).filter((name) => /[0-9a-f]{40}-$/.test(name));
      assert.equal(found.length, 1, found.join());
      return join(cache, found[0] ?? '');
    };
    assert.equal(await greet(cache), 'Hello, B');
    const made = await kept();
    const { ino, size } = await stat(made);
    assert.equal(await greet(cache), 'Hello, B');
    assert.equal((await stat(made)).ino, ino, 'it was not made again');
    await truncate(made, size / 2);
    assert.equal(await greet(cache), 'Hello, B');
    assert.ok((await stat(await kept())).size > size / 2, 'it was made anew');
  });

  it('starts without a cache, too', async () => {
    assert.equal(await greet(undefined), 'Hello, B');
  });
});
