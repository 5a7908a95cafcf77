/** Simulates the effects of a slow machine on real runs. test/search/busy-machine.test.ts uses real load. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { alone } from '../../support/labs/hostile-files.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';

const never = new AbortController().signal;
const solution = readFileSync(join(labsFolder, redisLock.exercise.solution), 'utf8');

describe('redis-lock on a slow machine', function () {
  this.timeout(180_000);
  const nodeOptions = process.env.NODE_OPTIONS ?? '';
  let folder: string;
  let session: LabSession;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'distributed-lab-slow-'));
    session = await testLabSession([redisLock], { runtime: 'processes' });
    await session.open('redis-lock', never, () => {});
  });
  afterEach(() => {
    process.env.NODE_OPTIONS = nodeOptions;
  });
  after(async () => {
    await session.close();
    rmSync(folder, { recursive: true, force: true });
  });

  function write(name: string, code: string): string {
    writeFileSync(join(folder, name), code);
    return join(folder, name);
  }

  /** Returns a statement that runs `code` only in the first process that reaches it. */
  const once = (id: string, code: string): string =>
    `if (process.getBuiltinModule('fs').mkdirSync(${JSON.stringify(join(folder, id))}, { recursive: true })) ${code};`;
  const timesOutOnce = (id: string) => ({
    client: mine,
    mine: write(`${id}.ts`, `${solution}\n${once(id, "throw new Error('timed out')")}`),
  });

  it('retries a run that stalls before the code under test starts', async () => {
    const stall = once('stalled', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)');
    const load = `(url, context, next) => { if (url.includes('correct.ts')) ${stall} return next(url, context); }`;
    const hook = write('hook.cjs', `require('module').registerHooks({ resolve: ${load} });`);
    process.env.NODE_OPTIONS = `${nodeOptions} --require ${JSON.stringify(hook)}`;
    const code = { client: mine, mine: write('correct.ts', solution) };
    const { verdict, duration } = await session.run({ ...code, scene: alone }, never);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    assert.ok(duration > 5000, 'the first attempt did not stall');
  });

  it('calls a scene inconclusive if its failure does not recur', async () => {
    const { verdict } = await session.runInBackground({ ...timesOutOnce('scene'), scene: alone }, never);
    assert.deepEqual([verdict.outcome, verdict.name, verdict.expected], ['unknown', 'not-reproduced', false]);
  });

  itInFullSuite('calls a search inconclusive if its failure does not recur', async () => {
    const result = await session.search(
      timesOutOnce('search'),
      { seconds: 3600, seed: 1, maxRuns: 1 },
      never,
      () => {},
    );
    assert.ok(!result.found && !isComplete(result));
    assert.match(result.unconfirmed?.[0]?.en ?? '', /timed out/);
  });
});
