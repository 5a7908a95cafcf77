/** Tests the Postgres roles that a lab creates: their privileges, their table ownership and their removal on reset. */
import assert from 'node:assert/strict';
import { HumanError } from '../../src/common/text/errors.ts';
import type { Endpoint } from '../../src/servers/core/admin.ts';
import { adminOf } from '../../src/servers/registry.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { Observations } from './support/observations.ts';
import { externalRuntime, processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { postgres } from './support/server-operations.ts';

const service = adminOf('postgres');

describe('a Postgres login role', function () {
  this.timeout(60_000);
  const testRuntime = processesRuntime();
  let node: ServerNode;
  let orders: Endpoint;

  before(async () => {
    node = await testRuntime.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
  });
  beforeEach(async () => {
    await service.createLogin?.(node.endpoint, { user: 'orders', password: "it's a secret" });
    orders = { ...node.endpoint, user: 'orders', password: "it's a secret" };
  });
  afterEach(() => service.reset(node.endpoint));
  after(() => node.stop());

  it('can read only its own tables', async () => {
    await service.fill?.(
      node.endpoint,
      `CREATE SCHEMA orders AUTHORIZATION orders; CREATE TABLE orders.own (id int PRIMARY KEY);
       ALTER TABLE orders.own OWNER TO orders; CREATE TABLE public.foreign_one (id int PRIMARY KEY);`,
    );
    await postgres(orders, async (client) => {
      assert.equal((await client.query('SELECT * FROM own')).rowCount, 0);
      const refusal = { code: '42501', message: 'permission denied for table foreign_one' };
      await assert.rejects(client.query('SELECT * FROM foreign_one'), refusal);
    });
  });

  it('cannot log in with a wrong password', async () => {
    const wrong = { ...orders, password: 'another' };
    await assert.rejects(
      postgres(wrong, async () => {}),
      { code: '28P01' },
    );
  });

  it('is completely removed by a reset', async () => {
    await service.reset(node.endpoint);
    const empty = await service.fingerprint(node.endpoint);
    await service.createLogin?.(node.endpoint, { user: 'orders', password: 'x' });
    await service.fill?.(
      node.endpoint,
      "CREATE SCHEMA orders AUTHORIZATION orders; ALTER ROLE orders SET work_mem = '1MB';",
    );
    assert.notEqual(await service.fingerprint(node.endpoint), empty);
    await service.reset(node.endpoint);
    assert.equal(await service.fingerprint(node.endpoint), empty);
    await assert.rejects(
      postgres(orders, async () => {}),
      { code: '28P01' },
    );
  });

  for (const change of [
    "PASSWORD 'another'",
    "VALID UNTIL '2000-01-01'",
    "SET session_preload_libraries = 'missing'",
  ]) {
    it(`fails the next reset if it is the administrator and is locked out by ${change}`, async () => {
      const locked = await testRuntime.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
      try {
        await service.reset(locked.endpoint);
        await service.fill?.(locked.endpoint, `ALTER ROLE lab ${change}`);
        await assert.rejects(service.reset(locked.endpoint), { severity: 'FATAL' });
      } finally {
        await locked.stop();
      }
    });
  }

  it('is reported as the owner of its tables', async () => {
    await service.fill?.(
      node.endpoint,
      'CREATE SCHEMA orders AUTHORIZATION orders; CREATE TABLE public.book (id int PRIMARY KEY);',
    );
    const seen = new Observations();
    const observation = await service.observe(node.endpoint, ['owner/'], seen.saw);
    try {
      await seen.next(({ key, value }) => key === 'owner/book' && value === node.endpoint.user);
      await postgres(node.endpoint, async (client) => {
        await client.query('ALTER TABLE book SET SCHEMA orders');
        await client.query('ALTER TABLE orders.book OWNER TO orders');
      });
      await observation.refresh();
      const { whose } = await seen.next(({ key, value }) => key === 'owner/book' && value === 'orders');
      assert.equal(whose, 'orders');
      await postgres(node.endpoint, (client) => client.query('DROP TABLE orders.book'));
      await observation.refresh();
      await seen.next(({ key, value }) => key === 'owner/book' && value === null);
    } finally {
      await observation.close();
    }
  });
});

describe('a login role on an external Postgres server', () => {
  it('cannot be created', async () => {
    const testRuntime = await externalRuntime('postgres');
    try {
      const start = testRuntime.runtime.start(uniqueId('postgres'), 'postgres', { ...startOptions(), logins: true });
      await assert.rejects(start, (error) => error instanceof HumanError && error.code === 'no-logins');
    } finally {
      await testRuntime.close();
    }
  });
});
