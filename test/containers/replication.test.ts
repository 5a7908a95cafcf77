/** What a primary of Redis and its replica promise, on processes and in containers. */
import assert from 'node:assert/strict';
import { releaseAll } from '../../src/runtimes/cleanup/sweep.ts';
import type { ServerNode } from '../../src/runtimes/runtime.ts';
import { redisAdmin as service } from '../../src/servers/redis/admin.ts';
import { type Replication, replicationKey, replicationOf } from '../../src/servers/redis/replication.ts';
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

/** Asks until it is so: Redis tells nobody when its place in a group changes. */
async function until(node: ServerNode, what: string, wanted: (told: Replication) => boolean): Promise<void> {
  const end = performance.now() + 15_000;
  for (;;) {
    const told = await redis(node.endpoint, replicationOf);
    if (wanted(told)) return;
    if (performance.now() > end) throw new Error(`${what}: ${JSON.stringify(told)}`);
  }
}

const follows = ({ replica }: Pair): Promise<void> =>
  until(replica, 'it follows', ({ role, linked }) => role === 'replica' && linked);

/** Resolves when the replica has it: the primary waits for its word, which is about the writes of one connection. */
async function putInStep({ primary }: Pair, value: string): Promise<void> {
  await put(primary.endpoint, value);
  await redis(primary.endpoint, async (client) => {
    await client.set('marker', value);
    assert.equal(await client.wait(1, 15_000), 1);
  });
}

const promises: Readonly<Record<string, (pair: Pair) => Promise<void>>> = {
  'is a pair when it has started: the one has the other for a follower': async (pair) => {
    await follows(pair);
    await until(pair.primary, 'it leads', ({ role, followers }) => role === 'primary' && followers === 1);
  },

  'has the replica take over what is written to the primary, and nothing from anybody else': async (pair) => {
    await putInStep(pair, 'A');
    assert.equal(await get(pair.replica.endpoint), 'A');
    await assert.rejects(put(pair.replica.endpoint, 'B'), /READONLY/);
  },

  'empties the replica with its primary, by the fingerprint of both': async (pair) => {
    const { primary, replica } = pair;
    const empty = await service.fingerprint(primary.endpoint);
    await putInStep(pair, 'A');
    assert.notEqual(await service.fingerprint(replica.endpoint), empty);
    await Promise.all([primary, replica].map(({ endpoint }) => service.reset(endpoint)));
    assert.equal(await service.fingerprint(replica.endpoint), empty);
  },

  'has the replica answer with what it has while its primary is dead': async (pair) => {
    const { primary, replica } = pair;
    await putInStep(pair, 'A');
    await primary.kill();
    await until(replica, 'it misses its primary', ({ linked }) => !linked);
    assert.equal(await get(replica.endpoint), 'A');
    await primary.restart();
    await follows(pair);
  },

  'tells an observer who leads and how far the other is, and has the promoted one follow again, from nothing, when it is started anew':
    async (pair) => {
      const { primary, replica } = pair;
      await follows(pair);
      const seen = new Observations();
      const observation = await service.observe(replica.endpoint, [replicationKey], seen.saw);
      const told = (value: string | null): Replication => JSON.parse(value ?? 'null');
      const before = await seen.next(({ value }) => told(value)?.role === 'replica');
      await put(primary.endpoint, 'A');
      await seen.next(({ value }) => told(value).offset > told(before.value).offset);
      await service.promote?.(replica.endpoint);
      await seen.next(({ value }) => told(value).role === 'primary');
      await observation.close();
      await put(replica.endpoint, 'lost');
      await put(primary.endpoint, 'kept');
      await replica.restart({ empty: true });
      await follows(pair);
      assert.equal(await get(replica.endpoint), 'kept');
    },
};

describe('a primary and its replica, on processes and in containers', () => {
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

  for (const [what, prove] of Object.entries(promises)) it(what, () => each(pairs, prove));
});
