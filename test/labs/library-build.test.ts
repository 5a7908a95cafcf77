/** The locks of libraries: fetched, built and played. Of npm's alone, which need nothing that is not here. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { buildLibraryClient } from '../../src/libraries/build.ts';
import { HumanError } from '../../src/protocol/errors.ts';
import { type Library, libraries } from '../../src/protocol/library-list.ts';
import { testLabSession } from '../support/lab-session.ts';

const never = new AbortController().signal;

describe('the lock of a library', function () {
  this.timeout(120_000);
  const { PATH, DISTRIBUTED_LAB_CACHE } = process.env;
  let cache: string;

  beforeEach(async () => {
    cache = await mkdtemp(join(tmpdir(), 'dlab-libraries '));
    process.env.DISTRIBUTED_LAB_CACHE = cache;
  });

  afterEach(async () => {
    process.env.PATH = PATH;
    if (DISTRIBUTED_LAB_CACHE === undefined) delete process.env.DISTRIBUTED_LAB_CACHE;
    else process.env.DISTRIBUTED_LAB_CACHE = DISTRIBUTED_LAB_CACHE;
    await rm(cache, { recursive: true });
  });

  function libraryNamed(id: string): Library {
    const library = libraries.find((known) => known.id === id);
    assert.ok(library);
    return library;
  }

  it('is fetched once, and is a client that holds', async () => {
    const told: string[] = [];
    const library = libraryNamed('redlock');
    const file = await buildLibraryClient(library, ({ en }) => told.push(en), never);
    assert.equal(told[0], 'Preparing redlock 4.2.0');
    const before = told.length;
    assert.equal(await buildLibraryClient(library, ({ en }) => told.push(en), never), file);
    assert.equal(told.length, before, 'it was fetched again');
    const session = await testLabSession([redisLock], { runtime: 'processes', historyFolder: cache });
    try {
      await session.open(redisLock.id, never, () => {});
      const { verdict } = await session.runInBackground(
        { scene: 'wrong-release', client: library.id, program: file },
        never,
      );
      assert.equal(verdict.outcome, 'holds', `${verdict.sentence.en} ${verdict.cause?.en}`);
    } finally {
      await session.close();
    }
  });

  it('says what is missing, and leaves nothing behind', async () => {
    process.env.PATH = cache;
    await assert.rejects(
      buildLibraryClient(libraryNamed('redsync'), () => {}, never),
      (error) =>
        error instanceof HumanError &&
        error.code === 'no-builder' &&
        /go, which is not on the PATH/.test(error.message),
    );
    assert.deepEqual(await readdir(join(cache, 'libraries')), []);
  });

  it('ends when it is interrupted, and leaves nothing behind', async () => {
    const interrupted = new AbortController();
    const reason = new Error('interrupted');
    const building = buildLibraryClient(libraryNamed('redlock'), () => interrupted.abort(reason), interrupted.signal);
    await assert.rejects(building, reason);
    assert.deepEqual(await readdir(join(cache, 'libraries')), []);
  });
});
