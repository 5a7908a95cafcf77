/** The cases that best-effort notification has to handle, over HTTP on the loopback, each on the pattern and on twins that do not. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { Database, Delivery, Notice, Session } from '../../../src/patterns/best-effort-notification.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { Commands } from '../../support/command-boundaries.ts';
import { type Around, TestDatabase } from '../../support/databases.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { untilWaiting } from './lock-waits.ts';

type Pattern = typeof import('../../../src/patterns/best-effort-notification.ts');
type Answer = (response: ServerResponse, notice: Notice) => void | Promise<void>;

const file = join(import.meta.dirname, '../../../src/patterns/best-effort-notification.ts');
const place = processesRuntime();

let node: ServerNode;
/** The test's own sessions at the payments, which tell, and at the orders, which are told. */
let payments: TestDatabase;
let orders: TestDatabase;
let opened: TestDatabase[] = [];
let server: Server;
let url: string;
/** What each request told. */
let requests: Notice[] = [];

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

function open(database: string, around?: Around): TestDatabase {
  const own = new TestDatabase({ ...node.endpoint, database }, around);
  opened.push(own);
  return own;
}

function status(code: number): Answer {
  return (response) => void response.writeHead(code, { location: url }).end();
}

/** The receiver answers with these in turn, and then with the last for ever. */
async function listen(...answers: readonly Answer[]): Promise<void> {
  let turn = 0;
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const notice = (await json(request)) as Notice;
    requests.push(notice);
    const next = answers[Math.min(turn, answers.length - 1)];
    turn += 1;
    await next?.(response, notice);
  };
  server = createServer((request, response) => void answer(request, response));
  server.listen(Number(new URL(url).port), '127.0.0.1');
  await once(server, 'listening');
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/paid`;
}

async function deaf(): Promise<void> {
  server.closeAllConnections();
  if (server.listening) await new Promise((resolve) => server.close(resolve));
}

/** The receiver's change; each effect is counted. */
async function apply(session: Session, { key, body }: Notice): Promise<void> {
  await session.query(
    `INSERT INTO orders AS o (id, status, effects) VALUES ($1, $2, 1)
     ON CONFLICT (id) DO UPDATE SET status = EXCLUDED.status, effects = o.effects + 1`,
    [key, body],
  );
}

function takesIn({ receive }: Pattern): Answer {
  return async (response, notice) => {
    await receive(orders, notice, apply);
    response.end();
  };
}

async function received(): Promise<string[]> {
  const { rows } = await orders.query<{ id: string; status: string; effects: number }>(
    'SELECT * FROM orders ORDER BY id',
  );
  return rows.map(({ id, status, effects }) => `${id}: ${status} (${effects})`);
}

async function states(): Promise<string[]> {
  const { rows } = await payments.query<{ state: string }>('SELECT state FROM notification ORDER BY key, version');
  return rows.map(({ state }) => state);
}

/** Sends until none is pending. @throws AssertionError after 4 s */
async function sendAll({ sendDue }: Pattern, delivery: Delivery): Promise<void> {
  for (const limit = performance.now() + 4000; ; ) {
    const next = await Promise.race([sendDue(payments, delivery), pause(4000, 'hangs' as const, { ref: false })]);
    if (next === undefined) return;
    if (next === 'hangs' || performance.now() > limit) assert.fail('it does not come to an end');
    await pause(next);
  }
}

const paid: Notice = { key: 'order-1', version: 1, body: 'paid' };
const refunded: Notice = { key: 'order-1', version: 2, body: 'refunded' };
const quick = { limit: 200, intervals: [20, 20, 20, 20, 20] };
const onlyNewer = ' WHERE received.version < EXCLUDED.version';

const cases: readonly Case[] = [
  {
    name: 'tells at growing intervals, and gives up after the last',
    bug: [['[tries + 1]', '[1]']],
    async run(pattern) {
      await listen(status(500));
      await pattern.notify(payments, paid);
      const intervals = [60_000, 180_000, 600_000];
      const limit = 5000;
      const pauses: (number | undefined)[] = [];
      for (const _ of [...intervals, 'the last']) {
        // The time of a transaction stands still, so the database's pause does not depend on how long a try takes.
        const next = await payments.transaction((session) => {
          const database: Database = { ...session, transaction: (work) => work(session) };
          return pattern.sendDue(database, { send: pattern.postTo(url), limit, intervals });
        });
        pauses.push(next);
        await payments.query('UPDATE notification SET next_try = now()');
      }
      assert.deepEqual(await states(), ['given up']);
      assert.equal(requests.length, 4);
      assert.equal(pauses.pop(), undefined);
      for (const [i, interval] of intervals.entries()) {
        const ms = (pauses[i] ?? 0) - limit;
        assert.ok(ms >= 0.9 * interval && ms <= 1.1 * interval, `${ms} ms instead of ${interval}`);
      }
    },
  },
  {
    name: 'tells a bounded number of times',
    bug: [
      [' AND tries <= cardinality($2::float8[])', ''],
      ['tries > intervals.length', 'false'],
      ['AND tries > $1', 'AND tries > 9 + $1'],
    ],
    async run(pattern) {
      await listen(status(500));
      await pattern.notify(payments, paid);
      await sendAll(pattern, { send: pattern.postTo(url), limit: 50, intervals: [5, 5, 5] });
      assert.equal(requests.length, 4);
    },
  },
  {
    name: 'spreads the tries of notices that were sent at once',
    bug: [[' * (0.9 + 0.2 * random())', '']],
    async run(pattern) {
      await listen(status(500));
      for (let i = 0; i < 50; i += 1) await pattern.notify(payments, { ...paid, key: `order-${i}` });
      await pattern.sendDue(payments, { send: pattern.postTo(url), limit: 5000, intervals: [60_000] });
      const { rows } = await payments.query<{ ms: number }>(
        'SELECT 1000 * extract(epoch FROM next_try - min(next_try) OVER ())::float8 AS ms FROM notification',
      );
      const spread = Math.max(...rows.map(({ ms }) => ms));
      assert.ok(spread > 6000 && spread <= 12_000, `${spread} ms`);
      assert.ok(new Set(rows.map(({ ms }) => ms)).size > 25);
    },
  },
  {
    name: 'stops at the acknowledgement',
    bug: [['if (problem === undefined) return acknowledged(database, key, version);', '']],
    async run(pattern) {
      await listen(status(500), status(204));
      await pattern.notify(payments, paid);
      await sendAll(pattern, { send: pattern.postTo(url), ...quick });
      assert.equal(requests.length, 2);
      assert.deepEqual(await states(), ['acknowledged']);
    },
  },
  {
    name: 'takes nothing but a 2xx for an acknowledgement',
    bug: [['status >= 200 && status < 300', 'status < 500']],
    async run(pattern) {
      const reset: Answer = (response) => void response.socket?.destroy();
      await listen(status(500), status(302), status(404), reset, status(429), status(200));
      await pattern.notify(payments, paid);
      await sendAll(pattern, { send: pattern.postTo(url), ...quick });
      assert.equal(requests.length, 6);
      assert.deepEqual(await states(), ['acknowledged']);
    },
  },
  {
    name: 'does not follow a redirect to a page that says OK',
    bug: [["redirect: 'manual',", '']],
    async run(pattern) {
      const elsewhere: Answer = (response) => void response.writeHead(307, { location: `${url}/sorry` }).end();
      await listen(elsewhere, status(200), status(200));
      await pattern.notify(payments, paid);
      await pattern.sendDue(payments, { send: pattern.postTo(url), ...quick });
      assert.equal(requests.length, 1);
      assert.deepEqual(await states(), ['pending']);
    },
  },
  {
    name: 'tries again when there is no answer within the time limit',
    bug: [['Promise.race([send(notice, signal), late])', 'send(notice, new AbortController().signal)']],
    async run(pattern) {
      await listen(() => {}, status(200));
      await pattern.notify(payments, paid);
      await sendAll(pattern, { send: pattern.postTo(url), ...quick });
      assert.equal(requests.length, 2);
      assert.deepEqual(await states(), ['acknowledged']);
    },
  },
  {
    name: 'tells in the end, wherever the sender is killed',
    bug: [['SET tries = tries + 1,', "SET state = 'acknowledged', tries = tries + 1,"]],
    run: senderAtEveryBoundary,
  },
  {
    name: 'leaves nothing pending when the sender dies over the last try',
    bug: [["UPDATE notification SET state = 'given up', problem", 'UPDATE notification SET problem']],
    async run(pattern) {
      await listen(status(200));
      await pattern.notify(payments, paid);
      const commands = new Commands();
      const died = commands.dieAt(3, () => {});
      const send: Delivery['send'] = (notice, signal) =>
        commands.around('send', () => pattern.postTo(url)(notice, signal));
      const lastTry = { limit: 30, intervals: [] };
      void pattern.sendDue(open('payments', commands.around), { send, ...lastTry });
      await died;
      assert.deepEqual(await states(), ['pending']);
      await sendAll(pattern, { send: pattern.postTo(url), ...lastTry });
      assert.deepEqual(await states(), ['given up']);
      assert.equal(requests.length, 0);
    },
  },
  {
    name: 'is sent by one of two senders that come at once',
    bug: [[' FOR UPDATE SKIP LOCKED', '']],
    async run(pattern) {
      await listen(status(200));
      await pattern.notify(payments, paid);
      const delivery = { send: pattern.postTo(url), limit: 5000, intervals: [1000] };
      const both = await payments.transaction(async (session) => {
        // Neither comes first, since a third one has the row.
        await session.query('SELECT FROM notification FOR UPDATE');
        const sending = Promise.all([pattern.sendDue(payments, delivery), pattern.sendDue(payments, delivery)]);
        await Promise.race([sending, untilWaiting(payments, 2)]);
        return [sending];
      });
      await both[0];
      await pattern.sendDue(payments, delivery);
      assert.equal(requests.length, 1);
    },
  },
  {
    name: 'stays acknowledged when an earlier try is known to have failed only then',
    bug: [[` AND state = 'pending'\`,\n    [key, version, last`, '`,\n    [key, version, last']],
    async run(pattern) {
      await listen(status(200));
      await pattern.notify(payments, paid);
      const gate = Promise.withResolvers<number>();
      const asked = Promise.withResolvers<void>();
      const slow: Delivery['send'] = () => {
        asked.resolve();
        return gate.promise;
      };
      const first = pattern.sendDue(payments, { send: slow, limit: 10_000, intervals: [20] });
      await asked.promise;
      await payments.query('UPDATE notification SET next_try = now()');
      await pattern.sendDue(payments, { send: pattern.postTo(url), ...quick });
      assert.deepEqual(await states(), ['acknowledged']);
      gate.resolve(500);
      await first;
      assert.deepEqual(await states(), ['acknowledged']);
    },
  },
  {
    name: 'has one effect when it comes again because its answer was lost',
    bug: [[onlyNewer, '']],
    async run(pattern) {
      // The receiver has taken it in, and its answer is lost.
      await listen(async (_, notice) => void (await pattern.receive(orders, notice, apply)), takesIn(pattern));
      await pattern.notify(payments, paid);
      await sendAll(pattern, { send: pattern.postTo(url), ...quick });
      assert.equal(requests.length, 2);
      assert.deepEqual(await received(), ['order-1: paid (1)']);
    },
  },
  {
    name: 'has one effect when it comes twenty times at once',
    bug: [[onlyNewer, '']],
    async run({ receive }) {
      const news = await Promise.all(Array.from({ length: 20 }, () => receive(orders, paid, apply)));
      assert.equal(news.filter((isNews) => isNews).length, 1);
      assert.deepEqual(await received(), ['order-1: paid (1)']);
    },
  },
  {
    name: 'does not undo a newer state when it comes late',
    bug: [[onlyNewer, ' WHERE received.version <> EXCLUDED.version']],
    async run(pattern) {
      // The first notice is refused once, and so overtaken by the second.
      await listen(status(503), takesIn(pattern));
      await pattern.notify(payments, paid);
      await pattern.sendDue(payments, { send: pattern.postTo(url), ...quick });
      await pattern.notify(payments, refunded);
      await pattern.sendDue(payments, { send: pattern.postTo(url), limit: 5000, intervals: [1000] });
      await sendAll(pattern, { send: pattern.postTo(url), ...quick });
      const order = requests.map(({ version }) => version).filter((version, i, all) => version !== all[i - 1]);
      assert.equal(order.at(-1), 1, 'the first notice did not come last');
      assert.deepEqual(await received(), ['order-1: refunded (1)']);
    },
  },
  {
    name: 'has its effect with its version or not at all, wherever the receiver is killed',
    bug: [['await apply(session, notice);', 'await apply(database, notice);']],
    run: receiverAtEveryBoundary,
  },
  {
    name: 'is healed by a query when the receiver was down for the whole schedule',
    bug: [['ORDER BY version DESC', 'ORDER BY version']],
    async run(pattern) {
      await listen(takesIn(pattern));
      await deaf();
      await pattern.notify(payments, paid);
      await pattern.notify(payments, refunded);
      await sendAll(pattern, { send: pattern.postTo(url), limit: 50, intervals: [10, 20] });
      assert.deepEqual(await states(), ['given up', 'given up']);
      assert.deepEqual(await received(), []);
      const ask = (key: string): Promise<Notice | undefined> => pattern.latestNotice(payments, key);
      const learned = await pattern.reconcile(orders, ['order-1', 'order-2'], ask, apply);
      assert.deepEqual(learned, { healed: ['order-1'], unknown: [] });
      assert.deepEqual(await received(), ['order-1: refunded (1)']);
      // What is known already is no news.
      assert.deepEqual(await pattern.reconcile(orders, ['order-1'], ask, apply), { healed: [], unknown: [] });
      assert.deepEqual(await received(), ['order-1: refunded (1)']);
    },
  },
  {
    name: 'is healed for all others when one cannot be asked for',
    bug: [['unknown.push(key);', 'return { healed, unknown: [...unknown, key] };']],
    async run(pattern) {
      for (const key of ['order-1', 'order-2']) await pattern.notify(payments, { ...paid, key });
      const ask = (key: string): Promise<Notice | undefined> =>
        key === 'order-1' ? Promise.reject(new Error('no answer')) : pattern.latestNotice(payments, key);
      const learned = await pattern.reconcile(orders, ['order-1', 'order-2'], ask, apply);
      assert.deepEqual(learned, { healed: ['order-2'], unknown: ['order-1'] });
      assert.deepEqual(await received(), ['order-2: paid (1)']);
    },
  },
  {
    name: 'is found by a sender that had nothing to do, until that is told to stop',
    bug: [['Math.min(next ?? look, look)', 'next ?? 60_000']],
    async run(pattern) {
      const heard = Promise.withResolvers<void>();
      await listen((response) => {
        response.end();
        heard.resolve();
      });
      const over = new AbortController();
      const idle = Promise.withResolvers<void>();
      const watched = new TestDatabase({ ...node.endpoint, database: 'payments' }, async (command, send) => {
        const reply = await send();
        if (command.startsWith('WITH over')) idle.resolve();
        return reply;
      });
      opened.push(watched);
      const sending = pattern.sendUntil(over.signal, watched, { send: pattern.postTo(url), ...quick }, 20);
      await idle.promise;
      await pattern.notify(payments, paid);
      const found = await Promise.race([heard.promise.then(() => true), pause(3000, false, { ref: false })]);
      over.abort();
      await sending;
      assert.equal(found, true);
    },
  },
  {
    name: 'is sent though the database has failed before',
    bug: [['if (!signal.aborted) report(failed, error);', 'throw error;']],
    async run(pattern) {
      const over = new AbortController();
      await listen((response) => {
        response.end();
        over.abort();
      });
      await pattern.notify(payments, paid);
      let asked = 0;
      const failing = new TestDatabase({ ...node.endpoint, database: 'payments' }, (_, send) => {
        asked += 1;
        if (asked === 1) failing.sever();
        return send();
      });
      opened.push(failing);
      const errors: unknown[] = [];
      const delivery = { send: pattern.postTo(url), ...quick };
      const sending = pattern.sendUntil(over.signal, failing, delivery, 20, (error) => errors.push(error));
      await sending.catch((error: Error) => assert.fail(error.message));
      assert.equal(errors.length, 1);
      assert.deepEqual(await states(), ['acknowledged']);
    },
  },
];

/** Kills the sender at its first boundary, its second, and so on; another one comes after it. */
async function senderAtEveryBoundary(pattern: Pattern): Promise<void> {
  await listen(takesIn(pattern));
  for (let boundary = 1; ; boundary += 1) {
    await fill();
    await pattern.notify(payments, paid);
    const commands = new Commands();
    const mortal = open('payments', commands.around);
    const died = commands.dieAt(boundary, () => mortal.sever());
    const send: Delivery['send'] = (notice, signal) =>
      commands.around('send', () => pattern.postTo(url)(notice, signal));
    await Promise.race([pattern.sendDue(mortal, { send, ...quick, limit: 2000 }), died]);
    const { passed } = commands;
    // The successor need not wait for the time limit of a dead sender.
    await payments.query("UPDATE notification SET next_try = now() WHERE state = 'pending'");
    await sendAll(pattern, { send: pattern.postTo(url), ...quick });
    assert.deepEqual(await states(), ['acknowledged'], `killed at boundary ${boundary}`);
    assert.deepEqual(await received(), ['order-1: paid (1)'], `killed at boundary ${boundary}`);
    if (passed < boundary) return assert.ok(boundary > 8);
  }
}

async function receiverAtEveryBoundary(pattern: Pattern): Promise<void> {
  for (let boundary = 1; ; boundary += 1) {
    await fill();
    const commands = new Commands();
    const mortal = open('orders', commands.around);
    const died = commands.dieAt(boundary, () => mortal.sever());
    await Promise.race([pattern.receive(mortal, paid, apply), died]);
    await pattern.receive(orders, paid, apply);
    assert.deepEqual(await received(), ['order-1: paid (1)'], `killed at boundary ${boundary}`);
    if (commands.passed < boundary) return assert.ok(boundary > 8);
  }
}

async function fill(): Promise<void> {
  await Promise.all([
    payments.query('DELETE FROM notification'),
    orders.query('DELETE FROM orders; DELETE FROM received'),
  ]);
  requests = [];
}

describe('best-effort notification', function () {
  this.timeout(30_000);

  before(async () => {
    const { notificationSchema, receivedSchema } = await import('../../../src/patterns/best-effort-notification.ts');
    node = await place.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
    const admin = new TestDatabase(node.endpoint);
    for (const name of ['payments', 'orders']) await admin.query(`CREATE DATABASE ${name}`);
    await admin.close();
    [payments, orders] = [open('payments'), open('orders')];
    opened = [];
    await payments.query(notificationSchema);
    await orders.query(`${receivedSchema} CREATE TABLE orders (id text PRIMARY KEY, status text, effects int)`);
  });
  after(async () => {
    await Promise.all([payments, orders].map((database) => database?.close()));
    await place.close();
  });
  beforeEach(async () => {
    url = 'http://127.0.0.1:0';
    await fill();
  });
  afterEach(async () => {
    await deaf();
    await Promise.all(opened.map((database) => database.close()));
    opened = [];
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/best-effort-notification.ts')));
    itOnMutant(`${name}: its twin does not`, async () => {
      const twin = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(twin), assert.AssertionError);
    });
  }
});
