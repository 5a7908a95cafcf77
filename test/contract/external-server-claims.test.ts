/** Tests cleanup on external servers. A lab must delete only the data that it created. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { retryUntilReady } from '../../src/common/platform/timeouts.ts';
import { type CommonKind, commonKinds } from '../../src/common/servers/server-kinds.ts';
import { labs } from '../../src/labs/index.ts';
import type { Claim, Endpoint } from '../../src/servers/core/admin.ts';
import { connectPostgres } from '../../src/servers/postgres/connection.ts';
import { withRedis } from '../../src/servers/redis/connection.ts';
import { adminOf } from '../../src/servers/registry.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { externalServers } from '../support/servers/external-servers.ts';
import { postgres, redis, serverOperations, zooKeeper } from './support/server-operations.ts';

const notEmpty = { code: 'not-empty' };
const sql = (endpoint: Endpoint, text: string): Promise<unknown[]> =>
  postgres(endpoint, async (client) => (await client.query(text)).rows);

async function duringRun(claim: Claim, work: (lab: Endpoint) => Promise<unknown>, setup?: string): Promise<void> {
  const run = await claim.beginRun(setup);
  await work({ ...claim.endpoint, ...run.address }).finally(run.end);
}

describe('a claim on an external server', () => {
  const servers = externalServers();
  const claims: Claim[] = [];
  const releaseClaims = (): Promise<unknown> => Promise.allSettled(claims.splice(0).map((claim) => claim.release()));
  const keys = async (): Promise<string[]> => (await redis(servers.redis, (client) => client.keys('*'))).sort();
  afterEach(releaseClaims);
  after(() => releaseAll());

  async function take(kind: CommonKind, login: Partial<Endpoint> = {}): Promise<Claim> {
    const claim = await adminOf(kind).claim({ ...servers[kind], ...login }, 'test@here');
    claims.push(claim);
    return claim;
  }

  const leaveLegacyMark = {
    zookeeper: () => zooKeeper(servers.zookeeper, (session) => session.create('/distributed-lab', '', 'persistent')),
    postgres: () => sql(servers.postgres, `COMMENT ON SCHEMA public IS 'distributed-lab old@here'`),
  };

  for (const kind of commonKinds) {
    const { put, get } = serverOperations[kind];

    it(`${kind}: keeps data that another client writes during a run`, async () => {
      const claim = await take(kind);
      await duringRun(claim, (lab) => put(lab, 'lab'));
      await claim.reset();
      assert.equal(await get(claim.endpoint), null);
      await duringRun(claim, () => put(claim.endpoint, 'precious'));
      await assert.rejects(claim.reset(), notEmpty);
      await releaseClaims();
      await assert.rejects(take(kind), notEmpty);
      assert.equal(await get(claim.endpoint), 'precious');
    });
  }

  for (const kind of ['zookeeper', 'postgres'] as const) {
    const { put, get } = serverOperations[kind];

    it(`${kind}: accepts an earlier release's mark only on an empty server`, async () => {
      await leaveLegacyMark[kind]();
      await (await take(kind)).reset();
      await releaseClaims();
      await leaveLegacyMark[kind]();
      await put(servers[kind], 'precious');
      await assert.rejects(take(kind), notEmpty);
      assert.equal(await get(servers[kind]), 'precious');
    });
  }

  it("removes a crashed window's data, but not data that was added after the crash", async () => {
    const window = `
      import { adminOf } from '../../src/servers/registry.ts';
      import { serverOperations } from './support/server-operations.ts';
      for (const [kind, endpoint] of Object.entries(JSON.parse(process.env.SERVERS))) {
        const claim = await adminOf(kind).claim(endpoint, 'crashed@here');
        const run = await claim.beginRun();
        await serverOperations[kind].put({ ...claim.endpoint, ...run.address }, 'lab');
        await run.end();
      }
      process.exit();`;
    const env = { ...process.env, SERVERS: JSON.stringify(servers) };
    await promisify(execFile)(process.execPath, ['--input-type=module', '-e', window], {
      cwd: import.meta.dirname,
      env,
    });
    // Delete the claims to avoid waiting for them to expire.
    await redis(servers.redis, (client) => client.multi().del('distributed-lab:claim').set('mine', 1).exec());
    await zooKeeper(servers.zookeeper, async (session) => {
      await session.remove('/distributed-lab/claim');
      await session.create('/locks/mine', '', 'persistent');
    });
    await sql(servers.postgres, 'CREATE TABLE mine ()');
    for (const kind of commonKinds) await assert.rejects(take(kind), { ...notEmpty, message: /mine/ });

    assert.equal(await redis(servers.redis, (client) => client.del('mine')), 1);
    await zooKeeper(servers.zookeeper, (session) => session.remove('/locks/mine'));
    await sql(servers.postgres, 'DROP TABLE mine');
    for (const kind of commonKinds) {
      const claim = await take(kind);
      await claim.reset();
      assert.equal(await serverOperations[kind].get(claim.endpoint), null);
    }
  });

  it('redis: attributes each key to its writer, including inside scripts', async () => {
    const claim = await take('redis');
    await redis(servers.redis, async (user) => {
      await duringRun(claim, (endpoint) =>
        redis(endpoint, async (lab) => {
          await lab.mset('during', 1, 'after', 1, '锁 "a"', 1, Buffer.from([255, 0]), 1);
          await lab
            .multi()
            .eval(`redis.call('incr', 'undeclared')`, 0)
            .xgroup('CREATE', 's', 'g', '$', 'MKSTREAM')
            .exec();
          await user.eval(`redis.call('mset', 'during', 2, 'contended', 2)`, 0);
          await lab.setnx('contended', 1);
        }),
      );
      await user.set('after', 2);
    });
    await claim.release();
    assert.deepEqual(await keys(), ['after', 'contended', 'during']);
  });

  it("redis: requires the password on a run's connections", async () => {
    const claim = await take('redis');
    await duringRun(claim, ({ host, port }) =>
      assert.rejects(
        withRedis({ host, port }, (client) => client.ping()),
        /NOAUTH/,
      ),
    );
  });

  it('redis: continues after the user removes their data with FLUSHDB', async () => {
    const claim = await take('redis');
    await redis(servers.redis, (user) => user.flushdb());
    await claim.reset();
    await assert.rejects(take('redis'), { code: 'in-use' });
  });

  it('zookeeper: keeps a znode that another client changed, and its parent', async () => {
    const claim = await take('zookeeper');
    await zooKeeper(servers.zookeeper, async (user) => {
      await duringRun(claim, async (lab) => {
        await serverOperations.zookeeper.put(lab, 'lab');
        await zooKeeper(lab, (session) => session.create('/locks/other', '', 'persistent'));
        await user.set('/locks/order-42', 'precious');
      });
      await claim.release();
      assert.deepEqual(await user.children('/locks'), ['order-42']);
    });
  });

  it("postgres: ends the lab's blocked sessions and prepared transactions, but not a visitor's", async () => {
    const claim = await take('postgres');
    await postgres(claim.endpoint, async (visitor) => {
      await duringRun(
        claim,
        async (lab) => {
          await sql(lab, `BEGIN; LOCK stock; PREPARE TRANSACTION 'shop/order-1'`);
          (await connectPostgres(lab, 'A')).query('TABLE stock').catch(() => {});
          await retryUntilReady(AbortSignal.timeout(20_000), 10, async () => {
            assert.equal((await visitor.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount, 1);
          });
          await visitor.query(`BEGIN; PREPARE TRANSACTION 'precious'`);
        },
        'CREATE TABLE stock (id serial PRIMARY KEY)',
      );
      assert.equal((await visitor.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount, 0);
      await assert.rejects(claim.reset(), { ...notEmpty, message: /precious/ });
      await visitor.query(`COMMIT PREPARED 'precious'`);
      await visitor.query('BEGIN; CREATE TABLE uncommitted ()');
      await assert.rejects(claim.reset(), { code: 'locked' });
      await visitor.query('ROLLBACK');
      await claim.release();
      assert.equal((await visitor.query('TABLE pg_prepared_xacts')).rowCount, 0);
    });
  });

  it("postgres: keeps a lab's table whose rows changed after the run, until the change is removed", async () => {
    const setup = 'CREATE TABLE stock (n int)';
    const modified = { ...notEmpty, message: /modified table public\.stock/ };
    for (const removal of ['DELETE FROM stock WHERE n = 2', 'TRUNCATE stock', 'DROP TABLE stock']) {
      const claim = await take('postgres');
      await duringRun(claim, (lab) => sql(lab, 'INSERT INTO stock VALUES (1)'), setup);
      await sql(claim.endpoint, 'INSERT INTO stock VALUES (2)');
      await assert.rejects(claim.reset(), modified);
      await releaseClaims();
      await assert.rejects(take('postgres'), modified);
      assert.deepEqual(await sql(claim.endpoint, 'TABLE stock'), [{ n: 1 }, { n: 2 }]);
      await sql(claim.endpoint, removal);
    }
    await (await take('postgres')).reset();
  });

  it("postgres: recognizes every lab's objects, as a user with only CREATEDB", async () => {
    const login = { user: 'learner', password: 'learner' };
    await adminOf('postgres').createLogin?.(servers.postgres, login);
    await sql(servers.postgres, 'ALTER ROLE learner CREATEDB');
    const claim = await take('postgres', login);
    const databases = labs
      .flatMap(({ services }) => services)
      .filter(({ kind, logins }) => kind === 'postgres' && !logins);
    for (const setup of new Set(databases.map(({ content }) => content))) await duringRun(claim, async () => {}, setup);
    await claim.release();
    assert.deepEqual(await sql(servers.postgres, 'SELECT datname FROM pg_database WHERE NOT datistemplate'), [
      { datname: 'postgres' },
    ]);
  });

  it('postgres: refuses an account that cannot create the scratch database or connect to it', async () => {
    const login = { user: 'learner', password: 'learner', database: 'app' };
    const refusal = { code: 'server-refused', message: /CREATEDB.*pg_hba/ };
    await adminOf('postgres').createLogin?.(servers.postgres, login);
    await sql(servers.postgres, 'CREATE DATABASE app OWNER learner');
    await assert.rejects(take('postgres', login), refusal);
    // The connection that holds the claim is the only one allowed.
    await sql(servers.postgres, 'ALTER ROLE learner CREATEDB CONNECTION LIMIT 1');
    await retryUntilReady(AbortSignal.timeout(20_000), 10, async () => {
      assert.deepEqual(await sql(servers.postgres, `SELECT FROM pg_stat_activity WHERE usename = 'learner'`), []);
    });
    await assert.rejects(take('postgres', login), refusal);
    const created = `SELECT datname FROM pg_database WHERE datname LIKE 'distributed%'
      UNION SELECT nspname FROM pg_namespace WHERE nspname LIKE 'distributed%'`;
    assert.deepEqual(await sql({ ...servers.postgres, database: 'app' }, created), []);
  });

  it("postgres: keeps a visitor's table and prepared transaction that the lab's SQL names", async () => {
    const claim = await take('postgres');
    await postgres(claim.endpoint, async (user) => {
      const run = duringRun(claim, async (lab) => {
        await serverOperations.postgres.put(lab, 'lab');
        await sql(lab, `BEGIN; PREPARE TRANSACTION 'lab'`);
        // Name the user's table `owner`, which also appears in the lab's SQL as a column name.
        await user.query('CREATE TABLE owner ()');
        await user.query(`BEGIN; PREPARE TRANSACTION 'precious'`);
        await sql(lab, 'SELECT gid FROM pg_prepared_xacts');
        await sql(lab, `ROLLBACK PREPARED 'precious'`);
      });
      await assert.rejects(run, { ...notEmpty, message: /precious/ });
      await user.query(`COMMIT PREPARED 'precious'`);
      await assert.rejects(claim.reset(), { ...notEmpty, message: /table owner/ });
      await releaseClaims();
      await user.query('DROP TABLE owner');
      await (await take('postgres')).release();
      assert.equal(await serverOperations.postgres.get(claim.endpoint), null);
      assert.equal((await user.query('TABLE pg_prepared_xacts')).rowCount, 0);
    });
  });

  it('redis: works without MONITOR, and keeps foreign keys', async () => {
    await redis(servers.redis, (client) =>
      client.acl('SETUSER', 'limited', 'on', '>limited', '~*', '+@all', '-monitor'),
    );
    const claim = await take('redis', { user: 'limited', password: 'limited' });
    await duringRun(claim, (endpoint) =>
      withRedis(endpoint, async (lab) => {
        await redis(servers.redis, (user) => user.set('mine', 1));
        await lab.multi().get('mine').set('锁', 1).exec();
        await lab.eval(`redis.call('incr', KEYS[1]) redis.call('incr', 'literal')`, 1, 'declared');
      }),
    );
    await assert.rejects(claim.reset(), notEmpty);
    await claim.release();
    assert.deepEqual(await keys(), ['mine']);
  });
});
