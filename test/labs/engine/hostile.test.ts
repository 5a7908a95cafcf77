import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { isFullSuite } from '../../support/full-suite.ts';
import { alone, hostileFiles } from '../../support/labs/hostile-files.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { processes, type Running, untilNone } from '../../support/processes.ts';

const variable = 'DISTRIBUTED_LAB_HOSTILE';
const never = new AbortController().signal;

describe('a misbehaving client file', function () {
  // On a busy machine, a failure is replayed before it is reported.
  this.timeout(120_000);
  let folder: string;
  let session: LabSession;
  const delay = monitorEventLoopDelay({ resolution: 5 });

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'distributed-lab-hostile-'));
    session = await testLabSession([redisLock], { runtime: 'processes' });
    // All descendant processes inherit this variable.
    process.env[variable] = folder;
    delay.enable();
  });
  after(async () => {
    delay.disable();
    delete process.env[variable];
    await session.close();
    await rm(folder, { recursive: true, force: true });
    console.log(`      maximum event loop delay in the lab process: ${Math.round(delay.max / 1e6)} ms`);
  });

  /** Returns the running processes that this test started, including orphans but excluding the Redis server. */
  const started = (): Running[] => {
    const descendants = processes().filter(
      ({ pid }) => pid !== process.pid && environmentOf(pid).includes(`${variable}=${folder}`),
    );
    return descendants.filter(({ command }) => !command.includes('redis-server'));
  };

  for (const [i, { name, code, verdict, line, ...more }] of hostileFiles.entries()) {
    // The default suite tests one file for each verdict.
    if (!isFullSuite && i !== hostileFiles.findIndex((one) => !one.further && one.verdict === verdict)) continue;
    // A violation requires concurrent clients. All other verdicts can be tested with a single client.
    const { scene = isFullSuite || verdict === 'violated' ? 'one-at-a-time' : alone } = more;
    it(`gets the expected verdict and leaves no processes behind: ${name}`, async () => {
      const file = join(folder, `${i}.ts`);
      await writeFile(file, code);
      await session.open('redis-lock', never, () => {});
      const result = await session.run({ scene, client: mine, mine: file }, never);
      const { outcome, reason, sentence } = result.verdict;
      const got = outcome === 'aborted' ? reason : outcome;
      assert.ok([verdict].flat().includes(got ?? ''), `${got}: ${sentence.en}`);
      if (line !== undefined) assert.deepEqual(result.verdict.line, { file, line });
      await untilNone("the client's processes are still running", 2000, started);
      // The default suite skips this check. If this test left the servers unusable, the next test would fail anyway.
      if (isFullSuite) await assertServersUsable();
    });
  }

  it('leaves the servers usable for later runs', assertServersUsable);

  async function assertServersUsable(): Promise<void> {
    await session.open('redis-lock', never, () => {});
    const { verdict } = await session.run({ scene: 'lost-reply', client: 'reference' }, never);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
  }
});

function environmentOf(pid: number): string[] {
  try {
    return readFileSync(`/proc/${pid}/environ`, 'latin1').split('\0');
  } catch {
    // The process exited after it was listed.
    return [];
  }
}
