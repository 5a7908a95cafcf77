import assert from 'node:assert/strict';
import { type WaitNode, waitTrees } from '../../../src/common/inspector/wait-graph.ts';
import type { LockRecord, TransactionRecord } from '../../../src/common/protocol/inspector/records.ts';

function transaction(id: string, client: string, since: number, blocker?: string): TransactionRecord {
  const blockedBy = blocker ? [{ transaction: blocker, inferred: false }] : [];
  const state = blocker ? 'blocked' : 'idle-in-transaction';
  return {
    id,
    server: 'postgres',
    session: id,
    client,
    since,
    stateSince: since,
    state,
    statements: [],
    tables: [],
    blockedBy,
  };
}

function lock(id: string, holder: LockRecord['holders'][0], ...waiting: LockRecord['holders']): LockRecord {
  const waiters = waiting.map((actor) => ({ ...actor, inferred: true }));
  return { id, name: id, server: 'redis', kind: 'string', expiry: 'lease', renewals: 0, holders: [holder], waiters };
}

/** Formats each wait tree as a string, in which '~' marks an inferred edge and '!' a cycle. */
function outline(locks: LockRecord[], transactions: TransactionRecord[] = []): string[] {
  const draw = ({ party, edge, inCycle, children }: WaitNode): string =>
    `${edge?.inferred ? '~' : ''}${party.actor.client}${inCycle ? '!' : ''}${children.length > 0 ? `(${children.map(draw)})` : ''}`;
  return waitTrees({ locks, transactions }).map(draw);
}

describe('the wait-for tree', () => {
  const blocked = [transaction('1', 'psql', 1), transaction('2', 'b', 5, '1')];

  it('joins Redis and Postgres waits under the root blocker', () => {
    assert.deepEqual(outline([lock('x', { client: 'b', since: 2 }, { client: 'a', since: 6 })], blocked), [
      'psql(b(~a))',
    ]);
  });

  it('does not link a lock to a wait that began before the lock was acquired', () => {
    const later = lock('x', { client: 'b', since: 7 }, { client: 'a', since: 8 });
    assert.deepEqual(outline([later], blocked), ['psql(b)', 'b(~a)']);
  });

  it('does not link different requests of one process', () => {
    const held = lock('x', { client: 'b', task: 'request:1', since: 2 }, { client: 'a', since: 6 });
    const other = blocked.map((each) => ({ ...each, task: 'request:2' }));
    assert.deepEqual(outline([held], other), ['psql(b)', 'b(~a)']);
  });

  it('marks a cycle across servers, but not the clients waiting behind it', () => {
    const held = lock('x', { client: 'b', since: 2 }, { client: 'psql', since: 6 }, { client: 'c', since: 7 });
    assert.deepEqual(outline([held], blocked), ['~b!(~psql!,~c)']);
  });

  it('reports no cycle when the tasks of one process queue for its own locks and rows', () => {
    const own = (name: string) => lock(name, { client: 'a', since: 1 }, { client: 'a', since: 2 });
    assert.deepEqual(outline([own('x'), own('y')]), ['a(~a)', 'a(~a)']);
    const pool = [transaction('1', 'a', 1), transaction('2', 'a', 2, '1'), transaction('3', 'a', 3, '2')];
    assert.deepEqual(outline([], pool), ['a(a(a))']);
  });

  it('keeps the root blocker of a chain in a process whose tasks cannot be told apart', () => {
    const rows = [transaction('1', 'a', 1), transaction('2', 'a', 3, '1')];
    const held = lock('x', { client: 'a', since: 2 }, { client: 'a', since: 4 });
    assert.deepEqual(outline([held], rows), ['a(a(~a))']);
  });

  it('reports a cycle in one process whose tasks are known', () => {
    const rows = [
      { ...transaction('1', 'a', 1), task: 'request:1' },
      { ...transaction('2', 'a', 3, '1'), task: 'request:2' },
    ];
    const held = lock('x', { client: 'a', task: 'request:2', since: 2 }, { client: 'a', task: 'request:1', since: 4 });
    assert.deepEqual(outline([held], rows), ['~a!(~a!)']);
  });

  it('shows a waiter whose blocker is not listed, without calling it the root blocker', () => {
    const transactions = [transaction('1', 'a', 1, 'unlisted'), transaction('2', 'b', 2, '1')];
    assert.deepEqual(outline([], transactions), ['a(b)']);
    assert.equal(waitTrees({ locks: [], transactions })[0]?.isBlockerUnknown, true);
  });

  it('grows linearly with the numbers of holders and waiters', () => {
    const many = (name: string) => Array.from({ length: 200 }, (_, i) => ({ client: `${name}${i}`, since: i }));
    const crowded = { ...lock('x', { since: 0 }, ...many('waiter')), holders: many('holder') };
    const readers = many('reader').map(({ client }) => transaction(client, client, 0));
    const blockedBy = readers.map(({ id }) => ({ transaction: id, inferred: false }));
    const alter = { ...transaction('alter', 'alter', 1, 'reader0'), blockedBy };
    const queries = many('query').map(({ client }) => transaction(client, client, 2, 'alter'));
    const drawn = outline([crowded], [...readers, alter, ...queries]).join();
    assert.equal(new Set(drawn.match(/\w+/g)).size, 801);
    assert.ok((drawn.match(/\w+/g)?.length ?? 0) < 4 * 801);
  });
});
