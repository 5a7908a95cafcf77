/**
 * Tests best-effort notification over loopback HTTP. Each test case must pass against the real implementation and fail
 * against a mutant (a copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { Database, Delivery, Notice, Session } from '../../../src/patterns/best-effort-notification.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { Commands } from '../../support/patterns/command-boundaries.ts';
import { type Around, TestDatabase } from '../../support/patterns/databases.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { untilWaiting } from './lock-waits.ts';

type Pattern = typeof import('../../../src/patterns/best-effort-notification.ts');
type Answer = (response: ServerResponse, notice: Notice) => void | Promise<void>;

const file = join(import.meta.dirname, '../../../src/patterns/best-effort-notification.ts');
const place = processesRuntime();

let node: ServerNode;
/** The test's own connections to the payments database (the sender) and the orders database (the receiver). */
let payments: TestDatabase;
let orders: TestDatabase;
let opened: TestDatabase[] = [];
let server: Server;
let url: string;
/** The notifications that have reached the receiver, with one entry per HTTP request. */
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

/** Starts a receiver that sends the given responses in order, and then keeps repeating the last response. */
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

async function stopListening(): Promise<void> {
  server.closeAllConnections();
  if (server.listening) await new Promise((resolve) => server.close(resolve));
}

/** Applies the receiver's change and counts how often it takes effect. */
async function apply(session: Session, { key, body }: Notice): Promise<void> {
  await session.query(
    `INSERT INTO orders AS o (id, status, effects) VALUES ($1, $2, 1)
     ON CONFLICT (id) DO UPDATE SET status = EXCLUDED.status, effects = o.effects + 1`,
    [key, body],
  );
}

function processAndAcknowledge({ receive }: Pattern): Answer {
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

/**
 * Sends notifications until none are pending.
 * @throws AssertionError if that takes more than 4 seconds.
 */
async function sendAll({ sendDue }: Pattern, delivery: Delivery): Promise<void> {
  for (const limit = performance.now() + 4000; ; ) {
    const next = await Promise.race([sendDue(payments, delivery), pause(4000, 'hangs' as const, { ref: false })]);
    if (next === undefined) return;
    if (next === 'hangs' || performance.now() > limit) assert.fail('the sender did not finish');
    await pause(next);
  }
}

const paid: Notice = { key: 'order-1', version: 1, body: 'paid' };
const refunded: Notice = { key: 'order-1', version: 2, body: 'refunded' };
const quick = { limit: 200, intervals: [20, 20, 20, 20, 20] };
const onlyNewer = ' WHERE received.version < EXCLUDED.version';

const cases: readonly Case[] = [
  {
    name: 'retries at increasing intervals and gives up after the last attempt',
    bug: [['[tries + 1]', '[1]']],
    async run(pattern) {
      await listen(status(500));
      await pattern.notify(payments, paid);
      const intervals = [60_000, 180_000, 600_000];
      const limit = 5000;
      const pauses: (number | undefined)[] = [];
      for (const _ of [...intervals, 'last attempt']) {
        // now() is constant within a transaction, so the computed delay does not depend on how long an attempt takes.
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
    name: 'limits the number of attempts',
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
    name: 'adds jitter to the retries of notifications that were sent together',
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
    name: 'stops retrying once the notification is acknowledged',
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
    name: 'accepts only a 2xx status as an acknowledgment',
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
    name: 'does not follow a redirect to a page that returns 200',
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
    name: 'retries when a request times out',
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
    name: 'eventually delivers after the sender crashes at any point',
    bug: [['SET tries = tries + 1,', "SET state = 'acknowledged', tries = tries + 1,"]],
    run: senderAtEveryBoundary,
  },
  {
    name: 'leaves nothing pending when the sender crashes during the last attempt',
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
    name: 'sends a notification only once when two senders run concurrently',
    bug: [[' FOR UPDATE SKIP LOCKED', '']],
    async run(pattern) {
      await listen(status(200));
      await pattern.notify(payments, paid);
      const delivery = { send: pattern.postTo(url), limit: 5000, intervals: [1000] };
      const both = await payments.transaction(async (session) => {
        // A third session locks the row, so that neither sender gets a head start.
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
    name: 'keeps a notification acknowledged when an earlier attempt fails afterward',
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
    name: 'applies a notification once when it is resent after a lost response',
    bug: [[onlyNewer, '']],
    async run(pattern) {
      // The receiver processes the first request, but its response is lost.
      await listen(
        async (_, notice) => void (await pattern.receive(orders, notice, apply)),
        processAndAcknowledge(pattern),
      );
      await pattern.notify(payments, paid);
      await sendAll(pattern, { send: pattern.postTo(url), ...quick });
      assert.equal(requests.length, 2);
      assert.deepEqual(await received(), ['order-1: paid (1)']);
    },
  },
  {
    name: 'applies a notification once when twenty copies arrive concurrently',
    bug: [[onlyNewer, '']],
    async run({ receive }) {
      const results = await Promise.all(Array.from({ length: 20 }, () => receive(orders, paid, apply)));
      assert.equal(results.filter((isNew) => isNew).length, 1);
      assert.deepEqual(await received(), ['order-1: paid (1)']);
    },
  },
  {
    name: 'does not let a late notification overwrite a newer state',
    bug: [[onlyNewer, ' WHERE received.version <> EXCLUDED.version']],
    async run(pattern) {
      // The receiver rejects the first notification once, so the second notification is processed first.
      await listen(status(503), processAndAcknowledge(pattern));
      await pattern.notify(payments, paid);
      await pattern.sendDue(payments, { send: pattern.postTo(url), ...quick });
      await pattern.notify(payments, refunded);
      await pattern.sendDue(payments, { send: pattern.postTo(url), limit: 5000, intervals: [1000] });
      await sendAll(pattern, { send: pattern.postTo(url), ...quick });
      const order = requests.map(({ version }) => version).filter((version, i, all) => version !== all[i - 1]);
      assert.equal(order.at(-1), 1, 'the first notification did not arrive last');
      assert.deepEqual(await received(), ['order-1: refunded (1)']);
    },
  },
  {
    name: 'commits the change and its version atomically when the receiver crashes at any point',
    bug: [['await apply(session, notice);', 'await apply(database, notice);']],
    run: receiverAtEveryBoundary,
  },
  {
    name: 'catches up by querying the sender when the receiver missed every attempt',
    bug: [['ORDER BY version DESC', 'ORDER BY version']],
    async run(pattern) {
      await listen(processAndAcknowledge(pattern));
      await stopListening();
      await pattern.notify(payments, paid);
      await pattern.notify(payments, refunded);
      await sendAll(pattern, { send: pattern.postTo(url), limit: 50, intervals: [10, 20] });
      assert.deepEqual(await states(), ['given up', 'given up']);
      assert.deepEqual(await received(), []);
      const ask = (key: string): Promise<Notice | undefined> => pattern.latestNotice(payments, key);
      const learned = await pattern.reconcile(orders, ['order-1', 'order-2'], ask, apply);
      assert.deepEqual(learned, { healed: ['order-1'], unknown: [] });
      assert.deepEqual(await received(), ['order-1: refunded (1)']);
      // Reconciling a second time changes nothing.
      assert.deepEqual(await pattern.reconcile(orders, ['order-1'], ask, apply), { healed: [], unknown: [] });
      assert.deepEqual(await received(), ['order-1: refunded (1)']);
    },
  },
  {
    name: 'reconciles the remaining keys when the query for one key fails',
    bug: [['unknown.push(key);', 'return { healed, unknown: [...unknown, key] };']],
    async run(pattern) {
      for (const key of ['order-1', 'order-2']) await pattern.notify(payments, { ...paid, key });
      const ask = (key: string): Promise<Notice | undefined> =>
        key === 'order-1' ? Promise.reject(new Error('no response')) : pattern.latestNotice(payments, key);
      const learned = await pattern.reconcile(orders, ['order-1', 'order-2'], ask, apply);
      assert.deepEqual(learned, { healed: ['order-2'], unknown: ['order-1'] });
      assert.deepEqual(await received(), ['order-2: paid (1)']);
    },
  },
  {
    name: 'polls for new notifications while idle, until the sender is stopped',
    bug: [['Math.min(next ?? pollInterval, pollInterval)', 'next ?? 60_000']],
    async run(pattern) {
      const delivered = Promise.withResolvers<void>();
      await listen((response) => {
        response.end();
        delivered.resolve();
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
      const found = await Promise.race([delivered.promise.then(() => true), pause(3000, false, { ref: false })]);
      over.abort();
      await sending;
      assert.equal(found, true);
    },
  },
  {
    name: 'keeps sending after a database error',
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

/** Kills the sender at each command boundary in turn, and lets a second sender take over. */
async function senderAtEveryBoundary(pattern: Pattern): Promise<void> {
  await listen(processAndAcknowledge(pattern));
  for (let boundary = 1; ; boundary += 1) {
    await fill();
    await pattern.notify(payments, paid);
    const commands = new Commands();
    const crashable = open('payments', commands.around);
    const died = commands.dieAt(boundary, () => crashable.sever());
    const send: Delivery['send'] = (notice, signal) =>
      commands.around('send', () => pattern.postTo(url)(notice, signal));
    await Promise.race([pattern.sendDue(crashable, { send, ...quick, limit: 2000 }), died]);
    const { passed } = commands;
    // Make the notification due immediately, instead of waiting for the crashed sender's attempt to time out.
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
    const crashable = open('orders', commands.around);
    const died = commands.dieAt(boundary, () => crashable.sever());
    await Promise.race([pattern.receive(crashable, paid, apply), died]);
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
    await stopListening();
    await Promise.all(opened.map((database) => database.close()));
    opened = [];
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/best-effort-notification.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});
