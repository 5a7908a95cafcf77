/**
 * Wraps the Postgres patterns' write operations in a common interface, so that the same failure tests can run against
 * every operation.
 */
import assert from 'node:assert/strict';
import { writeFenced } from '../../../../../src/patterns/fenced-write.ts';
import { answerByRow, type Effect, IdempotencyKeys } from '../../../../../src/patterns/idempotency-key.ts';
import type { Database, Session } from '../../../../../src/patterns/postgres.ts';
import { compensateStep, runStatement, runStep } from '../../../../../src/patterns/saga-step.ts';
import { TccParticipant } from '../../../../../src/patterns/tcc-participant.ts';
import { writeNewer, writeNext } from '../../../../../src/patterns/versioned-write.ts';
import { keyed } from '../../keyed-effect.ts';

/** The user's code. Given a session, it inserts one row into `effect`. */
export type Handler = (session?: Session) => Promise<void>;

/** An operation that takes effect only once, no matter how many times it is retried. */
export interface Operation {
  readonly name: string;
  /** Whether the operation is a single SQL statement, in which case the handler is never called. */
  readonly isStatement?: boolean;
  /** The table that the operation changes (default: `effect`). */
  readonly table?: string;
  /** A query that returns one row for each time the operation took effect (default: all rows of the table). */
  readonly applied?: string;
  prepare?(database: Database): Promise<unknown>;
  run(database: Database, handler: Handler): Promise<unknown>;
  /** The expected result of the first successful call. */
  readonly result: unknown;
  /** The result of later calls, if it differs from `result`. */
  readonly duplicate?: unknown;
}

const created = { status: 201, body: 'charged' };
const step = { saga: 'order-1', step: 0 };
const branch = { branch: 'shop:1:0', request: null };
const nothing = async (): Promise<void> => {};
const reserve = (database: Database): Promise<unknown> =>
  new TccParticipant(database, { confirm: nothing }).try(branch);

function charge(handler: Handler): Effect<null> {
  return (session) => handler(session).then(() => created);
}

export const operations: readonly Operation[] = [
  {
    name: 'idempotency-key: answer',
    run: (database, handler) =>
      new IdempotencyKeys(database, charge(handler), { wait: 60_000 }).answer('k', null, { account: null }),
    result: created,
  },
  {
    name: 'idempotency-key: answerByRow',
    run: (database, handler) => answerByRow(database, keyed(charge(handler)), { key: 'k', account: null }, null),
    result: created,
  },
  {
    name: 'fenced-write',
    isStatement: true,
    table: 'orders',
    applied: "SELECT FROM orders WHERE status = 'paid' AND fence = 7",
    prepare: (database) => database.query("INSERT INTO orders VALUES ('a', 'new', 0)"),
    run: (database) => writeFenced(database, 'a', 'paid', 7),
    result: true,
  },
  {
    name: 'versioned-write: writeNewer',
    isStatement: true,
    table: 'entry',
    run: (database) => writeNewer(database, { key: 'a', version: 1, value: 1 }),
    result: true,
    duplicate: false,
  },
  {
    name: 'versioned-write: writeNext',
    table: 'entry',
    applied: 'SELECT FROM entry, generate_series(1, value::int)',
    run: (database, handler) =>
      writeNext(database, { key: 'a', version: 1 }, (value) => handler().then(() => Number(value) + 1)),
    result: 'written',
    duplicate: 'known',
  },
  {
    name: 'saga-step: runStep',
    run: (database, handler) => runStep(database, step, handler),
    result: { state: 'done' },
  },
  {
    name: 'saga-step: runStatement',
    isStatement: true,
    run: (database) => runStatement(database, step, 'INSERT INTO effect VALUES ($1)', ['applied'], 'refused'),
    result: { state: 'done' },
  },
  {
    name: 'saga-step: compensateStep',
    prepare: (database) => runStep(database, step, nothing),
    run: (database, handler) => compensateStep(database, step, handler),
    result: { state: 'compensated' },
  },
  {
    name: 'tcc-participant: try',
    run: (database, handler) => new TccParticipant(database, { reserve: handler, confirm: nothing }).try(branch),
    result: { state: 'tried' },
  },
  {
    name: 'tcc-participant: confirm',
    prepare: reserve,
    run: (database, handler) => new TccParticipant(database, { confirm: handler }).confirm(branch),
    result: { state: 'confirmed' },
  },
  {
    name: 'tcc-participant: confirm as one statement',
    isStatement: true,
    prepare: reserve,
    run: (database) =>
      new TccParticipant(database, { confirm: "INSERT INTO effect SELECT 'applied' FROM tried" }).confirm(branch),
    result: { state: 'confirmed' },
  },
  {
    name: 'tcc-participant: cancel',
    prepare: reserve,
    run: (database, handler) => new TccParticipant(database, { confirm: nothing, cancel: handler }).cancel(branch),
    result: { state: 'cancelled' },
  },
];

/** Asserts that no session-level setting or advisory lock remains on the server connection used by `session`. */
export async function assertNoSessionState(session: Session): Promise<void> {
  const { rows } = await session.query(`SELECT name FROM pg_settings WHERE setting <> reset_val AND source = 'session'
    UNION SELECT locktype FROM pg_locks WHERE locktype = 'advisory'`);
  assert.deepEqual(rows, []);
}
