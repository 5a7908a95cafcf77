/** A run skips the time in which it only waits for a timer, and never one in which something could happen. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { Timers } from '../../../src/break-my-service/deploy/traffic/timers.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { until } from '../../../src/common/platform/timeouts.ts';
import { outcomeOf } from '../../../src/common/verdicts/service-searches.ts';
import { installNodePreload } from '../../../src/inspector/origins/node-preload.ts';
import { channelVariable } from '../../../src/servers/driver-hooks/channel.ts';
import { never, timersVariable } from '../../../src/servers/driver-hooks/timer-channel.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { recordsFolder } from '../../support/app/records-folder.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { python } from '../../support/inspector/lock-programs.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { currentDrivers, jarFiles } from '../../support/servers/java-drivers.ts';

const fixture = (name) => join(import.meta.dirname, '../../fixtures/app/outbox', name);
const noRows = {
  'shipped once': 'SELECT o.id FROM outbox o WHERE (SELECT count(*) FROM shipment WHERE outbox_id = o.id) <> 1',
  'ordered once': 'SELECT count(*) FROM outbox HAVING count(*) > 1',
};

describe('a service with a timer', function () {
  this.timeout(240_000);
  const folder = scratchFolder();
  const records = recordsFolder();
  after(releaseAll);

  function search({ env, ...file }) {
    const options = fixtureOptions(folder.path('.'), {
      start: [process.execPath, fixture('outbox.mjs')],
      ready: undefined,
      prepare: [{ sql: fixture('schema.sql') }],
      env: { DATABASE_URL: variable('postgres.url'), ...env },
      faults: ['pause', 'drop-reply'],
      secondFaults: false,
      scenarios: { order: { together: [{ send: 'POST /' }], noRows } },
      ...file,
    });
    return withAppSession(options, async (session) => {
      const result = await session.search('order', { seconds: 1, extent: 'whole', seed: 1 });
      return { ...result, skipped: (await session.runnerFor('order')).behavior.skipped };
    });
  }

  async function passesWithSlowRelay({ env, ...file } = {}) {
    const result = await search({ settle: '2500ms', env: { PERIOD: 2000, ...env }, ...file });
    assert.equal(outcomeOf(result), 'holds');
    assert.ok(result.skipped > result.search.tries * 2000);
    const relay = result.search.places.filter(({ during }) => !during.startsWith('POST'));
    assert.ok(relay.some(({ trials }) => trials.some(({ outcome }) => outcome === 'holds')));
  }

  it('tests a relay without waiting for its period', () => passesWithSlowRelay());

  itInFullSuite("does not take a timer of the hooks for a job's", async () => {
    const timers = new Timers();
    const server = createServer((socket) => timers.accept(socket)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const env = { [timersVariable]: server.address().port, [channelVariable]: folder.path('.') };
    const code =
      "new (require('pg').Pool)({ host: process.argv[1] }).connect().catch(() => {}); process.stdin.resume()";
    const preload = await installNodePreload(folder.path('.'));
    const program = spawn(process.execPath, ['-r', preload, '-e', code, folder.path('.')], { env });
    await once(server, 'connection');
    const jobs = [];
    await until(async () => jobs.unshift((await timers.advance(0)).job) && jobs[0] > 0, { limit: 10_000 });
    program.kill();
    server.close();
    assert.equal(jobs[0], never);
  });

  for (const WAIT of ['sleep', 'event', 'asyncio'])
    itInFullSuite(`does so for Python's ${WAIT}`, () =>
      passesWithSlowRelay({ start: [python, fixture('outbox.py')], env: { WAIT } }),
    );

  async function inJava(env) {
    cpSync(fixture('Outbox.java'), folder.path('Outbox.java'));
    const driver = (await jarFiles(currentDrivers)).filter((jar) => jar.includes('postgresql'));
    return {
      prepare: [{ build: 'javac -g Outbox.java' }, { sql: fixture('schema.sql') }],
      start: ['java', '-cp', ['.', ...driver].join(delimiter), 'Outbox'],
      env: { JDBC_URL: variable('postgres.jdbcUrl'), ...env },
    };
  }

  itInFullSuite("does so for Java's scheduled executor", async () => passesWithSlowRelay(await inJava()));

  const clocks = [
    [
      ['Date.now', 'new Date', 'performance', 'hrtime'],
      (CLOCK) => ({ env: { CLOCK, MISTAKE: 'a deadline after a fault' } }),
    ],
    [
      ['monotonic', 'datetime', 'loop'],
      (CLOCK) => ({ start: [python, fixture('outbox.py')], env: { CLOCK, WAIT: 'sleep' } }),
    ],
    [['System', 'Instant', 'Date', 'reference'], (CLOCK) => inJava({ CLOCK })],
    [['a request to Node.js'], () => ({ env: { CLOCK: 'Date.now', MISTAKE: 'a request after a fault' } })],
    [
      ['a request to Python'],
      () => ({ start: [python, fixture('outbox.py')], env: { CLOCK: 'monotonic', WAIT: 'sleep', ASKED: 1 } }),
    ],
    [['a request to Java'], () => inJava({ CLOCK: 'System', ASKED: 1 })],
    [["Redis's clock"], () => ({ env: { MISTAKE: "Redis's clock after a fault", REDIS_URL: variable('redis.url') } })],
    [['stored times'], () => ({ env: { NOTE: 1, MISTAKE: 'stored times after a fault' } })],
    [['a view'], () => ({ env: { MISTAKE: 'a view after a fault' } })],
  ];
  for (const [names, fileFor] of clocks)
    for (const name of names)
      itInFullSuite(`reaches a deadline that only a fault sets, and that a job checks with ${name}`, async () => {
        const { env, ...file } = await fileFor(name);
        const found = await search({ settle: '1500ms', faults: ['drop-reply'], env: { PERIOD: 400, ...env }, ...file });
        assert.equal(found.search.verdict?.finding.invariant, 'ordered once');
      });

  const overdue = { after: [{ name: 'not overdue', send: 'GET /overdue', expect: { status: 200 } }], noRows };
  const stale = (query) => ({ noRows: { 'not overdue': query } });
  const noted = { env: { NOTE: 1 } };
  const checks = {
    "the server's clock": [stale("SELECT 1 FROM retry WHERE created < now() - interval '700 ms'"), () => noted],
    'a view': [stale('SELECT 1 FROM due_retry'), () => noted],
    'two stored times': [
      stale("SELECT 1 FROM retry WHERE tried - created > '700 ms'"),
      () => ({ env: { NOTE: 1, MISTAKE: 'retries after a fault' } }),
    ],
    'a stored deadline': [
      stale('SELECT 1 FROM retry WHERE tried > due'),
      () => ({ env: { NOTE: 1, MISTAKE: 'retries after a fault' } }),
    ],
    'times stored as numbers': [
      stale('SELECT 1 FROM attempt HAVING max(stamp) - min(stamp) > 0.6'),
      () => ({ env: { NOTE: 1, MISTAKE: 'numbered times after a fault' } }),
    ],
    'a command': [{ commands: { 'not overdue': [process.execPath, fixture('check.mjs')] } }, () => noted],
    'a request': [overdue, () => ({ env: { CLOCK: 'Date.now' } })],
  };
  for (const [name, [check, fileFor]] of Object.entries(checks))
    itInFullSuite(`fails a check that measures the time with ${name}`, async () => {
      const { env, ...file } = await fileFor();
      const scenarios = { order: { together: [{ send: 'POST /' }], ...check } };
      const options = { settle: '1500ms', faults: ['drop-reply'], env: { PERIOD: 400, ...env }, scenarios };
      assert.equal((await search({ ...options, ...file })).search.verdict?.finding.invariant, 'not overdue');
    });

  itInFullSuite("lets a server's timeout expire while a job waits in a transaction", async () => {
    const env = { PERIOD: 400, MISTAKE: 'a wait in a transaction' };
    const scenarios = { order: { together: [{ send: 'POST /' }], noRows: { once: noRows['ordered once'] } } };
    const { search: result } = await search({ settle: '1500ms', faults: ['drop-reply'], env, scenarios });
    assert.equal(result.verdict?.finding.invariant, 'once');
  });

  itInFullSuite("waits for the end of a crashed process's ZooKeeper session", async () => {
    cpSync(fixture('Members.java'), folder.path('Members.java'));
    const jars = ['.', ...(await jarFiles(currentDrivers))].join(delimiter);
    const { search: result } = await search({
      prepare: [{ build: ['javac', '-g', '-cp', jars, 'Members.java'] }, { sql: fixture('schema.sql') }],
      start: ['java', '-cp', jars, 'Members'],
      env: { JDBC_URL: variable('postgres.jdbcUrl'), ZOOKEEPER: variable('zookeeper.hosts') },
      settle: '5s',
      faults: ['crash'],
      scenarios: { order: { together: [{ send: 'POST /' }], noRows: { once: noRows['ordered once'] } } },
    });
    assert.equal(result.verdict?.finding.invariant, 'once');
  });

  itInFullSuite('waits for an event of the server', async () => {
    const { search: result } = await search({
      start: [process.execPath, fixture('event.mjs')],
      prepare: [{ sql: fixture('event.sql') }],
      env: { DATABASE_URL: variable('mariadb.url') },
      settle: '1500ms',
      faults: ['drop-reply'],
      scenarios: { order: { together: [{ send: 'POST /' }], noRows: { once: noRows['ordered once'] } } },
    });
    assert.equal(result.verdict?.finding.invariant, 'once');
  });

  itInFullSuite('waits for a timer that is due only in the second wait of a run', async () => {
    const env = { PERIOD: 900, MISTAKE: 'a retry after the response', RETRY: 2000 };
    const { search: result } = await search({ settle: '1600ms', faults: ['drop-reply'], env });
    assert.equal(result.verdict?.finding.invariant, 'ordered once');
  });

  itInFullSuite('does not pass if a failure does not recur in real time', async () => {
    const env = { PERIOD: 400, MISTAKE: 'one retry in all', MARK: records.path('mark') };
    assert.equal(outcomeOf(await search({ settle: '600ms', faults: ['drop-reply'], env })), 'unknown');
  });

  itInFullSuite('passes if a check fails only until the skipped time has really passed', async () => {
    const scenarios = { order: { together: [{ send: 'POST /' }], after: [{ send: 'GET /settled' }], noRows } };
    const result = await search({ settle: '1000ms', faults: ['pause'], env: { PERIOD: 400 }, scenarios });
    assert.equal(outcomeOf(result), 'holds');
  });

  itInFullSuite("lets a server's timeout expire during a pause", async () => {
    const stray = { stray: 'SELECT id FROM shipment WHERE outbox_id = 0' };
    const scenarios = { order: { together: [{ send: 'POST /', times: 2 }], noRows: stray } };
    const env = { PERIOD: 800, MISTAKE: 'a lock timeout' };
    const { search: result } = await search({ settle: '1000ms', faults: ['pause'], env, scenarios });
    assert.equal(result.verdict?.finding.invariant, 'stray');
  });

  const mistakes = ['no lock', 'a retry after the response', "the server's clock", 'a time parameter'];
  for (const MISTAKE of [...mistakes, 'a filter in the code', 'a list in memory', 'a retry after a timeout signal'])
    itInFullSuite(`still finds the failure that comes from ${MISTAKE}`, async () => {
      const { search: result } = await search({ settle: '1500ms', env: { PERIOD: 400, MISTAKE } });
      assert.ok(result.found);
      assert.equal(result.verdict.finding.invariant, MISTAKE.includes('retry') ? 'ordered once' : 'shipped once');
    });
});
