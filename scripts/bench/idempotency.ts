/**
 * Measures the overhead of idempotency keys.
 * Usage: npm run bench:idempotency -- [--payments 5000] [--workers 8]
 *
 * Every payment is new and has a unique key. The baseline ignores the key. The other variants store the key either in
 * Redis or in the payment's Postgres database (as a table or a column). Each variant is measured first with direct
 * calls and then with HTTP requests over loopback. The variants run in short alternating batches, so that changes in
 * machine speed affect them equally. The benchmark fails unless every payment is charged exactly once and the balances
 * match to the cent.
 *
 * The main result is throughput relative to the baseline. The throughput target applies only to HTTP requests. A key
 * table requires two extra statements per payment, one before and one after. For comparison, another variant runs two
 * no-op statements instead. The last table in the output shows the database work per payment, which is the same on
 * every machine.
 */

import { once } from 'node:events';
import { createServer, request as open } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { Redis } from 'ioredis';
import {
  type Answer,
  answerByRow,
  IdempotencyKeys,
  idempotencyKeys,
  type KeyedTable,
  type Session,
} from '../../src/patterns/idempotency-key.ts';
import { RedisIdempotencyKeys } from '../../src/patterns/idempotency-key-redis.ts';
import { ProcessRuntime } from '../../src/servers/runtimes/processes/process-runtime.ts';
import { TestDatabase } from '../../test/support/patterns/databases.ts';
import { countArgument } from '../usage.ts';
import { batchSize, compareThroughput, printThroughput } from './compare-throughput.ts';
import { digits, printTable } from './statistics.ts';

interface Payment {
  readonly customer: number;
  readonly amount: number;
}

type Pay = (key: string, payment: Payment) => Promise<Answer>;

const goal = 0.9;
const customers = 1000;
/** Initial balance of each account, in cents. */
const initialBalance = 1_000_000_000;

/** The fill factor leaves room in each page for new row versions, so updates do not grow the index. */
const content = `
CREATE TABLE account (customer int PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0)) WITH (fillfactor = 50);
INSERT INTO account SELECT id, ${initialBalance} FROM generate_series(1, ${customers}) AS id;
CREATE TABLE charge (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int NOT NULL REFERENCES account, amount bigint NOT NULL
);
CREATE TABLE keyed_charge (
  LIKE charge INCLUDING ALL, key text UNIQUE, fingerprint text, FOREIGN KEY (customer) REFERENCES account
);
${idempotencyKeys}`;

const take = 'UPDATE account SET balance = balance - $2 WHERE customer = $1';

const keyedCharges: KeyedTable<Payment> = {
  async write(session, { customer, amount }, key, fingerprint) {
    await session.query(take, [customer, amount]);
    const { rows } = await session.query<{ id: string }>(
      'INSERT INTO keyed_charge (customer, amount, key, fingerprint) VALUES ($1, $2, $3, $4) RETURNING id',
      [customer, amount, key, fingerprint],
    );
    return { status: 201, body: { charge: rows[0]?.id, amount } };
  },
  async read(session, key) {
    const { rowCount } = await session.query('SELECT FROM keyed_charge WHERE key = $1', [key]);
    if (rowCount > 0) throw new Error('Unexpected duplicate: every payment should have a new key.');
    return undefined;
  },
};

async function charge(session: Session, { customer, amount }: Payment): Promise<Answer> {
  await session.query(take, [customer, amount]);
  const { rows } = await session.query<{ id: string }>(
    'INSERT INTO charge (customer, amount) VALUES ($1, $2) RETURNING id',
    [customer, amount],
  );
  return { status: 201, body: { charge: rows[0]?.id, amount } };
}

/** Serves each variant at `/<name>`, with the key in a header, and returns clients that use keep-alive connections. */
async function overHttp(services: Readonly<Record<string, Pay>>): Promise<{ by: typeof services; close(): void }> {
  const server = createServer(async (request, response) => {
    const pay = services[decodeURIComponent(request.url?.slice(1) ?? '')] as Pay;
    const answer = await pay(String(request.headers['idempotency-key']), (await json(request)) as Payment);
    response.statusCode = answer.status;
    response.end(JSON.stringify(answer.body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const clientFor = (name: string): Pay => {
    const options = { host: '127.0.0.1', port, method: 'POST', path: `/${encodeURIComponent(name)}` };
    return async (key, payment) => {
      const request = open({ ...options, headers: { 'idempotency-key': key } }).end(JSON.stringify(payment));
      const [response] = await once(request, 'response');
      return { status: response.statusCode, body: (await json(response)) as Answer['body'] };
    };
  };
  return {
    by: Object.fromEntries(Object.keys(services).map((name) => [name, clientFor(name)])),
    close: () => void server.close(),
  };
}

let keys = 0;
let taken = 0;

/** @throws Error if the payment is not charged */
async function newPayment(pay: Pay): Promise<void> {
  keys += 1;
  const payment = { customer: 1 + Math.floor(Math.random() * customers), amount: 1 + (keys % 100) };
  taken += payment.amount;
  const { status } = await pay(`key-${keys}`, payment);
  if (status !== 201) throw new Error(`A new payment returned status ${status} instead of 201.`);
}

async function compare(title: string, services: Readonly<Record<string, Pay>>, target?: number): Promise<void> {
  const variants = Object.entries(services).map(([name, pay], i) => ({
    name,
    goal: [1, 2].includes(i) ? target : undefined,
    request: () => newPayment(pay),
  }));
  const results = await compareThroughput(variants, load.payments, load.workers);
  process.stdout.write(`${title}: ${load.payments} new payments each, ${load.workers} at a time\n`);
  printThroughput(results, 'no key', 2);
}

/**
 * Prints the Postgres round trips and WAL writes per payment, measured with a single worker.
 * @param sent returns the number of statements sent so far
 */
async function count(
  services: Readonly<Record<string, Pay>>,
  database: TestDatabase,
  sent: () => number,
): Promise<void> {
  const written = async (): Promise<{ flushes: number; bytes: number }> => {
    // A session normally reports its WAL statistics only periodically. This query runs in the worker's session and
    // forces an immediate report.
    await database.query('SELECT pg_stat_force_next_flush()');
    const { rows } = await database.query<{ flushes: number; bytes: number }>(
      'SELECT wal_sync::float8 AS flushes, wal_bytes::float8 AS bytes FROM pg_stat_wal',
    );
    return rows[0] as (typeof rows)[number];
  };
  const rows: string[][] = [];
  for (const [name, pay] of Object.entries(services)) {
    const before = await written();
    const already = sent();
    for (let i = 0; i < batchSize; i++) await newPayment(pay);
    const statements = sent() - already;
    const after = await written();
    const each = [statements, after.flushes - before.flushes, after.bytes - before.bytes].map((all) => all / batchSize);
    rows.push([name, ...each.map((value, i) => digits(value, i === 2 ? 0 : 1))]);
  }
  process.stdout.write('Per payment\n');
  printTable(['', 'round trips', 'disk flushes', 'WAL bytes'], rows);
}

/** @throws Error if a payment was not charged exactly once or the balances do not match. */
async function audit(database: TestDatabase): Promise<void> {
  const { rows } = await database.query<{ charges: string; charged: string; left: string }>(
    'SELECT count(*) AS charges, sum(amount) AS charged, (SELECT sum(balance) FROM account) AS left FROM (SELECT amount FROM charge UNION ALL SELECT amount FROM keyed_charge) AS c',
  );
  const [{ charges, charged, left }] = rows as [(typeof rows)[number]];
  const wrong =
    Number(charges) !== keys || Number(charged) !== taken || Number(left) !== customers * initialBalance - taken;
  if (wrong)
    throw new Error(
      `Expected ${keys} charges totaling ${taken} cents, but found ${charges} totaling ${charged}, with a remaining balance of ${left}.`,
    );
  process.stdout.write('Every payment was charged exactly once, and the balances match.\n');
}

const { values } = parseArgs({
  options: { payments: { type: 'string', default: '5000' }, workers: { type: 'string', default: '8' } },
});
const usage = 'bench:idempotency -- [--payments <n>] [--workers <n>]';
const load = { payments: countArgument(values.payments, usage), workers: countArgument(values.workers, usage) };

const runtime = new ProcessRuntime();
const options = { signal: new AbortController().signal, progress: () => {}, log: () => {} };
try {
  const [postgres, { endpoint }] = await Promise.all([
    runtime.start('bench-postgres', 'postgres', options),
    runtime.start('bench-redis', 'redis', options),
  ]);
  let sent = 0;
  const database = new TestDatabase(postgres.endpoint, (_, send) => {
    sent += 1;
    return send();
  });
  const redis = new Redis({ host: endpoint.host, port: endpoint.port, password: endpoint.password });
  await database.query(content);
  const plain = (payment: Payment): Promise<Answer> => database.transaction((session) => charge(session, payment));
  const [inPostgres, inRedis] = [new IdempotencyKeys(database, charge), new RedisIdempotencyKeys(redis, plain)];
  const longer = (payment: Payment): Promise<Answer> =>
    database.transaction(async (session) => {
      await session.query('SELECT 1');
      const answer = await charge(session, payment);
      await session.query('SELECT 1');
      return answer;
    });
  const services: Readonly<Record<string, Pay>> = {
    'no key': (_, payment) => plain(payment),
    'key table in the same Postgres': (key, payment) => inPostgres.answer(key, payment, { account: payment.customer }),
    'key column in the charge row': (key, payment) =>
      answerByRow(database, keyedCharges, { key, account: payment.customer }, payment),
    'key in Redis': (key, payment) => inRedis.answer(key, payment, { account: payment.customer }),
    'no key, plus two no-op statements': (_, payment) => longer(payment),
  };
  await compare('Direct calls', services);
  const http = await overHttp(services);
  await compare('HTTP requests', http.by, goal);
  http.close();
  await count(services, database, () => sent);
  await audit(database);
  redis.disconnect();
  await database.close();
} finally {
  await runtime.close();
}
process.exit(0);
