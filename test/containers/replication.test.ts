/** Contract tests for a Redis primary and its replica, as processes and in containers. */
import assert from 'node:assert/strict';
import { redisAdmin as service } from '../../src/servers/redis/admin.ts';
import { type Replication, replicationKey, replicationOf } from '../../src/servers/redis/replication.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { Observations } from '../contract/support/observations.ts';
import { each } from '../contract/support/parallel.ts';
import {
  containersRuntime,
  processesRuntime,
  startOptions,
  type TestRuntime,
  uniqueId,
} from '../contract/support/runtimes.ts';
import { redis, serverOperations } from '../contract/support/server-operations.ts';

const { put, get } = serverOperations.redis;

after(() => releaseAll());

interface Pair {
  readonly name: string;
  readonly place: TestRuntime;
  readonly primary: ServerNode;
  readonly replica: ServerNode;
}

/** Polls until the replication state matches, because Redis sends no notification when its role changes. */
async function until(node: ServerNode, what: string, wanted: (replication: Replication) => boolean): Promise<void> {
  const end = performance.now() + 15_000;
  for (;;) {
    const replication = await redis(node.endpoint, replicationOf);
    if (wanted(replication)) return;
    if (performance.now() > end) throw new Error(`Timed out waiting until ${what}: ${JSON.stringify(replication)}`);
  }
}

const follows = ({ replica }: Pair): Promise<void> =>
  until(replica, 'the replica is connected', ({ role, linked }) => role === 'replica' && linked);

/**
 * Writes a value and waits for it to replicate. WAIT applies only to writes from the same connection, but `put` uses a
 * separate connection. This function therefore writes a marker key afterward and waits for the marker to replicate.
 */
async function putAndReplicate({ primary }: Pair, value: string): Promise<void> {
  await put(primary.endpoint, value);
  await redis(primary.endpoint, async (client) => {
    await client.set('marker', value);
    assert.equal(await client.wait(1, 15_000), 1);
  });
}

const cases: Readonly<Record<string, (pair: Pair) => Promise<void>>> = {
  'starts with the replica following the primary': async (pair) => {
    await follows(pair);
    await until(
      pair.primary,
      'the primary has one replica',
      ({ role, followers }) => role === 'primary' && followers === 1,
    );
  },

  'replicates writes from the primary and rejects direct writes to the replica': async (pair) => {
    await putAndReplicate(pair, 'A');
    assert.equal(await get(pair.replica.endpoint), 'A');
    await assert.rejects(put(pair.replica.endpoint, 'B'), /READONLY/);
  },

  'restores the empty fingerprint on the replica when both servers are reset': async (pair) => {
    const { primary, replica } = pair;
    const empty = await service.fingerprint(primary.endpoint);
    await putAndReplicate(pair, 'A');
    assert.notEqual(await service.fingerprint(replica.endpoint), empty);
    await Promise.all([primary, replica].map(({ endpoint }) => service.reset(endpoint)));
    assert.equal(await service.fingerprint(replica.endpoint), empty);
  },

  'serves reads from the replica while the primary is down': async (pair) => {
    const { primary, replica } = pair;
    await putAndReplicate(pair, 'A');
    await primary.kill();
    await until(replica, 'the replica is disconnected from its primary', ({ linked }) => !linked);
    assert.equal(await get(replica.endpoint), 'A');
    await primary.restart();
    await follows(pair);
  },

  'reports the role and offset to an observer, and resyncs a promoted replica that restarts without data': async (
    pair,
  ) => {
    const { primary, replica } = pair;
    await follows(pair);
    const seen = new Observations();
    const observation = await service.observe(replica.endpoint, [replicationKey], seen.saw);
    const replication = (value: string | null): Replication => JSON.parse(value ?? 'null');
    const before = await seen.next(({ value }) => replication(value)?.role === 'replica');
    await put(primary.endpoint, 'A');
    await seen.next(({ value }) => replication(value).offset > replication(before.value).offset);
    await service.promote?.(replica.endpoint);
    await seen.next(({ value }) => replication(value).role === 'primary');
    await observation.close();
    await put(replica.endpoint, 'lost');
    await put(primary.endpoint, 'kept');
    await replica.restart({ empty: true });
    await follows(pair);
    assert.equal(await get(replica.endpoint), 'kept');
  },
};

describe('Redis replication, as processes and in containers', () => {
  const runtimes = { processes: processesRuntime, containers: containersRuntime };
  const places = Object.entries(runtimes).map(([name, make]) => ({ name, place: make() }));
  const pairs: Pair[] = [];

  before(() =>
    each(places, async ({ name, place }) => {
      const group = ['primary', 'replica'].map(uniqueId);
      const nodes = group.map((id) => place.runtime.start(id, 'redis', startOptions({ group })));
      const [primary, replica] = (await Promise.all(nodes)) as [ServerNode, ServerNode];
      pairs.push({ name, place, primary, replica });
    }),
  );
  beforeEach(() => each(pairs, ({ primary }) => service.reset(primary.endpoint)));
  after(() =>
    each(places, async ({ place }) => {
      await place.close();
      assert.deepEqual(await place.left(), []);
    }),
  );

  for (const [what, check] of Object.entries(cases)) it(what, () => each(pairs, check));
});
