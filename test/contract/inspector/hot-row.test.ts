/** Tests that the SQL samplers find the root blocker of a long queue without burdening the server. */
import assert from 'node:assert/strict';
import { median } from '../../../scripts/bench/statistics.ts';
import { waitTrees } from '../../../src/common/inspector/wait-graph.ts';
import type { Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { shortQueue } from '../../../src/servers/mariadb/sampler/innodb-tables.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { inspectOnce, limitation, whileAttached } from '../../support/inspector/attached-server.ts';
import { type HotRow, type SqlKind, type SqlSession, startHotRow } from '../../support/inspector/hot-row.ts';

const update = 'UPDATE stock SET n = 1 WHERE id = 1';
const lockingRead = 'SELECT * FROM stock WHERE id = 1 FOR UPDATE';

describe('a long queue for one row', function () {
  this.timeout(240_000);
  let row: HotRow;
  afterEach(() => row?.close());

  async function begin(statement: string): Promise<SqlSession> {
    const session = await row.connect();
    await session.query(`BEGIN; ${statement}`);
    return session;
  }

  /** Starts a server with a holder and an older transaction that blocks nobody. */
  async function start(kind: SqlKind, waiters: number, statement = update): Promise<SqlSession> {
    row = await startHotRow(kind, waiters);
    await begin('UPDATE stock SET n = 1 WHERE id = 2');
    return begin(statement);
  }

  const rootsOf = (snapshot: Snapshot): unknown[] =>
    waitTrees(snapshot).map(({ party, inferred }) => [party.actor.session, inferred]);

  function assertRoot(snapshot: Snapshot, holder: SqlSession, waiters: number): void {
    assert.deepEqual(rootsOf(snapshot), [[holder.id, false]]);
    const blocked = snapshot.transactions.filter(({ state }) => state === 'blocked');
    assert.deepEqual(
      blocked.map(({ blockedBy, waitingFor }) => [
        blockedBy.length,
        waitingFor?.type,
        waitingFor?.name,
        waitingFor?.lock?.scope,
      ]),
      Array(waiters).fill([1, 'row', 'stock', 'record']),
    );
  }

  it('has one blocker per waiter on Postgres', async () => {
    const holder = await start('postgres', 8);
    await row.queue(8);
    assertRoot(await inspectOnce(row.url), holder, 8);
  });

  it("is read without InnoDB's lock tables on MariaDB, unless only they identify the holder", async () => {
    const holder = await start('mariadb', shortQueue + 1, lockingRead);
    await row.queue(8);
    assertRoot(await inspectOnce(row.url), holder, 8);
    await row.queue(shortQueue + 1);
    await row.admin.query(`SET GLOBAL log_output = 'TABLE', GLOBAL general_log = ON`);
    const readsInThreeSamples = async (): Promise<number> => {
      await row.admin.query('TRUNCATE mysql.general_log');
      await whileAttached(row.url, async ({ inspector, refresh }) => {
        await refresh().then(refresh);
        assertRoot(inspector.snapshot(), holder, shortQueue + 1);
      });
      const log = await row.admin.query('SELECT argument FROM mysql.general_log');
      return log.filter(({ argument }) => /innodb_(trx|lock_waits)/.test(String(argument))).length;
    };
    assert.equal(await readsInThreeSamples(), 1);
    await holder.query(update);
    assert.equal(await readsInThreeSamples(), 0);
  });

  for (const kind of ['postgres', 'mariadb'] as const) {
    itInFullSuite(`costs ${kind} at most 12 times as much CPU time for 500 waiters as for 50`, async () => {
      const holder = await start(kind, 500);
      const costs = [];
      for (const waiters of [50, 500]) {
        await row.queue(waiters);
        assertRoot(await inspectOnce(row.url), holder, waiters);
        costs.push(median(await row.sampleCosts(15)));
      }
      assert.ok(costs[0] > 0 && costs[1] <= 12 * costs[0], `${costs} ms`);
    });
  }

  itInFullSuite("has its root blocker and a limitation when MariaDB truncates InnoDB's status", async () => {
    const holder = await start('mariadb', 2000);
    await row.queue(2000);
    const snapshot = await inspectOnce(row.url);
    assert.deepEqual(rootsOf(snapshot), [[holder.id, false]]);
    assert.match(limitation(snapshot, 'truncated'), /missing/);
  });

  itInFullSuite('has only candidates as its root if the holder is too costly to identify on MariaDB', async () => {
    const holder = await start('mariadb', 700, lockingRead);
    await row.queue(700);
    const roots = waitTrees(await inspectOnce(row.url));
    assert.deepEqual(
      roots.map(({ inferred }) => inferred),
      [true, true],
    );
    assert.ok(roots.some(({ party }) => party.actor.session === holder.id));
  });
});
