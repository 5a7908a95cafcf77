/** Tests what happens when a request from the lab process to a server times out, as it can on a busy machine. */
import assert from 'node:assert/strict';
import { NoResponseError } from '../../../src/common/platform/timeouts.ts';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import type { ServerAdmin } from '../../../src/servers/core/admin.ts';
import { combineObservations } from '../../../src/servers/core/cluster-role.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';

const never = new AbortController().signal;

/** Returns the verdict of a run in which the first `times` attempts to observe the server fail with `error`. */
async function verdictWith(error: Error, times: number): Promise<Verdict> {
  const real = adminOf('redis');
  let left = times;
  const slow: ServerAdmin = {
    ...real,
    observe: (...args) => (left-- > 0 ? Promise.reject(error) : real.observe(...args)),
  };
  const session = await testLabSession([redisLock], { runtime: 'processes' }, undefined, () => slow);
  try {
    await session.open(redisLock.id, never, () => {});
    return (await session.runInBackground({ scene: 'one-at-a-time', client: 'reference' }, never)).verdict;
  } finally {
    await session.close();
  }
}

describe('a server timeout', () => {
  it('causes the run to be retried', async () => {
    assert.equal((await verdictWith(new NoResponseError(), 1)).outcome, 'holds');
  });

  it('is reported if it persists', async () => {
    assert.match((await verdictWith(new NoResponseError(), 99)).sentence.en, /a server did not respond in time/);
  });

  it('is not confused with other errors', async () => {
    assert.equal((await verdictWith(new TypeError('internal bug'), 99)).reason, 'bug');
  });

  it('closes a partially opened observation', async () => {
    let closed = 0;
    const first = { refresh: async () => {}, close: async () => void closed++ };
    await assert.rejects(combineObservations(first, Promise.reject(new NoResponseError())), NoResponseError);
    assert.equal(closed, 1);
  });
});
