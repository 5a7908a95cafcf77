/**
 * Tests downloading, building and running third-party lock libraries. These tests build only npm libraries, which need
 * no additional toolchain.
 */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Library, libraries } from '../../../src/common/course/library-list.ts';
import { HumanError } from '../../../src/common/text/errors.ts';
import { buildLibraryClient } from '../../../src/engine/toolchains/build.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';

const never = new AbortController().signal;

describe('a third-party lock library', function () {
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

  it('is downloaded once and passes a scene', async () => {
    const progress: string[] = [];
    const library = libraryNamed('redlock');
    const file = await buildLibraryClient(library, ({ en }) => progress.push(en), never);
    assert.equal(progress[0], 'Preparing redlock 4.2.0');
    const before = progress.length;
    assert.equal(await buildLibraryClient(library, ({ en }) => progress.push(en), never), file);
    assert.equal(progress.length, before, 'the library was downloaded again');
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

  it('reports a missing build tool and leaves no files behind', async () => {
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

  it('stops building when interrupted and leaves no files behind', async () => {
    const interrupted = new AbortController();
    const reason = new Error('interrupted');
    const building = buildLibraryClient(libraryNamed('redlock'), () => interrupted.abort(reason), interrupted.signal);
    await assert.rejects(building, reason);
    assert.deepEqual(await readdir(join(cache, 'libraries')), []);
  });
});
