import assert from 'node:assert/strict';
import { runModelOf } from '../../../src/common/run-model/run-model.ts';
import { resentStatementReaction } from '../../../src/engine/diagnosis/aborted-transactions.ts';
import { errorReaction } from '../../../src/engine/diagnosis/error-reaction.ts';
import { evidenceOf } from '../../../src/engine/diagnosis/evidence.ts';
import { isChange, labeledTasks, nameOf } from '../../../src/engine/diagnosis/trace.ts';
import { AppHistory, sqlResult } from '../../support/histories/app-history.ts';
import { recorded } from '../../support/histories/read-recording.ts';

describe('the commands in a diagnosis', () => {
  it('are named after their main table', () => {
    for (const [sql, name] of [
      ['WITH c AS (SELECT id FROM cart) UPDATE stock SET n = n - 1', 'UPDATE stock'],
      ['/* update cache */ SELECT n FROM stock', 'SELECT stock'],
      ['SELECT extract(epoch FROM created_at) FROM orders', 'SELECT orders'],
      ['UPDATE IGNORE stock SET n = 1', 'UPDATE stock'],
    ])
      assert.equal(nameOf({ operation: 'mariadb.query', value: [sql] }), name);
  });

  it('count as changes only if they write', () => {
    const run = new AppHistory();
    const task = run.begin('A', 'order');
    for (const name of ['mget', 'ZSCORE', 'ping', 'setrange', 'unheard']) run.command(task, `redis.${name}`, ['k'], 1);
    for (const sql of ['SAVEPOINT s', 'SHOW timezone', 'CALL pay()']) run.sql(task, [sql], sqlResult([], 1));
    const changes = labeledTasks(runModelOf(run.finish().events))[0].commands.filter(isChange);
    assert.deepEqual(
      changes.map(({ name }) => name),
      ['SETRANGE', 'UNHEARD', 'CALL'],
    );
  });

  for (const [command, client] of [
    ['a sequential CREATE', 'zk-sequential-lock/naive'],
    ['an uppercase SET', 'redis-lock/right/class-with-deadline'],
    ['MULTI', 'redis-lock/right/asks-in-a-transaction'],
  ]) {
    it(`show the effect of ${command} whose response was lost`, () => {
      const { header, events } = recorded(`${client}/lost-reply`);
      const verdict = events.findLast((event) => event.type === 'verdict');
      assert.ok(verdict);
      const found = errorReaction(evidenceOf({ events, verdict }, [], { processes: header.processes }));
      assert.match(found?.reaction.en ?? '', /did execute it and changed `[^`]*order-42/);
    });
  }
});

describe('the diagnosis of a deadlock', () => {
  const [read, write] = ['SELECT * FROM account', 'UPDATE account SET balance = 0'];

  function evidenceAfter(...statements) {
    const run = new AppHistory();
    const task = run.begin('A', 'withdraw');
    const send = (sql) => run.command(task, 'mariadb.query', [sql], sqlResult([], 1));
    run.pauseBefore(task, 'update', () => ['BEGIN', read].map(send));
    run.reject(run.send(task, 'mariadb.query', [write]), 'Deadlock found when trying to get lock');
    statements.map(send);
    run.end(task, { status: 'refused' });
    const { events } = run.finish();
    return evidenceOf({ events, verdict: events.at(-1) }, ['/shop/orders.js'], {});
  }

  it('names the deadlock if only the failed statement is sent again', () => {
    const found = resentStatementReaction(evidenceAfter(write, 'COMMIT'));
    assert.match(found?.reaction.en ?? '', /Deadlock found.*rolled back the whole transaction.*`SELECT account`/);
  });

  it('does not blame a retry of the whole transaction that takes another path', () => {
    const evidence = evidenceAfter('ROLLBACK', 'BEGIN', read, 'COMMIT');
    assert.deepEqual([errorReaction(evidence), resentStatementReaction(evidence)], [undefined, undefined]);
  });

  it('blames code that returns a result without trying again', () => {
    assert.match(errorReaction(evidenceAfter('ROLLBACK'))?.reaction.en ?? '', /did not retry/);
  });
});
