import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CaseMap } from '../../../src/break-my-service/search/case-map.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { isComplete } from '../../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { recordsFolder } from '../../support/app/records-folder.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const common = `${['other', 'item', 'flag', 'source', 'parent'].map((name) => `CREATE TABLE ${name} (id integer PRIMARY KEY);`).join('')}
  CREATE TABLE child (id integer, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE);
  CREATE TABLE follower (id integer, FOREIGN KEY (id) REFERENCES parent (id) ON UPDATE CASCADE);
  CREATE TABLE sale (id integer); CREATE VIEW listing AS SELECT id FROM item; INSERT INTO parent VALUES (1);`;
const schemas = {
  postgres: `${common}
    CREATE FUNCTION copied() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO item VALUES (1); RETURN NEW; END';
    CREATE TRIGGER copies AFTER INSERT ON source FOR EACH ROW EXECUTE FUNCTION copied();
    CREATE FUNCTION total() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM item';
    CREATE PROCEDURE fill() LANGUAGE sql AS 'INSERT INTO item VALUES (1)';`,
  mariadb: `${common}
    CREATE TRIGGER copies AFTER INSERT ON source FOR EACH ROW INSERT INTO item VALUES (1);
    CREATE FUNCTION total() RETURNS integer READS SQL DATA RETURN (SELECT count(*) FROM item);
    CREATE PROCEDURE fill() INSERT INTO item VALUES (1);`,
};
/** The statements differ, because a loop gets faults in only a few iterations. */
const reads = (letters) => [...letters].map((letter) => `SELECT id AS ${letter} FROM other`);
const [padding, morePadding] = [reads('abcdefgh'), reads('ijklmnop')];
const post = (json, more) => ({ send: 'POST /', json, ...more });
const read = (table) => `SELECT id AS probe FROM ${table}`;
const insert = (table) => `INSERT INTO ${table} VALUES (1)`;
const sell = { if: 'SELECT count(*) FROM sale HAVING count(*) = 0', run: insert('sale') };
const noRows = { once: 'SELECT count(*) FROM sale HAVING count(*) > 1' };
const limits = { seconds: 1, extent: 'whole', seed: 1 };

describe('the order of work in Break My Service', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  const records = recordsFolder();
  after(releaseAll);

  function withSession(config, use, progress = () => {}) {
    writeFileSync(folder.path('schema.sql'), schemas[config.servers?.[0] ?? 'postgres']);
    const start = [process.execPath, join(import.meta.dirname, '../../fixtures/app/scripted.mjs')];
    const whole = { start, ready: undefined, settle: '100ms', prepare: [{ sql: 'schema.sql' }], ...config };
    return withAppSession({ ...fixtureOptions(folder.path('.'), whole), progress }, use);
  }

  it('tries the likeliest pause first, skips equivalent ones and reports its progress', async () => {
    const twice = (...steps) => ({
      together: ['ann', 'bob'].map((name) => post([...padding, ...morePadding, ...steps], { name })),
      faults: ['pause'],
      noRows,
    });
    const scenarios = { buggy: twice(sell), fixed: twice('BEGIN', `${read('parent')} FOR UPDATE`, sell, 'COMMIT') };
    const messages = [];
    const use = async (session) => {
      assert.equal((await session.search('buggy', limits)).search.tries, 2);
      const { search, cases } = await session.search('fixed', limits);
      assert.ok(!search.found && isComplete(search), searchSummary(search).en);
      assert.ok(search.places.length <= 12, `${search.places.length} of 40 pauses ran.`);
      const [[first]] = cases;
      const replay = await session.replayCase({ ...first, faults: [{ ...first.faults[0], statement: padding[4] }] });
      assert.equal(replay.verdict.outcome, 'holds');
    };
    await withSession({ scenarios }, use, ({ en }) => messages.push(en));
    assert.match(messages.join('\n'), /^fixed: 2 of 41, about \d+ (s|min) left\. Testing: A pauses/m);
  });

  itInFullSuite('tests the ends of a loop, and an iteration whose row another request uses', () => {
    const sellOnce = (id) => ({
      if: `SELECT count(*) FROM sale WHERE id = ${id} HAVING count(*) = 0`,
      run: `INSERT INTO sale VALUES (${id})`,
    });
    const ids = (from) => Array.from({ length: 40 }, (_, i) => from + i);
    const selling = (fault, ...lists) => ({
      together: lists.map((list) => post(list.map(sellOnce))),
      noRows: { once: 'SELECT id FROM sale GROUP BY id HAVING count(*) > 1' },
      faults: [fault],
    });
    const scenarios = {
      alone: selling('drop-reply', ids(101)),
      shared: selling('pause', ids(101), ids(201).with(25, 120)),
    };
    return withSession({ scenarios }, async (session) => {
      const shared = await session.search('shared', limits);
      assert.ok(shared.search.found, searchSummary(shared.search).en);
      const map = new CaseMap(await session.runnerFor('alone'));
      const occurrences = map.singles('drop-reply').map(({ faults }) => faults[0].occurrence);
      assert.deepEqual(
        occurrences.sort((a, b) => a - b),
        [1, 1, 2, 2, 40, 40],
      );
    });
  });

  itInFullSuite('tests the ends of a loop of calls', () => {
    const calls = Array.from({ length: 12 }, (_, i) => ({ call: `/charges/${101 + i}` }));
    const config = {
      env: { BANK_URL: variable('bank.url') },
      services: { bank: { routes: { 'POST /charges/:id': { status: 201 } } } },
      scenarios: { one: { together: [post([insert('sale'), ...calls])], noRows } },
    };
    return withSession(config, async (session) => {
      const faults = new CaseMap(await session.runnerFor('one')).singles('drop-reply').map(({ faults }) => faults[0]);
      const occurrences = faults.flatMap(({ server, occurrence }) => (server === 'bank' ? occurrence : []));
      assert.deepEqual(new Set(occurrences), new Set([1, 2, 12]));
    });
  });

  itInFullSuite('skips a crash only if the request has just read since the last one', async () => {
    const sale = (step) => ({ together: [post([insert('item'), step, insert('sale')])], faults: ['crash'], noRows });
    const scenarios = { reads: sale(read('other')), unknown: sale(read('listing')) };
    const crashesIn = async (session, name) => {
      const { search } = await session.search(name, limits);
      assert.ok(!search.found && isComplete(search));
      return search.places.length;
    };
    await withSession({ scenarios }, async (session) => {
      assert.equal(await crashesIn(session, 'reads'), 3);
      assert.equal(await crashesIn(session, 'unknown'), 4);
    });
    for (const sharing of [{ allPauses: true }, { outside: ['localhost:1'] }])
      await withSession({ scenarios, ...sharing }, async (session) =>
        assert.equal(await crashesIn(session, 'reads'), 4),
      );
  });

  for (const server of Object.keys(schemas)) {
    itInFullSuite(`skips no pause at a command with a hidden conflict on ${server}`, async () => {
      const padded = (step) => [...padding, step, ...morePadding];
      const requests = {
        'unrelated table': [padded(read('item')), [insert('flag')]],
        'unrelated key': [padded(['GET', 'probe']), [['SET', 'a', 1]]],
        'unrelated cascade': [padded(read('child')), ['UPDATE parent SET id = 2']],
        'update cascade': [padded(read('follower')), ['UPDATE parent SET id = 2']],
        table: [padded(read('item')), [insert('item')]],
        view: [padded(read('listing')), [insert('item')]],
        'write to a view': [padded(read('item')), [insert('listing')]],
        function: [padded('SELECT total() AS probe FROM parent'), [insert('item')]],
        procedure: [padded(read('item')), ['CALL fill()']],
        trigger: [padded(read('item')), [insert('source')]],
        cascade: [padded(read('child')), ['DELETE FROM parent']],
        lock: [['BEGIN', ...padded(`${read('parent')} FOR UPDATE`), 'COMMIT'], [insert('child')]],
        snapshot: [[...padding, 'BEGIN', insert('flag'), read('other'), ...morePadding, 'COMMIT'], [insert('item')]],
        script: [padded(['GET', 'probe']), [['EVAL', "redis.call('set', 'probe', 1)", 1, 'a']]],
        'second key': [padded(['GET', 'probe']), [['MSET', 'a', 1, 'probe', 1]]],
        'write only in a race': [
          [insert('flag'), ...padded(read('item')), 'DELETE FROM flag'],
          [{ if: 'SELECT id FROM flag', run: insert('item') }],
        ],
      };
      const entries = Object.entries(requests).map(([name, both]) => [
        name,
        { together: both.map((one) => post(one)) },
      ]);
      const skipped = [];
      await withSession({ servers: [server, 'redis'], scenarios: Object.fromEntries(entries) }, async (session) => {
        for (const name of Object.keys(requests)) {
          const runner = await session.runnerFor(name);
          assert.deepEqual(
            runner.warnings.filter((one) => one.name === '5xx'),
            [],
          );
          const map = new CaseMap(runner, ['pause']);
          const pauses = map.cases.flat().filter(({ faults }) => faults[0].side === 'after');
          const at = pauses.findIndex(({ faults }) => faults[0].statement.includes('probe'));
          map.record(await runner.run(pauses[at - 1]));
          if (map.isSkipped(pauses[at])) skipped.push(name);
        }
      });
      assert.deepEqual(skipped, ['unrelated table', 'unrelated key', 'unrelated cascade']);
    });

    itInFullSuite(`loads B while A migrates ${server}, and checks the file on A`, () => {
      const together = [post([sell], { times: 2 })];
      const registered = 'SELECT count(*) FROM instance HAVING count(*) = 0';
      const scenarios = {
        wrong: { together, noRows: { q: 'SELECT * FROM none' } },
        right: { together, noRows: { ...noRows, registered } },
      };
      const starts = () => readFileSync(records.path('starts.log'), 'utf8');
      return withSession({ servers: [server], env: { SLOW: 1 }, scenarios }, async (session) => {
        await assert.rejects(session.search('wrong', limits), /the query "q" failed/);
        assert.equal(starts().match(/ready/g).length, 1);
        assert.equal((await session.search('right', limits)).search.faults.length, 1);
        assert.equal(starts().match(/launched/g).length, 2);
        const { sandbox } = (await session.runnerFor('right')).deployment;
        assert.equal((await sandbox.data.get(server).query('SELECT port FROM instance')).rows.length, 2);
      });
    });
  }

  itInFullSuite('restarts a service that remembers the requests with which the file was checked', () => {
    const scenarios = { one: { together: [1, 2].map((once) => post([{ once }, sell])), noRows, faults: ['pause'] } };
    return withSession({ env: { SLOW: 1 }, scenarios }, async (session) =>
      assert.equal((await session.search('one', limits)).search.faults.length, 1),
    );
  });
});
