/** Tests outlines, their facts and the `lost-update` warning with replayed traffic and a manual clock. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { placeOf } from '../../../src/common/inspector/outline-text.ts';
import { Inspector } from '../../../src/inspector/inspector.ts';
import { Activity } from '../../../src/inspector/outlines/activity.ts';
import { outlineLimits } from '../../../src/inspector/outlines/outline-list.ts';

describe('outlines', () => {
  let now = 0;
  let inspector: Inspector;
  let sequence = 0;
  let logged = [];
  const connections = new Map();
  const open = new Set();

  beforeEach(() => {
    [now, sequence, logged] = [0, 100, []];
    connections.clear();
    open.clear();
    const patterns = { lockKeys: [], ignoreKeys: [] };
    inspector = new Inspector({ mode: 'sandbox', runtime: 'processes', patterns, clock: () => now });
    inspector.readActivities = (listener) => {
      for (const record of logged.splice(0)) listener(1, record, record);
    };
    for (const kind of ['redis', 'postgres', 'mariadb']) inspector.addServer({ id: kind, kind, address: '' });
  });
  afterEach(() => inspector.close());

  /** The number in a connection's name is its activity, unless `origin` has another. */
  function send(name, operation, args, reply, origin = {}) {
    const [kind, number] = name.split(' ');
    const session = kind === 'redis' ? undefined : name;
    const connection = connections.get(name) ?? { server: kind, kind, client: { id: 'app', pid: 1 }, session };
    if (!connections.has(name)) inspector.traffic.opened(connection);
    connections.set(name, connection);
    const line = { file: '/app.mjs', line: 1 };
    const command = {
      ...{ connection, time: ++now, operation: `${kind}.${operation}`, key: session ? undefined : args[0], args },
      origin: { line, activity: Number(number), sequence: ++sequence, ...origin },
    };
    inspector.traffic.command(command);
    inspector.traffic.reply(command, { ...reply, time: ++now });
  }

  /** A statement can end with ' => ' and its only row. */
  function sql(name, statements, origin?) {
    for (const one of statements.split('; ')) {
      const [statement, row] = one.split(' => ');
      if (statement.startsWith('BEGIN')) open.add(name);
      if (/^(COMMIT|ROLLBACK)$/.test(statement)) open.delete(name);
      const value = { rowCount: 1, rows: row ? [row] : [] };
      const tags = statement.match(/^(BEGIN|COMMIT|ROLLBACK)/)?.slice(1);
      send(name, 'query', [statement], { value, tags, transaction: open.has(name) ? 'open' : 'idle' }, origin);
    }
  }

  const log = (record) => logged.push({ sequence: ++sequence, name: '', ...record }) && sequence;

  function snapshot() {
    inspector.flush();
    return inspector.snapshot();
  }
  const places = (outline) => outline.steps.map((step) => `${step.text}: ${placeOf(outline, step)?.en}`);
  const facts = ({ facts, steps }) => facts.map(({ name, step }) => `${name}: ${steps[step].text}`);

  it('shows a request’s connections, transactions and locks, in the order of the hook’s numbers', () => {
    log({ sequence: 1, began: 'request', name: 'POST /orders/17' });
    send('redis 1', 'set', ['lock:a', 'a1', 'NX', 'PX', '9000'], { value: 'OK' });
    sql('postgres 1', 'SET x = 1; BEGIN ISOLATION LEVEL SERIALIZABLE; UPDATE a SET n = 1');
    log({ finished: log({ activity: 1, step: 'call', name: 'POST pay/charges' }), status: 502 });
    sql('postgres 1 b', 'DELETE FROM b');
    const handoff = log({ activity: 1, step: 'handoff' });
    sql('postgres 1 c', 'DELETE FROM c', { handoff });
    sql('postgres 1', 'COMMIT');
    send('redis 1', 'del', ['lock:a'], { value: 1 });
    log({ finished: 1, status: 500 });
    const [outline, ...others] = snapshot().outlines;
    assert.deepEqual([outline.kind, outline.name, outline.status, others], ['request', 'POST /orders/*', 500, []]);
    assert.deepEqual(places(outline), [
      'SET lock:a a1 NX PX 9000: undefined',
      'BEGIN ISOLATION LEVEL SERIALIZABLE: transaction 1, committed',
      'UPDATE a SET n = 1: transaction 1, committed',
      'POST pay/charges: during transaction 1',
      'DELETE FROM b: autocommit, on another connection',
      ': during transaction 1',
      'DELETE FROM c: autocommit, on another thread',
      'COMMIT: transaction 1, committed',
      'DEL lock:a: undefined',
    ]);
    assert.equal(outline.transactions[0].isolation, 'serializable');
    assert.deepEqual(outline.locks, [
      { kind: 'named', name: 'lock:a', from: 0, to: 8 },
      { kind: 'rows', name: 'a', from: 2, to: 7 },
    ]);
    assert.deepEqual(facts(outline), [
      'call-inside-transaction: POST pay/charges',
      'write-outside-transaction: DELETE FROM b',
      'sent-before-commit: ',
      'commit-after-failure: COMMIT',
    ]);
  });

  it('notes an acknowledgment only if a write follows it', () => {
    for (const activity of [1, 2]) log({ sequence: activity, began: 'delivery', name: 'orders' });
    log({ activity: 1, step: 'acknowledgment', name: 'early' });
    sql('postgres 1', 'DELETE FROM a');
    sql('postgres 2', 'DELETE FROM a');
    log({ activity: 2, step: 'acknowledgment', name: 'late' });
    assert.deepEqual(snapshot().outlines.flatMap(facts), ['acknowledged-before-write: early']);
  });

  it('keeps a session’s isolation level, and rolls back a transaction whose connection closes', () => {
    sql('mariadb 1', 'BEGIN; DELETE FROM a; COMMIT; SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED');
    sql('mariadb 1', 'BEGIN; DELETE FROM a; ROLLBACK; BEGIN; DELETE FROM a');
    inspector.traffic.closed(connections.get('mariadb 1'));
    assert.deepEqual(
      snapshot().outlines[0].transactions.map(({ isolation, isDefault, outcome }) => [isolation, isDefault, outcome]),
      [
        ['repeatable read', true, 'committed'],
        ['read committed', undefined, 'rolled-back'],
        ['read committed', undefined, 'rolled-back'],
      ],
    );
  });

  it('shows one transaction where a driver turns autocommit off', () => {
    for (const [statement, transaction] of [
      ['SET autocommit=0', 'idle'],
      ['DELETE FROM a', 'open'],
      ['commit', 'idle'],
      ['SET autocommit=1', 'idle'],
    ])
      send('mariadb 1', 'query', [statement], { transaction });
    assert.deepEqual(places(snapshot().outlines[0]), [
      'DELETE FROM a: transaction 1, committed',
      'commit: transaction 1, committed',
    ]);
  });

  it('claims nothing about commands that no hook tells apart', () => {
    const origin = { activity: undefined };
    sql('postgres a', 'BEGIN', origin);
    sql('postgres b', 'DELETE FROM b', origin);
    sql('postgres a', 'COMMIT', origin);
    const [outline] = snapshot().outlines;
    assert.deepEqual([places(outline)[1], outline.facts], ['DELETE FROM b: autocommit', []]);
  });

  it('keeps a worker’s later work out of the request that started it', () => {
    log({ sequence: 1, began: 'request', name: 'POST /orders' });
    const handoff = log({ activity: 1, step: 'handoff', name: 'worker' });
    const at = (line) => ({ handoff, task: 'thread:2', line: { file: '/app.mjs', line } });
    sql('postgres 1', 'DELETE FROM a; DELETE FROM a', at(1));
    log({ finished: 1, status: 202 });
    snapshot();
    sql('postgres 1', 'DELETE FROM b', at(2));
    sql('postgres 1', 'DELETE FROM c', at(1));
    sql('postgres 1', 'DELETE FROM d', at(2));
    assert.deepEqual(
      snapshot().outlines.map(({ kind, steps }) => `${kind} ${steps.map(({ text }) => text.at(-1)).join('')}`),
      ['request raab', 'job cd'],
    );
  });

  it('stays bounded, and still knows how a long transaction ended', () => {
    for (let i = 2; i < 2000; i++) {
      log({ sequence: i, began: 'job', name: `job ${i % 100}` });
      sql('postgres 1 b', 'DELETE FROM a', { activity: i });
      if (i % 500 === 0) snapshot();
    }
    sql('postgres 1', `BEGIN; ${'DELETE FROM a; '.repeat(1000)}COMMIT`);
    const { outlines } = snapshot();
    assert.ok(outlines.length <= outlineLimits.names * outlineLimits.perName);
    const long = outlines.find(({ isPartial }) => isPartial);
    assert.deepEqual([long.steps.length, long.transactions[0].outcome], [101, 'committed']);
    assert.equal(inspector.history().events.filter(({ key }) => key?.startsWith('outline/')).length, outlines.length);
  });

  it('is not built again for the statements of a loop that it omits', () => {
    sql('postgres 1', `BEGIN; ${'DELETE FROM a; '.repeat(98)}DELETE FROM a`);
    assert.equal(snapshot().outlines[0].isPartial, undefined);
    using restore = new DisposableStack();
    const builds = restore.adopt(mock.method(Activity.prototype, 'outline').mock, (one) => one.restore());
    for (let i = 0; i < 10; i++) {
      sql('postgres 1', 'DELETE FROM a');
      assert.equal(snapshot().outlines[0].isPartial, true);
    }
    assert.equal(builds.callCount(), 1);
    sql('postgres 1', 'COMMIT');
    assert.equal(snapshot().outlines[0].transactions[0].outcome, 'committed');
  });

  describe('the lost-update warning', () => {
    const read = 'SELECT * FROM stock WHERE id = 1 => {"id":1,"n":10,"version":3}';
    const write = 'UPDATE stock SET n = 9 WHERE id = 1';
    const warnings = () => snapshot().warnings.map(({ name, subject }) => `${name} ${subject}`);

    function race(second, first = second, kind = 'postgres') {
      sql(`${kind} 1`, `BEGIN; ${read}`);
      sql(`${kind} 2`, `BEGIN; ${read}`);
      sql(`${kind} 1`, `${first}; COMMIT`);
      sql(`${kind} 2`, second.endsWith('ROLLBACK') ? second : `${second}; COMMIT`);
      return warnings();
    }

    it('has both reads and both writes', () => {
      assert.deepEqual(race(write), ['lost-update stock.n']);
      const [selected] = read.split(' => ');
      assert.deepEqual(
        snapshot().warnings[0].evidence.map(({ detail }) => detail),
        [selected, selected, write, write],
      );
    });

    it('advises fewer columns if the old value was written back', () => {
      race('UPDATE stock SET n = 10 WHERE id = 1', write);
      assert.match(snapshot().warnings[0].advice.en, /only the columns/);
    });

    it('follows the snapshot of an earlier read on MySQL', () => {
      sql('mariadb 2', 'BEGIN; SELECT * FROM users WHERE id = 4 => {"id":4}');
      sql('mariadb 1', `${read}; ${write}`);
      sql('mariadb 2', `${read}; ${write}; COMMIT`);
      assert.deepEqual(warnings(), ['lost-update stock.n']);
    });

    for (const [what, second, first] of [
      ['a relative update', 'UPDATE stock SET n = n - 1 WHERE id = 1'],
      ['a guard on the value', 'UPDATE stock SET n = 9 WHERE id = 1 AND n = 10'],
      ['a guard on a limit', 'UPDATE stock SET n = 9 WHERE id = 1 AND n >= 1'],
      ['a guard on a version', 'UPDATE stock SET n = 9, version = version + 1 WHERE id = 1 AND version = 3'],
      ['a rollback', `${write}; ROLLBACK`, write],
      ['another row', 'UPDATE stock SET n = 9 WHERE id = 2', write],
      ['a time', "UPDATE stock SET seen = '2026-01-01 10:00:00' WHERE id = 1"],
      ['a first write that changed nothing', write, 'UPDATE stock SET n = 10 WHERE id = 1'],
    ])
      it(`is not raised for ${what}`, () => assert.deepEqual(race(second, first, 'mariadb'), []));

    it('is not raised if the second request read after the commit', () => {
      for (const name of ['postgres 1', 'postgres 2']) sql(name, `BEGIN; ${read}; ${write}; COMMIT`);
      assert.deepEqual(warnings(), []);
    });
  });
});
