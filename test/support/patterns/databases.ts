/**
 * Wraps a service's Postgres database in the interface that src/patterns requires. Sessions are opened on demand and
 * pooled.
 */
import pg from 'pg';

export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** An interceptor that can block a command or its response. */
export type Around = <T>(command: string, send: () => Promise<T>) => Promise<T>;

export class TestDatabase implements Session {
  readonly #config: pg.ClientConfig;
  readonly #around: Around;
  readonly #all = new Set<pg.Client>();
  readonly #free: pg.Client[] = [];

  constructor(config: pg.ClientConfig, around: Around = (_, send) => send()) {
    this.#config = config;
    this.#around = around;
  }

  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }> {
    return this.session((session) => session.query<Row>(statement, values));
  }

  async session<T>(use: (session: Session) => Promise<T>): Promise<T> {
    const client = this.#alive() ?? (await this.#connect());
    try {
      return await use({ query: (statement, values) => this.#query(client, statement, values) });
    } finally {
      if (this.#all.has(client)) this.#free.push(client);
    }
  }

  transaction<T>(work: (session: Session) => Promise<T>): Promise<T> {
    return this.session(async (session) => {
      await session.query('BEGIN');
      try {
        const result = await work(session);
        await session.query('COMMIT');
        return result;
      } catch (error) {
        await session.query('ROLLBACK').catch(() => {});
        throw error;
      }
    });
  }

  /** Drops all connections, as a process crash would. */
  sever(): void {
    for (const client of this.#all) client.connection.stream.destroy();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#all].map((client) => client.end()));
  }

  #query<Row>(
    client: pg.Client,
    statement: string,
    values: readonly unknown[] = [],
  ): Promise<{ rows: Row[]; rowCount: number }> {
    return this.#around(statement, async () => {
      const { command, rows, rowCount } = await client.query(prepared(statement, values));
      // Postgres returns ROLLBACK rather than an error when a failed transaction is committed.
      if (statement === 'COMMIT' && command === 'ROLLBACK') throw new Error('The transaction was rolled back.');
      return { rows: rows as Row[], rowCount: rowCount ?? 0 };
    });
  }

  /** Returns an idle session whose connection is still open, if there is one. */
  #alive(): pg.Client | undefined {
    let client = this.#free.pop();
    while (client && !this.#all.has(client)) client = this.#free.pop();
    return client;
  }

  async #connect(): Promise<pg.Client> {
    const client = new pg.Client(this.#config);
    const broken = (): void => void this.#all.delete(client);
    client.on('error', broken);
    client.on('end', broken);
    await client.connect();
    this.#all.add(client);
    return client;
  }
}

const names = new Map<string, string>();

/** Turns a parameterized query into a named prepared statement, so that Postgres parses it only once per session. */
function prepared(text: string, values: readonly unknown[]): pg.QueryConfig {
  if (values.length === 0) return { text };
  const name = names.get(text) ?? `statement-${names.size}`;
  names.set(text, name);
  return { name, text, values: [...values] };
}
