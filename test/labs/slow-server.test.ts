/** On a busy machine a server may answer the lab itself too late. */
import assert from 'node:assert/strict';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { NoResponseError } from '../../src/platform/timeouts.ts';
import type { Verdict } from '../../src/protocol/history.ts';
import type { ServerAdmin } from '../../src/servers/core/admin.ts';
import { combineObservations } from '../../src/servers/core/cluster-role.ts';
import { adminOf } from '../../src/servers/registry.ts';
import { testLabSession } from '../support/lab-session.ts';

const never = new AbortController().signal;

/** The verdict where observing fails so often, with this. */
async function playedWith(error: Error, times: number): Promise<Verdict> {
  const real = adminOf('redis');
  let left = times;
  const slow: ServerAdmin = {
    ...real,
    observe: (...asked) => (left-- > 0 ? Promise.reject(error) : real.observe(...asked)),
  };
  const session = await testLabSession([redisLock], { runtime: 'processes' }, undefined, () => slow);
  try {
    await session.open(redisLock.id, never, () => {});
    return (await session.runInBackground({ scene: 'one-at-a-time', client: 'reference' }, never)).verdict;
  } finally {
    await session.close();
  }
}

describe('a server that does not answer the lab in time', () => {
  it('has the run played again', async () => {
    assert.equal((await playedWith(new NoResponseError(), 1)).outcome, 'holds');
  });

  it('is told of where it stays so', async () => {
    assert.match((await playedWith(new NoResponseError(), 99)).sentence.en, /did not answer the lab in time/);
  });

  it('hides no other error', async () => {
    assert.equal((await playedWith(new TypeError('ours'), 99)).reason, 'bug');
  });

  it('leaves no half of an observation open', async () => {
    let closed = 0;
    const first = { look: async () => {}, close: async () => void closed++ };
    await assert.rejects(combineObservations(first, Promise.reject(new NoResponseError())), NoResponseError);
    assert.equal(closed, 1);
  });
});
