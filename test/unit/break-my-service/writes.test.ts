import assert from 'node:assert/strict';
import { isBookkeeping, sentAt, Writes } from '../../../src/break-my-service/report/writes.ts';
import { ServiceTrace } from '../../support/app/service-trace.ts';

const value = { rowCount: 1 };
const error = { code: '40001', message: 'refused' };
const replies = {
  open: { value, transaction: 'open' },
  idle: { value, transaction: 'idle' },
  aborted: { error, transaction: 'failed' },
  refused: { error, transaction: 'idle' },
  'rolled back': { transaction: 'idle', tags: ['ROLLBACK'] },
  restored: { transaction: 'open', tags: ['ROLLBACK'] },
  nothing: null,
  queued: { value: 'QUEUED' },
  results: { value: [1] },
  nil: { value: null },
};
const { open, idle } = replies;
const write = 'UPDATE stock SET n = 1';
const begun = `BEGIN → open | ${write} → open`;

describe("the commit of a service's write", () => {
  for (const [name, server, expected, script] of [
    ['is the write in autocommit mode', 'postgres', write, `${write} → idle | COMMIT → idle`],
    ['is the COMMIT', 'postgres', 'COMMIT', `${begun} | COMMIT → idle`],
    ['is missing after a rollback', 'postgres', undefined, `${begun} | ROLLBACK → idle | BEGIN → open | COMMIT → idle`],
    ['is missing while the transaction is open', 'postgres', undefined, begun],
    ['is missing if the server never answered the COMMIT', 'postgres', undefined, `${begun} | COMMIT → nothing`],
    ['is missing if the COMMIT failed', 'postgres', undefined, `${begun} | COMMIT → refused`],
    ['is missing if the COMMIT rolled back', 'postgres', undefined, `${begun} | COMMIT → rolled back`],
    [
      'survives an error that a savepoint contained',
      'postgres',
      'COMMIT',
      `${begun} | SAVEPOINT s → open | SELECT n FROM t → aborted | ROLLBACK TO s → restored | COMMIT → idle`,
    ],
    ['ignores a second BEGIN in Postgres', 'postgres', undefined, `${begun} | BEGIN → open | ROLLBACK → idle`],
    ['is the COMMIT if autocommit is off', 'mariadb', 'COMMIT', `${write} → open | COMMIT → idle`],
    [
      'is missing after a rollback if autocommit is off',
      'mariadb',
      undefined,
      `${write} → open | ROLLBACK → idle | COMMIT → idle`,
    ],
    ['is a schema change in MySQL', 'mariadb', 'DROP TABLE t', `${begun} | DROP TABLE t → idle | ROLLBACK → idle`],
    ['is the return to autocommit mode', 'mariadb', 'SET autocommit=1', `${write} → open | SET autocommit=1 → idle`],
    [
      'is missing after a deadlock in MySQL',
      'mariadb',
      undefined,
      `${begun} | DELETE FROM t → refused | COMMIT → idle`,
    ],
    [
      'is a second BEGIN in MySQL',
      'mariadb',
      'START TRANSACTION',
      `${begun} | START TRANSACTION → open | ROLLBACK → idle`,
    ],
    [
      'is the second phase',
      'postgres',
      "COMMIT PREPARED 'a'",
      `${begun} | PREPARE TRANSACTION 'a' → idle | COMMIT PREPARED 'a' → idle`,
    ],
    [
      'is missing if a prepared branch rolls back',
      'mariadb',
      undefined,
      `XA START 'a' → open | ${write} → open | XA END 'a' → open | XA PREPARE 'a' → idle | XA ROLLBACK 'a' → idle`,
    ],
    [
      'is missing if its own command rolls back',
      'postgres',
      undefined,
      `BEGIN; ${write}, note = '${'x'.repeat(600)}'; ROLLBACK → rolled back`,
    ],
    ['is the EXEC', 'redis', 'EXEC', 'INCR stock → queued | EXEC → results'],
    ['is missing if WATCH aborts the EXEC', 'redis', undefined, 'INCR stock → queued | EXEC → nil'],
  ]) {
    it(name, () => {
      const service = new ServiceTrace();
      const send = service.request()(server);
      const commands = script.split(' | ').map((one) => one.split(' → '));
      const steps = commands.map(([command, reply]) => send(command, replies[reply]));
      const writes = new Writes(service.run());
      const time = writes.visibleAt(writes.all.find(({ command }) => command.statement.subjects.includes('stock')));
      assert.equal(commands[steps.findIndex((step) => sentAt(step) === time)]?.[0], expected);
    });
  }

  it("does not depend on the request's other connections", () => {
    const service = new ServiceTrace();
    const connect = service.request();
    const [outer, inner] = [connect('postgres'), connect('postgres')];
    outer('BEGIN', open);
    outer(write, open);
    const audit = inner('INSERT INTO audit VALUES (1)', idle);
    inner('BEGIN', open);
    const payment = inner('INSERT INTO payment VALUES (1)', open);
    inner('COMMIT', idle);
    outer('ROLLBACK', idle);
    assert.deepEqual(new Writes(service.run()).applied, [audit, payment]);
  });
});

describe('bookkeeping', () => {
  const connect = new ServiceTrace().request();
  const onTable = (table) => isBookkeeping(connect('postgres')(`DELETE FROM ${table}`));
  const onKey = (key) => isBookkeeping(connect('redis')(`DEL ${key}`));

  it('includes the stores of login sessions', () => {
    for (const table of ['sessions', '"Session"', 'user_session', 'django_session', 'SPRING_SESSION_ATTRIBUTES'])
      assert.ok(onTable(table), table);
    for (const key of [
      'session:1',
      'spring:session:sessions:1',
      ':1:django.contrib.sessions.cache1',
      'PHPREDIS_SESSION:1',
    ])
      assert.ok(onKey(key), key);
  });

  it('does not include business data that is named after a session', () => {
    assert.deepEqual(['session_seat', 'movie_sessions', 'possession'].filter(onTable), []);
    assert.ok(!onKey('session_seat:7'));
  });
});
