/**
 * Aborts an operation before, during and after each command that it sends.
 *
 *     await atEveryAbortPoint(async (point) => {
 *       await Promise.allSettled([operation(databaseOfPool(point.pool(pool), point.signal))]);
 *       await point.settled();
 *       // Check the invariants here.
 *     });
 */
import assert from 'node:assert/strict';
import type { PgClient, PgPool } from '../../../../../src/patterns/postgres.ts';

const maxPoints = 600;

/**
 * Counts abort points as an operation runs, and aborts `signal` when the operation reaches the selected abort point.
 */
export class AbortPoint {
  readonly reason: Error = new Error('The caller aborted.');
  /** Commands that were started after the abort. */
  readonly sentAfterAbort: string[] = [];
  /** The point at which the signal was aborted, such as `after COMMIT`, or undefined if it has not been aborted yet. */
  position: string | undefined;
  readonly #controller = new AbortController();
  readonly signal: AbortSignal = this.#controller.signal;
  readonly #pending = new Set<Promise<unknown>>();
  #remaining: number;

  /** @param index the abort point to use. Index 0 aborts the signal before the operation starts. */
  constructor(index: number) {
    this.#remaining = index;
    this.#pass('before the start');
  }

  /**
   * Adds two abort points to a command: one while the command is in flight, and one just after its response arrives.
   * Tests can also call this function directly to wrap handlers and service calls.
   */
  readonly around = <T>(command: string, send: () => Promise<T>): Promise<T> => {
    if (this.signal.aborted) this.sentAfterAbort.push(command);
    const reply = Promise.resolve(send()).finally(() => {
      this.#pending.delete(reply);
      this.#pass(`after ${command}`);
    });
    this.#pending.add(reply);
    this.#pass(`during ${command}`);
    return reply;
  };

  /** Wraps any client (ioredis, pg, ZooKeeper), adding abort points to every method that returns a promise. */
  client<Client extends object>(client: Client): Client {
    return new Proxy(client, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== 'function' || name === 'constructor') return member;
        return (...args: unknown[]): unknown => {
          const result: unknown = member.apply(target, args);
          const command = String(name === 'query' ? args[0] : name);
          return result instanceof Promise ? this.around(command, () => result) : result;
        };
      },
    });
  }

  /** Wraps a `pg.Pool`, adding abort points to `connect` and to every query. */
  pool(pool: PgPool): PgPool {
    return {
      connect: () =>
        this.around('connect', async () => this.client<PgClient & { release(): void }>(await pool.connect())),
      on: (event, listener) => pool.on(event, listener),
      listenerCount: (event) => pool.listenerCount(event),
    };
  }

  /** Waits until no command is in flight, including cleanup that continues after the operation has rejected. */
  async settled(): Promise<void> {
    do {
      await Promise.allSettled(this.#pending);
      await new Promise((resolve) => setImmediate(resolve));
    } while (this.#pending.size > 0);
  }

  #pass(position: string): void {
    if (this.#remaining-- !== 0) return;
    this.position = position;
    this.#controller.abort(this.reason);
  }
}

/**
 * Calls `run` once for each abort point, and stops when a run completes without being aborted.
 * @returns the number of aborted runs
 */
export async function atEveryAbortPoint(run: (point: AbortPoint) => Promise<void>): Promise<number> {
  for (let index = 0; index < maxPoints; index += 1) {
    const point = new AbortPoint(index);
    try {
      await run(point);
    } catch (cause) {
      throw new Error(`Failed at abort point ${index} (${point.position ?? 'not reached'}).`, { cause });
    }
    if (point.signal.aborted) continue;
    assert.ok(index > 1, 'The operation sent no command through the abort point.');
    return index;
  }
  assert.fail(`The operation has more than ${maxPoints} abort points.`);
}
