import assert from 'node:assert/strict';
import fc from 'fast-check';
import {
  possibleErrors,
  type Rejection,
  serverErrorIn,
  serverErrors,
} from '../../../src/common/servers/server-errors.ts';
import { errorInjectorFor } from '../../../src/servers/error-injectors.ts';
import type { Direction } from '../../../src/servers/network/link.ts';
import * as mariaDb from '../../support/servers/mariadb-packets.ts';
import { message } from '../../support/servers/postgres-messages.ts';

const options = { seed: 1, numRuns: 200 };
const invoke = (operation: string, ...value: string[]) =>
  ({ type: 'invoke', time: 0, process: 'A', op: 0, operation, value }) as const;
const sql = (statement: string) => invoke('postgres.query', statement);

describe('possible server errors', () => {
  const [serializable, update] = ['BEGIN ISOLATION LEVEL SERIALIZABLE', 'UPDATE t SET n = 1'];

  it('depend on the statement and the isolation level', () => {
    for (const [expected, statement = '', ...earlier] of [
      ['40P01 57014 57P01', update, 'BEGIN'],
      ['40P01 57014 57P01', update, serializable, 'ROLLBACK'],
      ['40001 40P01 57014 57P01', update, serializable, 'ROLLBACK TO s'],
      ['40001 40P01 57014 57P01', update, "SET default_transaction_isolation = 'repeatable read'"],
      ['57014 57P01', 'SELECT n FROM t', 'BEGIN ISOLATION LEVEL REPEATABLE READ'],
      ['57014 57P01', 'SELECT n FROM t FOR UPDATE SKIP LOCKED'],
      ['57014 57P01', 'SELECT pg_try_advisory_lock(1)'],
      ['40001 57P01', "PREPARE TRANSACTION 'p'", serializable, update],
      ['57P01', 'COMMIT', 'BEGIN ISOLATION LEVEL REPEATABLE READ', update],
      ['57P01', "COMMIT PREPARED 'p'", serializable, update],
    ]) {
      assert.equal(possibleErrors(sql(statement), earlier.map(sql)).join(' '), expected, `${earlier}; ${statement}`);
    }
  });

  it('include an interruption of XA COMMIT only for a prepared branch', () => {
    assert.deepEqual(possibleErrors(invoke('mariadb.query', "XA COMMIT 'x'"), []), ['1317', '1927']);
    assert.deepEqual(possibleErrors(invoke('mariadb.query', "XA COMMIT 'x' ONE PHASE"), []), ['1927']);
  });

  it('ignore the content of string literals', () => {
    const unit = fc.constantFrom(' for update ', '(delete ', ';', "''", '"', '--', '/*', '$$', '\n');
    const property = fc.property(fc.string({ unit }), (content) => {
      assert.deepEqual(possibleErrors(sql(`SELECT '${content}' FROM t`), []), ['57014', '57P01']);
    });
    fc.assert(property, options);
  });

  it('depend on what a Redis script or transaction writes', () => {
    const script = (name: string) => invoke('redis.eval', `return redis.call('${name}', KEYS[1])`);
    const multi = invoke('redis.multi');
    assert.deepEqual(possibleErrors(script('get'), []), ['LOADING']);
    assert.deepEqual(possibleErrors(script('del'), []), ['READONLY', 'LOADING']);
    assert.deepEqual(possibleErrors(script('del'), [multi]), ['LOADING']);
    assert.deepEqual(possibleErrors(invoke('redis.exec'), [multi, invoke('redis.del')]), ['READONLY', 'LOADING']);
    assert.deepEqual(possibleErrors(invoke('redis.subscribe'), []), []);
    assert.equal(serverErrorIn('EXECABORT Transaction discarded because of: OOM command not allowed'), 'OOM');
  });
});

describe('error injectors', () => {
  function connect({ error, greeting }: Rejection & { greeting?: Buffer }) {
    const injector = errorInjectorFor({ kind: serverErrors[error].server, version: '8.0' });
    assert.ok(injector);
    const connection = injector.connect();
    const send = (direction: Direction, bytes: Buffer, chunkSize = bytes.length): Buffer => {
      const output: Buffer[] = [];
      for (let at = 0; at < bytes.length; at += chunkSize)
        connection[direction].intercept?.(bytes.subarray(at, at + chunkSize), (one) => output.push(one));
      return Buffer.concat(output);
    };
    if (greeting) send('replies', greeting);
    return { injector, connection, send };
  }

  const tls = Buffer.from([22, 3, 1, 0, 200, 1, 0]);
  const cases: readonly (Rejection & { greeting?: Buffer; requests: Buffer; encrypted: Buffer })[] = [
    {
      error: 'OOM',
      command: 'INCR',
      requests: Buffer.from('*2\r\n$4\r\nincr\r\n$1\r\nk\r\n'.repeat(2)),
      encrypted: tls,
    },
    {
      error: '57014',
      command: 'SELECT',
      requests: Buffer.concat([message('S'), message('Q', 'SELECT 1'), message('S')]),
      encrypted: tls,
    },
    {
      error: '1317',
      command: 'SELECT',
      greeting: mariaDb.greeting(7),
      requests: Buffer.concat([mariaDb.login(0), mariaDb.packet(0, [3], 'SELECT 1')]),
      encrypted: Buffer.concat([mariaDb.packet(1, mariaDb.loginFields(mariaDb.ssl)), tls]),
    },
  ];

  for (const one of cases) {
    const { server } = serverErrors[one.error];

    it(`rewrite ${server} requests only during a fault, however the stream is split`, () => {
      const rewritten = (size?: number): Buffer => {
        const { injector, send } = connect(one);
        injector.start(one, () => {});
        return send('requests', one.requests, size);
      };
      assert.notDeepEqual(rewritten(), one.requests);
      const property = fc.property(fc.integer({ min: 1, max: 30 }), (size) => {
        assert.deepEqual(connect(one).send('requests', one.requests, size), one.requests);
        assert.deepEqual(rewritten(size), rewritten());
      });
      fc.assert(property, options);
    });

    it(`never change arbitrary bytes on a ${server} link`, () => {
      const direction = fc.constantFrom<Direction>('requests', 'replies');
      const property = fc.property(direction, fc.uint8Array({ maxLength: 60 }), (way, bytes) => {
        const output = connect(one).send(way, Buffer.from(bytes), 3);
        assert.deepEqual(output, Buffer.from(bytes).subarray(0, output.length));
      });
      fc.assert(property, options);
    });

    it(`forward an encrypted ${server} connection, and decline the fault while it is open`, () => {
      const { injector, connection, send } = connect(one);
      assert.deepEqual([send('requests', one.encrypted), send('replies', tls)], [one.encrypted, tls]);
      assert.equal(injector.canInject(one), false);
      connection.close();
      assert.equal(injector.canInject(one), true);
    });
  }
});
