/** The tests of a main service and an inventory service that each have a database, on the same server or on two. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endpointsOf } from '../../../src/break-my-service/deploy/data/databases.ts';
import { prepare, runSqlFile } from '../../../src/break-my-service/deploy/data/prepare.ts';
import { runQuery } from '../../../src/break-my-service/deploy/data/queries.ts';
import { watchTables } from '../../../src/break-my-service/deploy/data/table-changes.ts';
import { launchOf } from '../../../src/break-my-service/deploy/processes/environment.ts';
import { type AppSandbox, withSandbox } from '../../../src/break-my-service/deploy/sandbox.ts';
import { fixtureOptions } from './fixture-service.ts';
import { asService } from './sql-sandbox.ts';

type Kind = 'postgres' | 'mysql' | 'mariadb';

const note = (kind: Kind): string => `'库存😀 "a", ''b'' {?} $& ${kind === 'postgres' ? '\\' : '\\\\'}n'`;

/** Both databases get the same values, in the types of their own servers. */
function tableSql(kind: Kind, table: string): string {
  const [setup, types, bytes] =
    kind === 'postgres'
      ? [
          `SET timezone = 'UTC'; CREATE TYPE state AS ENUM ('held', 'sold'); CREATE DOMAIN amount AS numeric(20, 2);`,
          'state state, price amount, bytes bytea, local_at timestamp(3), at timestamptz, paid boolean',
          `'\\xff00'`,
        ]
      : [
          `SET time_zone = '+00:00';`,
          `state enum('held', 'sold'), price decimal(20, 2), bytes binary(2), local_at datetime(3), at timestamp NULL, paid bit(1)`,
          `x'ff00'`,
        ];
  return `${setup} CREATE TABLE ${table} (id bigint PRIMARY KEY, note text, ${types}); CREATE TABLE outbox (id int);
    INSERT INTO ${table} VALUES (9007199254740993, ${note(kind)}, 'held', 123456789012345678.91, ${bytes},
      '2020-01-02 03:04:05.678', '2020-01-02 03:04:05', true);
    INSERT INTO ${table} (id) VALUES (2); INSERT INTO ${table} (id, note) VALUES (3, 'NULL'), (4, '');`;
}

export async function checkServiceDatabases(main: Kind, other: Kind): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), 'dlab-databases-'));
  const files = {
    // The main service must not adopt the only database that has tables at this point.
    'first.sql': `${other === 'postgres' ? '\\connect inventory' : 'USE inventory;'}\nCREATE TABLE early (id int);`,
    'schema.sql': tableSql(main, 'orders'),
    'inventory/schema.sql': tableSql(other, 'reservation'),
    'inventory/before.sql': 'INSERT INTO outbox VALUES (7)',
  };
  await mkdir(join(root, 'inventory'));
  for (const [name, sql] of Object.entries(files)) await writeFile(join(root, name), sql);
  const settings = (kind: Kind) => ({ env: { NAME: `\${${kind}.database}` } });
  const options = fixtureOptions(root, {
    ...settings(main),
    servers: [],
    prepare: [{ sql: 'first.sql', server: other }, { sql: 'schema.sql' }],
    services: {
      stock: {
        ...settings(other),
        start: 'node',
        root: 'inventory',
        database: 'inventory',
        prepare: [{ sql: 'schema.sql' }],
      },
    },
    scenarios: { one: { together: [{ send: 'GET /' }] } },
  });
  await withSandbox(options, (sandbox) => check(sandbox, main, other)).finally(() => rm(root, { recursive: true }));
}

async function check(sandbox: AppSandbox, main: Kind, other: Kind): Promise<void> {
  const values = async (query: string, service?: string) =>
    (await runQuery(sandbox, { query, service }, ['scenarios', 'one'], {})).rows.flat();
  const refuses = (query: string, message: RegExp) =>
    assert.rejects(values(query), (error) => !assert.match(JSON.stringify(error), message));
  await prepare(sandbox);
  for (const server of sandbox.data.values()) await server.save();

  const [ofMain, ofStock] = [undefined, 'stock'].map(
    (one) => launchOf(sandbox, ['node'], sandbox.endpoints, { port: 1 }, one).env,
  );
  assert.notEqual(ofMain.NAME, 'inventory');
  assert.equal(ofStock.NAME, 'inventory');
  assert.match(ofMain.SPRING_DATASOURCE_URL, new RegExp(`^jdbc:${main}.*/${ofMain.NAME}`));
  assert.match(ofStock.SPRING_DATASOURCE_URL, new RegExp(`^jdbc:${other}.*/inventory`));

  const same = `USING (id, note, price, bytes, local_at, at) WHERE r.state = 'held' AND o.state = 'held'`;
  assert.deepEqual(await values(`SELECT r.id, r.price FROM orders o JOIN inventory.reservation r ${same}`), [
    '9007199254740993',
    '123456789012345678.91',
  ]);
  assert.deepEqual(
    await values(`SELECT o.id FROM ${ofMain.NAME}.orders o JOIN inventory.reservation r ${same}`, 'stock'),
    ['9007199254740993'],
  );
  assert.deepEqual(
    await values(`SELECT count(*) FROM inventory.reservation WHERE paid ${other === 'postgres' ? '' : '= 1'}`),
    ['1'],
  );
  assert.deepEqual(await values('SELECT reservation.note FROM inventory.reservation WHERE id < 10 ORDER BY id'), [
    null,
    'NULL',
    '',
  ]);
  assert.deepEqual(
    await values(
      'SELECT id FROM orders o WHERE NOT EXISTS (SELECT 1 FROM inventory.reservation r WHERE r.note = o.note)',
    ),
    ['2'],
  );
  await refuses('SELECT * FROM reservation', /Write inventory\.reservation\./);
  await refuses('SELECT * FROM stock.reservation', /Write inventory\.reservation\./);
  await refuses('SELECT * FROM inventory.missing', /The databases are .*inventory/);

  const outbox = 'SELECT inventory.outbox.id FROM inventory.outbox';
  const changes = await watchTables(sandbox);
  assert.deepEqual(await values(outbox), []);
  await runSqlFile(sandbox, { sql: 'before.sql', service: 'stock' }, []);
  assert.deepEqual(await values(outbox), ['7']);
  assert.deepEqual(await values('SELECT id FROM outbox', 'stock'), ['7']);
  assert.deepEqual(await values('SELECT id FROM outbox'), []);
  assert.deepEqual((await changes()).changed, ['inventory.outbox']);
  for (const server of sandbox.data.values()) await server.restore(false);
  assert.deepEqual(await values(outbox), []);

  if (other !== 'postgres') return;
  const change = (sql: string) =>
    asService(other, endpointsOf(sandbox.endpoints, 'inventory').get(other), (client) => client.query(sql));
  await change(
    'CREATE SCHEMA reports; CREATE VIEW reports.held AS SELECT ARRAY[state] AS states FROM reservation WHERE paid',
  );
  assert.deepEqual(await values('SELECT * FROM inventory.held a, inventory.reports.held b'), ['{held}', '{held}']);
  await change('INSERT INTO outbox SELECT generate_series(1, 50000)');
  assert.deepEqual(await values('SELECT count(*), max(id) FROM inventory.outbox'), ['50000', '50000']);
  await change('INSERT INTO outbox VALUES (0)');
  await refuses(outbox, /more than 50000 rows/);
}
