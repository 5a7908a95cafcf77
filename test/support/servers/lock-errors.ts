import assert from 'node:assert/strict';
import type { Connection } from 'mysql2/promise';
import type { ErrorInjector } from '../../../src/servers/core/error-injector.ts';

/** Checks the effects of an injected lock wait timeout and deadlock on a connection to MySQL or MariaDB. */
export async function assertLockErrors(client: Connection, injector: ErrorInjector): Promise<void> {
  const insert = (n: number) => client.execute('INSERT INTO locked VALUES (?)', [n]);
  const stored = async () => (await client.query({ sql: 'SELECT n FROM locked ORDER BY n', rowsAsArray: true }))[0];
  const fail = (error: '1205' | '1213', sqlState: string) => {
    injector.start({ error }, () => {});
    return assert.rejects(insert(0), { errno: Number(error), sqlState });
  };
  await client.query('CREATE TABLE locked (n int)');
  await client.query('BEGIN');
  await insert(1);
  await fail('1205', 'HY000');
  assert.deepEqual(await stored(), [[1]]);
  await fail('1213', '40001');
  await insert(2);
  await client.query('ROLLBACK');
  assert.deepEqual(await stored(), [[2]], 'later statements commit on their own');

  await client.query('SET autocommit = 0');
  await insert(3);
  await fail('1213', '40001');
  await insert(4);
  await client.query('ROLLBACK');
  assert.deepEqual(await stored(), [[2]], 'later statements start a new transaction');

  injector.start({ error: '1213' }, () => assert.fail('The statement cannot get a deadlock.'));
  await client.query('SELECT * FROM locked');
  await client.query('SELECT * FROM locked FOR UPDATE NOWAIT');
  await client.query('COMMIT');
  await client.query("XA START 'locked'");
  await insert(5);
  await client.query("XA END 'locked'");
  await client.query("XA ROLLBACK 'locked'");
  await fail('1213', '40001');
}
