import assert from 'node:assert/strict';
import { list } from '@ioredis/commands';
import fc from 'fast-check';
import { statementOf } from '../../../src/break-my-service/deploy/traffic/statements.ts';
import { pointKey, Trace } from '../../../src/break-my-service/run/trace.ts';
import { ServiceTrace } from '../../support/app/service-trace.ts';
import { sqlCases } from '../../support/servers/sql-cases.ts';

const sql = (statement) => statementOf({ operation: 'postgres.query', args: [statement] });
const redis = (name, key) => statementOf({ operation: `redis.${name}`, key, args: [key] });

describe("an application's statements", () => {
  for (const [role, ...statements] of [
    [
      'setup',
      'SELECT 1',
      'SET TIME ZONE UTC',
      'select version()',
      'SELECT oid FROM pg_catalog.pg_type',
      'SAVEPOINT s1',
    ],
    ['begin', 'START TRANSACTION; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE'],
    ['read', 'SELECT count(*) FROM "public"."orders"', "SELECT 'update x' FROM t"],
    ['lock', 'SELECT * FROM t FOR UPDATE', 'SELECT pg_try_advisory_lock(1)'],
    ['write', 'SELECT transfer(1)', 'SELECT * FROM transfer(1)', 'WITH x AS (DELETE FROM t) SELECT 1', 'CALL pay()'],
    ['commit', 'end'],
  ]) {
    it(`recognizes the role '${role}'`, () => {
      for (const statement of statements) assert.equal(sql(statement).role, role, statement);
    });
  }

  it('are labeled with the table that they use', () => {
    for (const [statement, label] of [
      ['SELECT extract(epoch FROM created_at) FROM orders', 'SELECT FROM orders'],
      ['UPDATE IGNORE stock SET n = 1', 'UPDATE stock'],
      ['REPLACE INTO stock VALUES (1, 2)', 'REPLACE INTO stock'],
    ])
      assert.equal(statementOf({ operation: 'mariadb.query', args: [statement] }).label, label);
  });

  it('reach the injection points that earlier releases saved in regression tests', () => {
    const client = { id: 'A' };
    for (const { sql, dialect, savedShape } of sqlCases.filter((one) => one.savedShape)) {
      const trace = new Trace({ polls: new Set(), background: new Set(), repetitions: new Map() }, []);
      const connection = { socket: {}, server: dialect, client, gateway: { client } };
      trace.beginAttempt(1, { send: 'POST /orders' }, connection.gateway);
      const command = { operation: `${dialect}.query`, args: [sql], connection };
      const step = trace.stepOf({ ...command, statement: statementOf(command) }, true);
      trace.replied(step, { value: { rowCount: 1 } });
      for (const side of ['before', 'after']) {
        const saved = { request: 1, side, server: dialect, statement: savedShape, occurrence: 1 };
        assert.equal(pointKey(step[side] ?? {}), pointKey(saved));
      }
    }
  });

  it('reach the saved injection points of every Redis command', () => {
    const withoutPoints = /subscribe$|^(script|function|client|time|ping|unwatch|config|multi|discard)$/;
    // The decoder reports these only inside MULTI, where no command has injection points.
    const unreported = /^(auth|command|hello|info|quit|select)$/;
    for (const name of [...list, 'json.get'].filter((one) => !unreported.test(one))) {
      const send = new ServiceTrace().request()('redis');
      const { before, after } = [1, 2].map((id) => send(`${name} cart:${id}`, { value: 1 }))[1];
      const statement = `${name.split('.').at(-1).toUpperCase().replace('EVALSHA', 'EVAL')} cart`;
      const saved = (side) => ({ request: 1, side, server: 'redis', statement, occurrence: 2 });
      const expected = withoutPoints.test(name) ? [undefined, undefined] : [saved('before'), saved('after')];
      assert.deepEqual([before, after], expected, name);
      // Background work does not count the blocking commands that find nothing.
      assert.equal(redis(name).blocks, /^(b[lrz]|xread)/.test(name), name);
    }
  });

  it('have the same shape whatever their values and generated names', () => {
    const shapes = (id, word, numbers) => [
      sql(`/* ${id} */ UPDATE t SET a = '${word.replace(/['\\]/g, '')}' WHERE b IN (${numbers})`).shape,
      redis(numbers.length % 2 ? 'eval' : 'evalsha', `lock:${word}`).shape,
      redis('get', id).shape,
    ];
    const expected = shapes('00000000-0000-0000-0000-000000000000', '', [1]);
    const values = fc.tuple(fc.uuid(), fc.string(), fc.array(fc.nat(), { minLength: 1 }));
    fc.assert(
      fc.property(values, (args) => assert.deepEqual(shapes(...args), expected)),
      { seed: 50 },
    );
  });
});
