import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { headline } from '../../../src/common/inspector/headline.ts';
import type { Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { sharedInspection } from '../../../src/course/sharing/inspection-page.ts';
import type { AttachSession } from '../../../src/inspector/attach.ts';
import { topologyAcl } from '../../../src/servers/redis/topology.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import {
  assertRefused,
  inspectOnce,
  limitation,
  readerPassword,
  whileAttached,
} from '../../support/inspector/attached-server.ts';
import {
  adminPassword,
  eventually,
  RedisDeployment,
  type RedisNode,
  untilReply,
} from '../../support/inspector/redis-deployment.ts';
import { untilSnapshot } from '../../support/inspector/sandbox.ts';

const followPrimaries = true;
const lock = ({ admin }: RedisNode, tag: string): Promise<unknown> =>
  admin.set(`lock:${tag}`, crypto.randomUUID(), 'EX', 900);
const offered = ({ servers }: Snapshot): string[] => servers[0]?.discovery?.nodes.map(({ address }) => address) ?? [];
const counts = (nodes: readonly RedisNode[]): Promise<number[]> => Promise.all(nodes.map((node) => node.connections()));
const places = ({ locks, servers }: Snapshot): string[] =>
  locks.map(({ name, server }) => `${name} ${servers.find(({ id }) => id === server)?.address}`).sort();
const at = (expected: Record<string, RedisNode>): string[] =>
  Object.entries(expected)
    .map(([tag, { address }]) => `lock:${tag} ${address}`)
    .sort();

/** Waits for exactly these locks, and fails if any lock is listed twice in the meantime. */
function untilLocks(session: AttachSession, expected: Record<string, RedisNode>): Promise<Snapshot> {
  return untilSnapshot(session, (now) => {
    assert.equal(new Set(now.locks.map(({ name }) => name)).size, now.locks.length);
    return now.servers.every(({ state }) => state === 'connected') && isDeepStrictEqual(places(now), at(expected));
  });
}

/** The accounts may only read, so the server's ACL log would record any other command. */
async function assertOnlyReads(...nodes: RedisNode[]): Promise<void> {
  for (const { admin } of nodes) assert.deepEqual(await admin.call('ACL', 'LOG'), []);
}

function dlab(...args: string[]): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const cli = fileURLToPath(new URL('../../../src/cli/main.ts', import.meta.url));
  return new Promise((resolve) =>
    execFile(process.execPath, [cli, 'inspect', '--once', '--locale', 'en', ...args], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    ),
  );
}

describe('attaching to a Redis deployment', function () {
  this.timeout(180_000);
  let redis: RedisDeployment;
  beforeEach(async () => {
    redis = await RedisDeployment.create();
  });
  afterEach(() => redis.close());

  async function startCluster(): Promise<[RedisNode, RedisNode, RedisNode, RedisNode]> {
    const [b, c, a] = await redis.cluster();
    await Promise.all([lock(b, '{b}'), lock(c, '{c}'), lock(a, '{a}')]);
    return [b, c, a, await redis.clusterReplicaOf(b, [b, c, a])];
  }

  it("contacts a cluster's nodes only with consent, and follows a failover of the given node", async () => {
    const [b, c, a, replica] = await startCluster();
    const before = await counts([c, a, replica]);
    await whileAttached(redis.url(b), async (session) => {
      await lock(b, '{b}old');
      const alone = await untilLocks(session, { '{b}': b, '{b}old': b });
      assert.deepEqual(offered(alone), [c.address, a.address, replica.address]);
      assert.deepEqual(await counts([c, a, replica]), before);

      await session.follow('redis', offered(alone));
      const all = await untilLocks(session, { '{a}': a, '{b}': b, '{b}old': b, '{c}': c });
      assert.deepEqual([offered(all), limitation(all, 'cluster-node')], [[], '']);
      await b.admin.wait(1, 0);
      await assertOnlyReads(b);
      await b.kill();
      await untilSnapshot(session, (now) => headline(now).kind === 'unreachable');
      await replica.admin.call('CLUSTER', 'FAILOVER', 'FORCE');
      await eventually(() => replica.admin.del('lock:{b}old'));
      await lock(replica, '{b}new');
      const after = await untilLocks(session, { '{a}': a, '{b}': replica, '{b}new': replica, '{c}': c });
      assert.deepEqual([after.servers.length, after.warnings], [3, []]);
      await assertOnlyReads(c, a, replica);

      const page = await sharedInspection({
        inspection: session.inspector.history(),
        includeValues: false,
        folders: [],
      });
      assert.doesNotMatch(JSON.stringify(page), /127\.0\.0\.1/);
      await session.remove('redis');
      assert.deepEqual(session.inspector.snapshot().servers, []);
      for (const node of [c, a, replica]) await untilReply(node, 'CLIENT LIST', /^(?!.*user=reader)/s);
    });
  });

  itInFullSuite('starts from a replica, asks again for a new node, and follows an automatic failover', async () => {
    const [b, c, a, replica] = await startCluster();
    await whileAttached(
      redis.url(replica),
      async (session) => {
        await untilLocks(session, { '{a}': a, '{b}': b, '{c}': c });
        const late = await redis.clusterReplicaOf(c, [b, c, a, replica]);
        const before = await late.connections();
        await c.kill();
        for (const { admin } of [b, a, replica, late]) await admin.config('SET', 'cluster-node-timeout', 3000);
        const waiting = await untilSnapshot(session, ({ servers }) => servers[1]?.error?.code === 'consent-required');
        await session.refresh();
        assert.deepEqual([offered(waiting), await late.connections()], [[late.address], before]);
        await session.follow('redis', [late.address]);
        await untilLocks(session, { '{a}': a, '{b}': b, '{c}': late });
      },
      { followPrimaries },
    );
  });

  itInFullSuite('handles several URLs of one cluster, an ACL without CLUSTER NODES, and a dead primary', async () => {
    const [b, c, a, replica] = await startCluster();
    const urls = [b, c, replica].map((node) => redis.url(node));
    assert.deepEqual(places(await inspectOnce('', { urls, followPrimaries })), at({ '{a}': a, '{b}': b, '{c}': c }));

    await c.admin.call('ACL', 'SETUSER', 'reader', '-cluster');
    const limited = await inspectOnce(redis.url(c), { followPrimaries });
    assert.deepEqual([places(limited), limitation(limited, 'partial-privileges')], [at({ '{c}': c }), '']);
    assert.match(limitation(limited, 'discovery-failed'), /SETUSER reader \+cluster\|nodes$/);
    assert.match(limitation(limited, 'cluster-node'), /own shard/);

    await b.admin.config('SET', 'cluster-require-full-coverage', 'no');
    await a.kill();
    const { code, stdout } = await dlab(redis.url(b), '--follow-primaries', '--json');
    const { address, error } = JSON.parse(stdout).servers[2];
    assert.deepEqual([code, address, error.code], [1, a.address, 'unreachable']);
    assert.match(error.next, /locks are unknown/);
  });

  it("names a Sentinel's primaries and the flag, and reads them only with the flag", async () => {
    const primary = await redis.node();
    await lock(primary, 'a');
    const url = redis.url(await redis.sentinel({ shop: primary }), `:${adminPassword}`);
    await untilReply(primary, 'CLIENT LIST', /^(?=.*-cmd )(?=.*-pubsub )/s);
    const before = await primary.connections();
    for (const { code, stdout, stderr } of await Promise.all([dlab(url, '--json'), dlab(url)])) {
      assert.deepEqual([code, stderr.includes('WARN'), stdout.includes(adminPassword)], [1, false, false]);
      assert.match(stdout, new RegExp(`${primary.address}.*--follow-primaries`, 's'));
    }
    assert.equal(await primary.connections(), before);
    const { code, stdout } = await dlab(url, '--follow-primaries', '--json');
    assert.partialDeepStrictEqual([code, JSON.parse(stdout).locks], [0, [{ name: 'lock:a' }]]);
  });

  itInFullSuite('follows a failover through another Sentinel after the given one dies', async () => {
    const [shop, jobs] = await Promise.all([redis.node(), redis.node()]);
    await Promise.all([lock(shop, 'a'), lock(jobs, 'b')]);
    const replica = await redis.replicaOf(shop);
    const [given, other] = await Promise.all([redis.sentinel({ shop, jobs }), redis.sentinel({ shop })]);
    await untilReply(given, 'INFO sentinel', /name=shop.*slaves=1,sentinels=2/);
    // Redis counts a connection only after its handshake, so wait until the Sentinels have named theirs.
    for (const [node, links] of new Map([
      [other, 1],
      [jobs, 2],
      [shop, 4],
      [replica, 4],
    ]))
      await untilReply(node, 'CLIENT LIST', new RegExp(`(name=sentinel-.*){${links}}`, 's'));
    const before = await counts([shop, jobs, replica, other]);
    await whileAttached(redis.url(given), async (session) => {
      const addresses = offered(session.inspector.snapshot());
      assert.deepEqual(addresses, [jobs.address, shop.address, replica.address, other.address]);
      assert.deepEqual(await counts([shop, jobs, replica, other]), before);
      await session.follow('redis', addresses);
      await untilLocks(session, { a: shop, b: jobs });
      await given.kill();
      // The old primary stays up and keeps its lock, so only the Sentinel can reveal the failover.
      await eventually(() => other.admin.call('SENTINEL', 'FAILOVER', 'shop'));
      const { servers } = await untilLocks(session, { a: replica, b: jobs });
      assert.deepEqual(
        servers.map(({ label }) => label),
        ['Sentinel', 'jobs', 'shop'],
      );
      await assertOnlyReads(jobs);
    });
  });

  itInFullSuite("follows a Sentinel's automatic failover after the primary dies", async () => {
    const shop = await redis.node();
    await lock(shop, 'a');
    const replica = await redis.replicaOf(shop);
    const sentinel = await redis.sentinel({ shop });
    await untilReply(sentinel, 'SENTINEL REPLICAS shop', /master-link-status,ok/);
    await whileAttached(
      redis.url(sentinel),
      async (session) => {
        await untilLocks(session, { a: shop });
        await shop.kill();
        await sentinel.admin.call('SENTINEL', 'SET', 'shop', 'down-after-milliseconds', 3000);
        await untilLocks(session, { a: replica });
      },
      { followPrimaries },
    );
  });

  itInFullSuite('uses separate accounts, the database and the name for the primaries of a Sentinel', async () => {
    const [shop, jobs] = await Promise.all([redis.node(), redis.node()]);
    await shop.admin.select(2);
    await lock(shop, 'a');
    const sentinel = await redis.sentinel({ shop, jobs }, crypto.randomUUID());
    const password = crypto.randomUUID();
    await sentinel.admin.call(
      'ACL',
      'SETUSER',
      'watcher',
      'on',
      `>${password}`,
      '+ping',
      '+info',
      ...topologyAcl.sentinel,
    );
    const url = `${redis.url(sentinel, `watcher:${password}`)}&db=2&primaryUser=reader&primaryName=shop`;
    const [, denied, ...rest] = (await inspectOnce(url, { followPrimaries })).servers;
    assert.deepEqual([denied?.error?.code, rest], ['access-denied', []]);
    assert.match(denied?.error?.next?.en ?? '', /primaryPassword/);
    const environment = { DISTRIBUTED_LAB_PRIMARY_PASSWORD: readerPassword };
    assert.deepEqual(places(await inspectOnce(url, { followPrimaries, environment })), at({ a: shop }));
    const complete = `${url}&primaryPassword=${encodeURIComponent(readerPassword)}`;
    assert.deepEqual(places(await inspectOnce(complete, { followPrimaries })), at({ a: shop }));
    assert.match(limitation(await inspectOnce(`${url}s`), 'discovery-failed'), /no matching primary/);
    await assertOnlyReads(sentinel);
    await assertRefused(redis.url(sentinel), 'access-denied');
  });
});
