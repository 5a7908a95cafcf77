/** A simulated service process for pattern tests. It can crash or freeze at any command boundary. */
import type { Redis } from 'ioredis';
import pg from 'pg';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { patternRedis } from './connect.ts';

export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

export interface Database extends Session {
  session<T>(use: (session: Session) => Promise<T>): Promise<T>;
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/**
 * A command boundary, such as 'before COMMIT' or 'after xadd'. "Before" is just before the command is sent. "After" is
 * when the response has arrived but has not been returned to the caller.
 */
export type Place = `${'before' | 'after'} ${string}`;

export interface Fate {
  /** The boundary at which the process crashes, counting from 1. */
  readonly diesAt?: number;
  /** Called at each boundary. If it returns a promise, the command pauses until that promise resolves. */
  readonly at?: (place: Place) => Promise<unknown> | undefined;
}

export class Mortal {
  /** The number of command boundaries that this process has reached. */
  boundaries = 0;
  readonly database: Database;
  readonly redis: Redis;
  /** Resolves when the process has crashed. */
  readonly died: Promise<void>;
  readonly #die: () => void;
  readonly #fate: Fate;
  readonly #pool: pg.Pool;
  readonly #sessions = new Set<pg.Client>();
  readonly #plainRedis: Redis;
  #dead = false;

  static async start(places: { postgres: Endpoint; redis: Endpoint }, fate: Fate = {}): Promise<Mortal> {
    return new Mortal(places.postgres, await patternRedis(places.redis), fate);
  }

  private constructor(postgres: Endpoint, redis: Redis, fate: Fate) {
    this.#fate = fate;
    const died = Promise.withResolvers<void>();
    this.died = died.promise;
    this.#die = died.resolve;
    // Idle connection timers would keep the test process alive for ten seconds.
    this.#pool = new pg.Pool({ ...postgres, max: 20, idleTimeoutMillis: 0 });
    this.#pool.on('connect', (client: pg.Client) => {
      client.on('error', () => {});
      this.#sessions.add(client);
    });
    this.#pool.on('error', () => {});
    this.#plainRedis = redis;
    this.redis = new Proxy(redis, {
      get: (target, name: keyof Redis & string) => {
        const member: unknown = target[name];
        if (typeof member !== 'function') return member;
        return (...args: unknown[]) => this.#command(name, () => member.apply(target, args));
      },
    });
    const session = <T>(use: (session: Session) => Promise<T>): Promise<T> => this.#session(use);
    this.database = {
      session,
      query: (statement, values) => session((one) => one.query(statement, values)),
      transaction: (work) => session((one) => transaction(one, work)),
    };
  }

  /** Listens on a Postgres notification channel. */
  readonly listen = async (channel: string, onNotification: () => void): Promise<() => void> => {
    const client = await this.#pool.connect();
    client.on('notification', onNotification);
    await client.query(`LISTEN ${channel}`);
    return () => client.release(true);
  };

  /** Simulates SIGKILL. The process's connections close, and its pending commands never settle. */
  die(): void {
    if (this.#dead) return;
    this.#dead = true;
    this.#plainRedis.disconnect();
    for (const client of this.#sessions) void client.end().catch(() => {});
    this.#die();
  }

  async #session<T>(use: (session: Session) => Promise<T>): Promise<T> {
    if (this.#dead) return never();
    const client = await this.#pool.connect();
    let broken = false;
    const session: Session = {
      query: <Row>(statement: string, values: readonly unknown[] = []) =>
        this.#command(statement, async () => {
          const { command, rows, rowCount } = await client
            .query(statement, [...values])
            .catch((error: Error & { code?: string }) => {
              // Do not reuse a connection that was lost or that the server terminated.
              broken ||= !error.code || /^(57|E)/.test(error.code);
              throw error;
            });
          // In an aborted transaction, COMMIT returns ROLLBACK instead of an error.
          if (statement === 'COMMIT' && command === 'ROLLBACK') throw new Error('The transaction was rolled back.');
          return { rows: rows as Row[], rowCount: rowCount ?? 0 };
        }),
    };
    try {
      return await use(session);
    } finally {
      client.release(broken);
    }
  }

  #command<T>(name: string, send: () => Promise<T> | T): Promise<T> {
    const before = this.#boundary(`before ${name}`);
    const sent = before ? before.then(send) : Promise.resolve(send());
    return sent.then(
      async (reply) => {
        await this.#boundary(`after ${name}`);
        return reply;
      },
      (error: unknown) => (this.#dead ? never() : Promise.reject(error)),
    );
  }

  /**
   * Counts a command boundary, and crashes or pauses the process there if the test requires it. If the process can
   * continue, this method returns undefined instead of a promise, so that commands issued together are still sent
   * together.
   */
  #boundary(place: Place): Promise<unknown> | undefined {
    if (this.#dead) return never();
    this.boundaries += 1;
    if (this.boundaries === this.#fate.diesAt) this.die();
    const held = this.#dead ? undefined : this.#fate.at?.(place);
    return this.#dead ? never() : held;
  }
}

async function transaction<T>(session: Session, work: (session: Session) => Promise<T>): Promise<T> {
  await session.query('BEGIN');
  try {
    const result = await work(session);
    await session.query('COMMIT');
    return result;
  } catch (error) {
    await session.query('ROLLBACK').catch(() => {});
    throw error;
  }
}

function never(): Promise<never> {
  return new Promise(() => {});
}
