/** A database as a service's code is handed it: its own, with few sessions that are made when they are needed. */

import type { Database, PostgresResult, Session } from '../learner-api/api.ts';
import type { ClientLink } from '../protocol/client-messages.ts';
import type { SourceLine } from '../protocol/history.ts';
import { isRefusal, type Tracer, toHistoryValue } from './tracer.ts';

/** What a statement came to; `command` is the server's word for what it did, where it says: 'COMMIT', or 'ROLLBACK' in its stead. */
export interface StatementResult<Row> extends PostgresResult<Row> {
  readonly command: string;
}

/** A statement's connection, and whom to tell of it. */
export interface QueryContext<Client> {
  readonly client: Client;
  readonly tracer: Tracer;
  readonly service: string;
  /** Where it was asked for, where that is not on the stack any more. */
  readonly line?: SourceLine | undefined;
}

/** A connection of `pg` or `mysql2`. Either event means that it has ended. */
interface SqlClient {
  on(event: 'end' | 'error', listener: () => void): unknown;
}

/** Adapts the client library of an SQL server. */
export interface SqlDriver<Client> {
  /** Opens a connection, which the server can tell by the client's name. @throws the connection's error */
  open(link: ClientLink, tracer: Tracer): Promise<Client>;
  /** Runs a statement, and tells the tracer of it. @throws the server's error, or the connection's */
  run<Row>(asking: QueryContext<Client>, statement: string, values?: readonly unknown[]): Promise<StatementResult<Row>>;
  /** Whether a transaction is open, or one that has failed. */
  isInTransaction(client: Client): boolean;
  close(client: Client): void;
}

/** So many rows of a reply are told on the history. */
export const maxRecordedRows = 5;

export function recordedRows<Row>({ rows, rowCount }: PostgresResult<Row>): unknown {
  return { rowCount, rows: rows.slice(0, maxRecordedRows).map((row) => toHistoryValue(JSON.stringify(row))) };
}

/** A process has no more sessions at a database; who needs another waits. */
const most = 8;

/** One of them is made at once, so that a database that cannot be reached is known from the start. @throws the connection's error */
export async function connectDatabase<Client extends SqlClient>(
  driver: SqlDriver<Client>,
  link: ClientLink,
  tracer: Tracer,
  service: string,
): Promise<Database> {
  const pool = new Pool(driver, () => tracer.unlessEnded(() => driver.open(link, tracer)));
  pool.release(await pool.take());

  const session = async <T>(use: (session: PooledSession<Client>) => Promise<T>): Promise<T> => {
    const client = await pool.take();
    const one = new PooledSession(driver, { client, tracer, service });
    try {
      return await use(one);
    } finally {
      if (one.end()) pool.release(client);
      else pool.discard(client);
    }
  };
  /** The line that asks, told before there is a session: after that it is not on the stack any more. */
  const here = (): SourceLine | undefined => tracer.lineOf(new Error());
  return {
    query: (statement, values, line = here()) => session((one) => one.query(statement, values, line)),
    session,
    transaction: (work, line = here()) =>
      session(async (one) => {
        await one.query('BEGIN', [], line);
        try {
          const result = await withinTransaction(one, work);
          const { command } = await one.query('COMMIT', [], line);
          // So Postgres answers where a statement has failed and the error was not passed on.
          if (command === 'ROLLBACK')
            throw new Error('The transaction was rolled back: one of its statements had failed.');
          return result;
        } catch (error) {
          if (one.isInTransaction) await one.query('ROLLBACK', [], line).catch(() => {});
          throw error;
        }
      }),
  };
}

const sessionOver = 'This session is over: its function has returned.';

/** Runs `work` so that none of its statements can follow COMMIT or ROLLBACK, where it would commit on its own. */
async function withinTransaction<T>(session: Session, work: (session: Session) => Promise<T>): Promise<T> {
  const pending = new Set<Promise<unknown>>();
  let over = false;
  const query = async <Row>(statement: string, values?: readonly unknown[]): Promise<PostgresResult<Row>> => {
    if (over) throw new Error(sessionOver);
    const reply = session.query<Row>(statement, values);
    pending.add(reply);
    return reply.finally(() => pending.delete(reply));
  };
  try {
    return await work({ query });
  } finally {
    over = true;
    // A statement that is paused at a crash point has not been sent yet.
    await Promise.allSettled(pending);
  }
}

/** A session in somebody's hands; over when they are done with it. */
class PooledSession<Client> implements Session {
  readonly #driver: SqlDriver<Client>;
  readonly #to: QueryContext<Client>;
  #underWay = 0;
  #broken = false;
  #over = false;

  constructor(driver: SqlDriver<Client>, to: QueryContext<Client>) {
    this.#driver = driver;
    this.#to = to;
  }

  /** A function and no method, for it is often taken out: `transaction(async ({ query }) => …)`. */
  readonly query = async <Row = Record<string, unknown>>(
    statement: string,
    values?: readonly unknown[],
    line?: SourceLine,
  ): Promise<StatementResult<Row>> => {
    if (this.#over) throw new Error(sessionOver);
    this.#underWay += 1;
    try {
      return await this.#driver.run<Row>({ ...this.#to, line }, statement, values);
    } catch (error) {
      if (!isRefusal(error)) this.#broken = true;
      throw error;
    } finally {
      this.#underWay -= 1;
    }
  };

  /** Whether a transaction is open, or one that has failed. Of a broken session the server ends it by itself. */
  get isInTransaction(): boolean {
    return !this.#broken && this.#driver.isInTransaction(this.#to.client);
  }

  /** Ends it. Whether another may have its connection: all was answered, and nothing is left open. */
  end(): boolean {
    this.#over = true;
    return !this.#broken && this.#underWay === 0 && !this.isInTransaction;
  }
}

/** Connections, each in the hands of one at a time. */
class Pool<Client extends SqlClient> {
  readonly #driver: SqlDriver<Client>;
  readonly #open: () => Promise<Client>;
  readonly #free: Client[] = [];
  readonly #waiting: (() => void)[] = [];
  #taken = 0;

  constructor(driver: SqlDriver<Client>, open: () => Promise<Client>) {
    this.#driver = driver;
    this.#open = open;
  }

  /** A connection that is free, or a new one. @throws the connection's error */
  async take(): Promise<Client> {
    while (this.#taken >= most) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#taken += 1;
    const free = this.#free.pop();
    if (free) return free;
    try {
      const client = await this.#open();
      for (const event of ['end', 'error'] as const) client.on(event, () => this.#forget(client));
      return client;
    } catch (error) {
      this.#given();
      throw error;
    }
  }

  release(client: Client): void {
    this.#free.push(client);
    this.#given();
  }

  /** Closes a connection that nobody is to have again. */
  discard(client: Client): void {
    this.#given();
    this.#driver.close(client);
  }

  #given(): void {
    this.#taken -= 1;
    this.#waiting.shift()?.();
  }

  #forget(client: Client): void {
    const at = this.#free.indexOf(client);
    if (at !== -1) this.#free.splice(at, 1);
  }
}
