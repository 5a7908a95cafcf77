/** Skips time in real client processes and on real servers. */
import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { text } from '../../../src/common/text/text.ts';
import { postgresJournal } from '../../../src/course/workloads/services/postgres-journal.ts';
import { analyzeHolds } from '../../../src/engine/checkers/locks/model/hold-intervals.ts';
import type { TestPlan } from '../../../src/engine/plan.ts';
import { ProcessPool } from '../../../src/engine/processes/process-pool.ts';
import { clients, part } from '../../../src/engine/processes/process-spec.ts';
import { PlanRunner } from '../../../src/engine/run/plan-runner.ts';
import type { ServerSpec } from '../../../src/engine/servers/server-spec.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';
import { isTimeSkip, withoutTimeSkips } from '../../../src/engine/time/checked-history.ts';
import { postgresTimeSkip } from '../../../src/servers/postgres/time-skip.ts';
import { chooseRuntime } from '../../../src/servers/runtimes/choose-runtime.ts';

const hour = 3_600_000;
const maxSkip = 12 * hour;

const source = `import timers from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
const hour = ${hour};
export const app = ({ redis, database, pause }) => {
  const fired = [];
  const note = (name) => () => fired.push(name);
  return {
    command: (words) => redis.call(...words),
    sql: async (statement) => Object.values((await database.query(statement)).rows[0] ?? {}),
    transaction: (statement) => database.transaction(async ({ query }) => {
      const now = async () => Number((await query('SELECT now()')).rows[0].now);
      const began = await now();
      await query(statement);
      return (await now()) - began;
    }),
    clocks: () => [Date.now(), +new Date(), performance.now(), process.hrtime()[0] * 1e3, Number(process.hrtime.bigint()) / 1e6],
    timers() {
      pause(6 * hour).then(note('pause'));
      setTimeout(note('global'), hour);
      timers.setInterval(note('interval'), 2 * hour);
      sleep(3 * hour).then(note('promise'));
      promisify(setTimeout)(4 * hour).then(note('promisified'));
      sleep(6 * hour, 0, { signal: AbortSignal.timeout(5 * hour) }).catch(({ name }) => fired.push(name));
      clearTimeout(+setTimeout(note('cleared'), 9 * hour));
    },
    fired: () => fired,
    sweep: (statement) => void setTimeout(() => database.query(statement), hour),
  };
};
export default ({ redis, pause }) => ({
  async acquire(key, ttl) {
    for (let attempt = 0; ; attempt++) {
      const sent = performance.now();
      if ((await redis.set(key, 'x', 'PX', ttl, 'NX')) || attempt === 20) return { validUntil: sent + ttl };
      await pause(60_000);
    }
  },
  release: (key) => redis.del(key),
});`;

const redis: ServerSpec = { id: 'redis', kind: 'redis' };
const postgres: ServerSpec = {
  id: 'postgres',
  kind: 'postgres',
  content: `CREATE TABLE item (id int PRIMARY KEY, at timestamptz DEFAULT now()); ${postgresJournal}`,
};

async function ask<T = unknown>(stage: Stage, operation: string, request: unknown = null): Promise<T> {
  const { type, value, error } = await stage.client('app').ask(operation, request).done;
  assert.equal(type, 'ok', String(error));
  return value as T;
}

const hours = (ms: number): number => Math.round(ms / hour) + 0;
const ages = (table: string, clock = 'now()', column = 'at'): string =>
  `SELECT string_agg(round(extract(epoch FROM ${clock} - ${column}) / 3600)::text, ' ' ORDER BY ${column}) FROM ${table}`;
const changes = (events: readonly HistoryEvent[]): string[] =>
  events.flatMap((event) => (event.type === 'state' && event.cause !== 'seen' ? `${event.cause} ${event.key}` : []));

describe('time skips', function () {
  this.timeout(120_000);
  const runner = new PlanRunner(() =>
    chooseRuntime(parseSettings({ runtime: 'processes' }), { window: `test-${process.pid}` }),
  );
  // The tests share processes, so they also check that each run starts in real time.
  const pool = new ProcessPool();
  const operations = ['command', 'sql', 'transaction', 'clocks', 'timers', 'fired', 'sweep'];
  let folder: string;

  async function run(
    server: ServerSpec,
    workload: TestPlan['workload'],
    participants = [part('app', { operations, reaches: [server.id] })],
  ): Promise<readonly HistoryEvent[]> {
    let finished: Promise<void> | undefined;
    const plan: TestPlan = {
      servers: [server],
      watch: ['item'],
      processes: participants.map((one) => ({ ...one, file: join(folder, 'app.mjs') })),
      skipsTime: true,
      workload: (stage) => (finished = workload(stage)),
      faults: [],
      checkers: [
        (events) => ({
          outcome: events.some(isTimeSkip) ? 'violated' : 'holds',
          name: 'no-skip',
          sentence: text('A checker saw a skip.', ''),
          operations: [],
        }),
      ],
    };
    const label = { lab: 'time', scene: 'skip', client: 'app' };
    const { verdict, events } = await runner.run(
      { plan, label, signal: new AbortController().signal },
      undefined,
      pool,
    );
    await finished;
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    return events;
  }

  before(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'dlab-time-')));
    writeFileSync(join(folder, 'app.mjs'), source);
  });

  after(async () => {
    await Promise.all([pool.close(), runner.close()]);
    rmSync(folder, { recursive: true, force: true });
  });

  it('fires every kind of timer in order, and keeps the history in real time', async () => {
    const events = await run(redis, async (stage) => {
      await ask(stage, 'timers');
      assert.equal(hours(await stage.skipTime({ maxSkip })), 6);
      assert.deepEqual(await ask(stage, 'fired'), [
        'global',
        'interval',
        'promise',
        'promisified',
        'AbortError',
        'pause',
      ]);
      await ask(stage, 'command', ['ping']);
    });
    assert.equal(events.filter(isTimeSkip).length, 2);
    assert.ok(events.every(({ time }) => time < hour * 1e6));
  });

  it('records nothing if nothing depends on time', async () => {
    const events = await run(redis, async (stage) => {
      await ask(stage, 'command', ['set', 'item', 1]);
      assert.equal(await stage.skipTime({ maxSkip }), 0);
      assert.equal(await stage.fastForward({ maxSkip, steps: 10 }), 0);
    });
    assert.ok(!events.some(isTimeSkip));
  });

  it('advances all clocks of frozen and restarted processes, in addition to skew', async () => {
    await run(redis, async (stage) => {
      const clocks = (): Promise<number[]> => ask(stage, 'clocks');
      const start = await clocks();
      assert.equal(hours(Number(start[0]) - Date.now()), 0);
      for (const [fault, total] of [
        ['freeze', 12],
        ['kill', 24],
      ] as const) {
        await stage.fault(fault, 'app');
        assert.equal(await stage.skipTime({ maxSkip }), maxSkip);
        await stage.heal(fault, 'app');
        assert.deepEqual(
          (await clocks()).map((now, i) => hours(now - Number(start[i]))),
          Array(5).fill(total),
        );
      }
      await stage.fault('clock-ahead', 'app');
      assert.equal(Math.round((Number((await clocks())[0]) - Date.now()) / 60_000), 24 * 60 + 5);
    });
  });

  it('expires Redis keys up to the limit without reporting writes', async () => {
    const events = await run(redis, async (stage) => {
      await ask(stage, 'command', ['set', 'item:short', 1, 'PX', hour]);
      await stage.refreshState();
      assert.equal(hours(await stage.skipTime({ maxSkip })), 1);
      await ask(stage, 'command', ['set', 'item:long', 1, 'PX', 30 * hour]);
      assert.equal(await stage.skipTime({ maxSkip }), maxSkip);
      assert.equal(hours(await ask(stage, 'command', ['pttl', 'item:long'])), 18);
    });
    assert.deepEqual(changes(events), ['set item:short', 'expired item:short', 'set item:long']);
  });

  it('ages pending stream entries while a consumer blocks', async () => {
    await run(redis, async (stage) => {
      for (const line of ['xadd s 1-1 a b', 'xgroup create s g 0', 'xreadgroup group g c streams s >'])
        await ask(stage, 'command', line.split(' '));
      const blocked = ask(stage, 'command', 'xread block 300 streams s $'.split(' '));
      await stage.skipTime({ maxSkip });
      await blocked;
      const [[, consumer, idle, deliveries]] = await ask<[[string, string, number, number]]>(
        stage,
        'command',
        'xpending s g - + 1'.split(' '),
      );
      assert.deepEqual([consumer, hours(idle), deliveries], ['c', 12, 1]);
    });
  });

  for (const words of [
    ['eval', "return redis.call('TIME')", 0],
    ['set', 'other', 1, 'PXAT', 4e12],
    ['xtrim', 's', 'MINID', 1],
  ]) {
    it(`declines to skip after ${words.join(' ')}`, async () => {
      await run(redis, async (stage) => {
        await ask(stage, 'timers');
        await ask(stage, 'command', words);
        assert.equal(await stage.skipTime({ maxSkip }), 0);
      });
    });
  }

  it('expires the lease of a frozen holder, but not of a running one', async () => {
    const workload = async (stage: Stage): Promise<void> => {
      await stage.client('A').invoke('acquire', 'item', hour).done;
      assert.equal(await stage.skipTime({ maxSkip }), 0);
      await stage.fault('freeze', 'A');
      await stage.skipTime({ maxSkip });
      await stage.client('B').invoke('acquire', 'item', hour).done;
    };
    const { violation, holds } = analyzeHolds(
      withoutTimeSkips(await run(redis, workload, clients('lock', 'A', 'B'))),
      'item',
    );
    assert.deepEqual([violation, holds.length], [undefined, 2]);
  });

  it('fast-forwards through a retry limit as one fault', async () => {
    const workload = async (stage: Stage): Promise<void> => {
      await stage.client('A').invoke('acquire', 'item', 2 * maxSkip).done;
      const until = stage.client('B').invoke('acquire', 'item', 60_000).done;
      assert.equal(Math.round((await stage.fastForward({ maxSkip, steps: 100, until })) / 60_000), 20);
      await until;
    };
    const events = await run(redis, workload, clients('lock', 'A', 'B'));
    assert.equal(events.filter(isTimeSkip).length, 2);
    assert.equal(analyzeHolds(withoutTimeSkips(events), 'item').violation?.second.process, 'B');
  });

  it('advances Postgres clocks and defaults, and waits for a cleanup', async () => {
    const events = await run(postgres, async (stage) => {
      await ask(stage, 'sql', 'CREATE TABLE own (id int, at timestamptz DEFAULT CURRENT_TIMESTAMP)');
      await ask(stage, 'sql', 'INSERT INTO item VALUES (1), (2); INSERT INTO own VALUES (1)');
      await ask(stage, 'sweep', "DELETE FROM item WHERE id = 2 AND at < now() - interval '1 h'");
      assert.equal(await stage.skipTime({ maxSkip }), maxSkip);
      await ask(stage, 'sql', 'INSERT INTO item VALUES (3); INSERT INTO own VALUES (3)');
      for (const clock of ['now()', 'CURRENT_TIMESTAMP(3)', 'pg_catalog.clock_timestamp()', 'localtimestamp'])
        for (const table of ['item', 'own']) assert.deepEqual(await ask(stage, 'sql', ages(table, clock)), ['12 0']);
    });
    assert.deepEqual(changes(events), ['insert item/1', 'insert item/2', 'delete item/2', 'insert item/3']);
  });

  it('skips past open and prepared Postgres transactions', async () => {
    await run(postgres, async (stage) => {
      await ask(stage, 'sql', "BEGIN; INSERT INTO item VALUES (1); PREPARE TRANSACTION 'old'");
      const point = await stage.crashPoint('app', { side: 'after', words: 'VALUES (2)' });
      const open = ask(stage, 'transaction', 'INSERT INTO item VALUES (2)');
      await point.hit;
      await stage.skipTime({ maxSkip });
      point.release();
      assert.equal(await open, 0);
      assert.deepEqual(await ask(stage, 'sql', ages('item')), ['12']);
      await ask(stage, 'sql', "BEGIN; SELECT pg_sleep(0.5); PREPARE TRANSACTION 'new'");
      assert.deepEqual(await ask(stage, 'sql', ages('pg_prepared_xacts', 'now()', 'prepared')), ['12 0']);
    });
  });

  it('ages Postgres rows for external programs, unless a transaction is prepared', async () => {
    const events = await run(postgres, async (stage) => {
      const [server] = runner.servers.pick([postgres]).values();
      assert.ok(server);
      for (const statement of ['INSERT INTO item VALUES (1)', "BEGIN; DELETE FROM item; PREPARE TRANSACTION 'p'"]) {
        await ask(stage, 'sql', statement);
        await postgresTimeSkip.ageData(server.node.endpoint).skip(maxSkip, maxSkip);
        assert.deepEqual(await ask(stage, 'sql', ages('item')), ['12']);
      }
    });
    assert.deepEqual(changes(events), ['insert item/1']);
  });

  it('advances MariaDB clocks and defaults', async () => {
    await run({ id: 'mariadb', kind: 'mariadb' }, async (stage) => {
      await ask(stage, 'sql', 'CREATE TABLE own (id int, at timestamp DEFAULT CURRENT_TIMESTAMP)');
      await ask(stage, 'sql', 'INSERT INTO own (id) VALUES (1)');
      assert.equal(await stage.skipTime({ maxSkip }), maxSkip);
      await ask(stage, 'sql', 'INSERT INTO own (id) VALUES (2)');
      const query = 'SELECT GROUP_CONCAT((UNIX_TIMESTAMP() - UNIX_TIMESTAMP(at)) DIV 3600 ORDER BY id) FROM own';
      assert.deepEqual(await ask(stage, 'sql', query), ['12,0']);
    });
  });
});
