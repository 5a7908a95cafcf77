/**
 * Typical uses of the Postgres patterns, with all services in one database. Faults do not affect their Redis
 * connections.
 */

import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import {
  notificationSchema,
  notify,
  receive,
  receivedSchema,
  sendDue,
} from '../../../src/patterns/best-effort-notification.ts';
import { writeFenced } from '../../../src/patterns/fenced-write.ts';
import { answerByRow, type Effect, IdempotencyKeys, idempotencyKeys } from '../../../src/patterns/idempotency-key.ts';
import { KeyedQueueWorker, queueTables, send } from '../../../src/patterns/keyed-queue.ts';
import { enqueue, outboxTables, relay } from '../../../src/patterns/local-message-table.ts';
import { Inbox, inboxTables } from '../../../src/patterns/message-inbox.ts';
import type { Database, Session } from '../../../src/patterns/postgres.ts';
import {
  checkTransaction,
  sendInTransaction,
  TransactionBroker,
  transactionTable,
} from '../../../src/patterns/reliable-message.ts';
import { resumeSagas, runSaga, sagaSchema } from '../../../src/patterns/saga.ts';
import { compensateStep, runStep, type StepId, sagaStepSchema } from '../../../src/patterns/saga-step.ts';
import { acquireStoreFencedLock, releaseStoreFencedLock } from '../../../src/patterns/store-issued-fence.ts';
import { TccCoordinator, tccLog } from '../../../src/patterns/tcc-coordinator.ts';
import { TccParticipant, tccFence } from '../../../src/patterns/tcc-participant.ts';
import { decisionLog, TwoPhaseCommit } from '../../../src/patterns/two-phase-commit.ts';
import { entryTable, readEntry, writeNext } from '../../../src/patterns/versioned-write.ts';
import { type Beside, effect, vouchesFor } from './control-connections.ts';
import { keyed } from './keyed-effect.ts';
import { type Use, workUntil } from './use-cases.ts';

/** The tables that the patterns need, plus the application tables that the use cases change. */
export const tables = [
  ...[notificationSchema, receivedSchema, idempotencyKeys, queueTables, outboxTables, inboxTables, transactionTable],
  ...[sagaSchema, sagaStepSchema, tccLog, tccFence, decisionLog, entryTable],
  'CREATE TABLE orders (id text PRIMARY KEY, status text NOT NULL, fence bigint NOT NULL)',
  'CREATE TABLE effect (id bigint GENERATED ALWAYS AS IDENTITY, what text NOT NULL)',
].join(';\n');

/** Returns a database handle for the caller. Aborting the signal interrupts any pending calls on the handle. */
export type Opened = (signal: AbortSignal) => Database;

/** The order's ID, which is also its lock key. */
const order = 'lock:a';

/** @param beside the test's own connections to Postgres, and to Redis for the patterns that need it */
export function onPostgres(beside: Beside<Redis>): readonly Use<Opened>[] {
  const clear = (): Promise<void> => beside.clear(order);
  const areDone =
    (...all: string[]) =>
    async (): Promise<void> =>
      assert.deepEqual(await beside.effects(), all);
  const areDoneInAnyOrder =
    (...all: string[]) =>
    async (): Promise<void> =>
      assert.deepEqual((await beside.effects()).sort(), all);
  const until = (count: number) => async (): Promise<boolean> => (await beside.effects()).length >= count;
  let fences: number[] = [];

  return [
    {
      patterns: ['idempotency-key'],
      async use(open, signal) {
        const database = open(signal);
        const charge: Effect<string> = async (session, what) => {
          await effect(session, what);
          return { status: 201, body: 'charged' };
        };
        const keys = new IdempotencyKeys(database, charge);
        assert.deepEqual(await keys.answer('k', 'a charge', { account: 'ann' }), { status: 201, body: 'charged' });
        assert.deepEqual(await answerByRow(database, keyed(charge), { key: 'l', account: 'ann' }, 'another'), {
          status: 201,
          body: 'charged',
        });
      },
      check: areDone('a charge', 'another'),
      clear,
    },
    {
      patterns: ['versioned-write'],
      async use(open, signal) {
        await writeNext(open(signal), { key: 'a', version: 1 }, (value) => [value, 'once']);
      },
      async check() {
        assert.deepEqual(await readEntry(beside.database, 'a'), [null, 'once']);
      },
      clear,
    },
    {
      patterns: ['fenced-write'],
      async use(open, signal) {
        assert.equal(await writeFenced(open(signal), order, 'paid', 7), true);
      },
      async check() {
        assert.equal(await writeFenced(beside.database, order, 'late', 6), false);
      },
      clear,
    },
    {
      patterns: ['saga', 'saga-step'],
      async use(open, signal) {
        const database = open(signal);
        const call = (_: string, operation: string, request: unknown): Promise<unknown> => {
          const id = request as StepId;
          const does = (what: string) => runStep(database, id, (session) => effect(session, what));
          return operation === 'undo'
            ? compensateStep(database, id, (session) => effect(session, 'undone'))
            : does(operation);
        };
        const by = { log: database, call, lease: 1, tries: 1, backoff: 1, parkAfter: 1000 };
        const steps = [
          { service: 'orders', operation: 'first' },
          { service: 'orders', operation: 'second' },
        ];
        await runSaga(by, 'saga', steps, {});
        for (let open = true; open; ) {
          await resumeSagas(by);
          const { rows } = await database.query<{ state: string }>('SELECT state FROM saga');
          open = rows[0]?.state !== 'done';
        }
      },
      check: areDone('first', 'second'),
      clear,
    },
    {
      patterns: ['tcc-coordinator', 'tcc-participant'],
      async use(open, signal) {
        const database = open(signal);
        const stock = new TccParticipant<string>(database, {
          reserve: async () => {},
          confirm: (session, what) => effect(session, what),
        });
        const call = (_: string, operation: string, request: unknown): Promise<unknown> =>
          (stock as unknown as Record<string, (request: unknown) => Promise<unknown>>)[operation]?.(
            request,
          ) as Promise<unknown>;
        const by = new TccCoordinator('shop', ['stock'], database, call, { retry: 1 });
        const parts = ['first', 'second'].map((request) => ({ service: 'stock', request }));
        await by.recover();
        if ((await beside.effects()).length === 0) await by.run(parts);
      },
      check: areDoneInAnyOrder('first', 'second'),
      clear,
    },
    {
      patterns: ['two-phase-commit'],
      async use(open, signal) {
        const database = open(signal);
        const by = new TwoPhaseCommit('bank', { orders: database, accounts: database }, database);
        await by.recover();
        if ((await beside.effects()).length > 0) return;
        await by.transact({
          orders: (session) => effect(session, 'first'),
          accounts: (session) => effect(session, 'second'),
        });
      },
      check: areDoneInAnyOrder('first', 'second'),
      clear,
    },
    {
      patterns: ['store-issued-fence'],
      async use(open, signal) {
        const redis = await beside.redis;
        const lock = await acquireStoreFencedLock(redis, open(signal), order, { ttl: 60_000, retry: 5, signal });
        await vouchesFor(redis, order, lock.validUntil);
        fences.push(lock.fence);
        await releaseStoreFencedLock(redis, lock, signal);
      },
      async check() {
        assert.deepEqual(
          fences,
          [...new Set(fences)].sort((a, b) => a - b),
        );
      },
      async clear() {
        fences = [];
        await clear();
      },
    },
    {
      patterns: ['message-inbox'],
      async use(open, signal) {
        const { take } = new Inbox(open(signal), (session, { payload }) => effect(session, payload));
        const message = { key: 'a', number: 1, payload: 'a message' };
        assert.deepEqual(await take([{ message, tried: 'never' }]), ['done']);
      },
      check: areDone('a message'),
      clear,
    },
    {
      patterns: ['keyed-queue'],
      async use(open, signal) {
        const queue = { stream: 'queue', partitions: 2 };
        const done = (session: Session, { payload }: { payload: string }): Promise<void> => effect(session, payload);
        // The worker uses blocking reads, so it needs its own connection.
        const redis = (await beside.redis).duplicate();
        try {
          for (const [i, payload] of ['first', 'second'].entries()) {
            await send(redis, { key: 'a', number: i + 1, payload }, queue);
          }
          await workUntil(
            signal,
            (until, failed) =>
              new KeyedQueueWorker(redis, open(until), done, { ...queue, name: 'A', retry: 1, failed }).run(until),
            until(2),
          );
        } finally {
          redis.disconnect();
        }
      },
      check: areDone('first', 'second'),
      clear,
    },
    {
      patterns: ['local-message-table'],
      async use(open, signal) {
        await open(signal).transaction((session) => enqueue(session, 'a', 'a message'));
        const redis = await beside.redis;
        const unsent = 'SELECT FROM outbox WHERE sent_at IS NULL';
        await workUntil(
          signal,
          (until, failed) => relay(open(until), redis, { stream: 'messages', pollInterval: 10, failed, signal: until }),
          async () => (await beside.database.query(unsent)).rowCount === 0,
        );
      },
      async check() {
        const { rows } = await beside.database.query<{ number: string }>('SELECT number FROM outbox ORDER BY id');
        const numbers = rows.map(({ number }) => number);
        assert.deepEqual(
          numbers,
          rows.map((_, i) => String(i + 1)),
        );
        const entries = await (await beside.redis).xrange('messages', '-', '+');
        assert.deepEqual([...new Set(entries.map(([, fields]) => fields[3]))], numbers);
      },
      clear,
    },
    {
      patterns: ['reliable-message'],
      async use(open, signal) {
        const redis = await beside.redis;
        const broker = new TransactionBroker(redis, 'messages');
        const id = `transaction ${performance.now()}`;
        await sendInTransaction(open(signal), broker, id, (session) => effect(session, id), id);
        // Run status checks on any half messages that an earlier caller left undecided.
        await workUntil(
          signal,
          (until, failed) => {
            const ask = async (transaction: string) => {
              try {
                return await checkTransaction(open(until), transaction);
              } catch (error) {
                failed(error);
                throw error;
              }
            };
            // Allow many transaction status checks, because a transaction may keep running briefly after its client
            // disconnects.
            const options = { name: 'A', first: 0, interval: 0, checks: 1000, pollInterval: 1 };
            return broker.run(ask, { ...options, signal: until });
          },
          async () => (await redis.xlen('{messages}:half')) === 0,
        );
      },
      async check() {
        const entries = await (await beside.redis).xrange('messages', '-', '+');
        const delivered = new Set(entries.map(([, fields]) => fields[5]));
        assert.deepEqual([...delivered].sort(), (await beside.effects()).sort());
      },
      clear,
    },
    {
      patterns: ['best-effort-notification'],
      async use(open, signal) {
        const database = open(signal);
        const notice = { key: 'a', version: 1, body: 'paid' };
        const known = await database.query('SELECT FROM notification');
        if (known.rowCount === 0) await database.transaction((session) => notify(session, notice));
        const post = async (): Promise<number> => {
          await receive(database, notice, (session) => effect(session, 'told'));
          return 204;
        };
        const isAcknowledged = async (): Promise<boolean> =>
          (await database.query("SELECT FROM notification WHERE state = 'acknowledged'")).rowCount === 1;
        while (!(await isAcknowledged()))
          await sendDue(database, { send: post, limit: 100, intervals: Array(100).fill(1) });
      },
      check: areDone('told'),
      clear,
    },
  ];
}
