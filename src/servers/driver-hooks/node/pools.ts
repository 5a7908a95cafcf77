/** Reports the callers that wait for a pooled connection. See ../channel.ts for the format. */
import { closeSync, constants, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { maxPoolWaits, type Origin } from '../channel.ts';
import { recordedFolders } from './activities.ts';
import { captureOrigin } from './capture.ts';
import { type Class, type Method, type ModuleHook, safely, wrapMethod } from './patch.ts';
import { startOwnTimer } from './timers.ts';

interface Wait extends Origin {
  readonly since: number;
  readonly size: number;
  readonly failed?: number;
}

const writeDelayMs = 200;
// A test framework may replace this later.
const { now } = Date;

const waits = new Set<Wait>();
let lastFailure: Wait | undefined;
let isScheduled = false;
let writtenFolders = 0;

function write(): void {
  const listed = [...(lastFailure ? [lastFailure] : []), ...waits].slice(0, maxPoolWaits);
  const json = JSON.stringify(listed.map((wait) => ({ ...wait, stack: wait.stack && JSON.parse(wait.stack) })));
  writtenFolders = recordedFolders.size;
  for (const folder of recordedFolders) {
    safely(() => {
      const descriptor = openSync(join(folder, `${process.pid}.waits`), constants.O_WRONLY | constants.O_CREAT, 0o600);
      safely(() => writeSync(descriptor, `${json}\n`));
      closeSync(descriptor);
    });
  }
}

function writeSoon(): void {
  if (isScheduled) return;
  isScheduled = true;
  startOwnTimer(() => {
    isScheduled = false;
    safely(write);
    // The pool's first connection may still be opening.
    if (waits.size > 0) writeSoon();
  }, writeDelayMs);
}

/** Returns a function that ends the wait. */
function begin(size: number): (hasFailed: boolean) => void {
  const wait = { since: now(), size, ...captureOrigin('other') };
  waits.add(wait);
  writeSoon();
  return (hasFailed) => {
    waits.delete(wait);
    if (!hasFailed || now() - (lastFailure?.failed ?? 0) < writeDelayMs) return;
    lastFailure = { ...wait, failed: now() };
    // The error may end the program.
    safely(write);
  };
}

/** @param usage returns the number of connections that are in use or requested, and the pool's limit */
function hookAcquire<Pool>({ prototype }: Class, name: string, usage: (pool: Pool) => [number, number]): void {
  wrapMethod<Pool>(prototype, name, (acquire, pool, args) => {
    const end = safely(() => {
      if (writtenFolders < Math.max(1, recordedFolders.size)) writeSoon();
      const [demand, size] = usage(pool);
      return size > 0 && demand >= size ? begin(size) : undefined;
    });
    if (!end) return acquire.apply(pool, args);
    const [callback] = args;
    if (typeof callback === 'function') {
      return acquire.call(pool, function (this: unknown, ...results: unknown[]) {
        end(Boolean(results[0]));
        return (callback as Method).apply(this, results);
      });
    }
    // The caller gets the derived promise, so that a rejection that it ignores remains unhandled.
    const watch = (promise: Promise<unknown>): Promise<unknown> =>
      promise.then(
        (connection) => {
          end(false);
          return connection;
        },
        (error) => {
          end(true);
          throw error;
        },
      );
    const result = acquire.apply(pool, args) as Promise<unknown> | { promise: Promise<unknown> };
    const watched = safely(() =>
      'then' in result ? watch(result) : Object.assign(result, { promise: watch(result.promise) }),
    );
    if (!watched) end(false);
    return watched ?? result;
  });
}

type PgPool = Record<'totalCount' | 'idleCount' | 'waitingCount', number> & { options: { max: number } };
type MysqlPool = Record<'_allConnections' | '_freeConnections', unknown[]> & { config: { connectionLimit: number } };
type TarnPool = Record<'numUsed' | 'numPendingAcquires', () => number> & { max: number };
type SequelizePool = Record<'using' | 'waiting' | 'maxSize', number>;

export const poolHooks: readonly ModuleHook[] = [
  [
    /\/pg-pool\/index\.js$/,
    (Pool: Class) =>
      hookAcquire<PgPool>(Pool, 'connect', (pool) => [
        pool.totalCount - pool.idleCount + pool.waitingCount,
        Number(pool.options.max),
      ]),
  ],
  [
    /\/mysql2\/lib\/base\/pool\.js$/,
    (Pool: Class) =>
      hookAcquire<MysqlPool>(Pool, 'getConnection', (pool) => [
        pool._allConnections.length - pool._freeConnections.length,
        pool.config.connectionLimit,
      ]),
  ],
  [
    /\/tarn\/dist\/Pool\.js$/,
    ({ Pool }: { Pool: Class }) =>
      hookAcquire<TarnPool>(Pool, 'acquire', (pool) => [pool.numUsed() + pool.numPendingAcquires(), pool.max]),
  ],
  [
    /\/sequelize-pool\/lib\/Pool\.js$/,
    ({ Pool }: { Pool: Class }) =>
      hookAcquire<SequelizePool>(Pool, 'acquire', (pool) => [pool.using + pool.waiting, pool.maxSize]),
  ],
];
