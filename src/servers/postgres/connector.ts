/** `pg` as a client's code is handed it: each statement is told to the tracer, and none is ever sent twice. */
import type { Client, QueryResult } from 'pg';
import {
  connectDatabase,
  type QueryContext,
  recordedRows,
  type SqlDriver,
  type StatementResult,
} from '../../instrumentation/sql-database.ts';
import { isRefusal, type Tracer } from '../../instrumentation/tracer.ts';
import type { Database, Postgres } from '../../learner-api/api.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';

/**
 * Connects to Postgres through the lab's link. A connection that breaks is not made again: each statement after that is
 * refused.
 * @throws the connection's error
 */
export async function connectPostgres(link: ClientLink, tracer: Tracer, service: string): Promise<Postgres> {
  const client = await openPostgres(link, tracer);
  return { query: (statement, values) => runStatement({ client, tracer, service }, statement, values) };
}

/**
 * Opens a connection, which the server knows by the client's name.
 * @throws the connection's error
 */
async function openPostgres(link: ClientLink, tracer: Tracer): Promise<Client> {
  const { host, port, user, password, database } = link;
  // Loaded by the clients that need it.
  const { Client } = (await import('pg')).default;
  const client = new Client({ host, port, user, password, database, application_name: tracer.name });
  // A broken connection shows in the statement that is under way, or in the next one.
  client.on('error', () => {});
  await client.connect();
  return client;
}

/** Runs a statement, or several in one, and tells the tracer of it. @throws the server's error, or the connection's */
function runStatement<Row>(
  { client, tracer, service, line }: QueryContext<Client>,
  statement: string,
  values: readonly unknown[] = [],
): Promise<StatementResult<Row>> {
  return tracer.command<StatementResult<Row>>(
    { operation: 'postgres.query', service, args: [statement, ...values], line, told: recordedRows, refused },
    async () => {
      const answer: QueryResult | QueryResult[] = await client.query(statement, [...values]);
      const results = [answer].flat();
      // Of several the last that was about rows: a COMMIT after it is not.
      const { rows = [], rowCount } = results.findLast((result) => result.rowCount !== null) ?? {};
      return { rows: rows as Row[], rowCount: rowCount ?? 0, command: results.at(-1)?.command ?? '' };
    },
  );
}

/** Over a connection that has broken before, `pg` sends nothing. */
function refused(error: Error): boolean {
  return isRefusal(error) || error.message.endsWith('is not queryable');
}

const driver: SqlDriver<Client> = {
  open: openPostgres,
  run: runStatement,
  isInTransaction: (client) => client.getTransactionStatus() !== 'I',
  close: (client) => void client.end().catch(() => {}),
};

/** One of its sessions is made at once, so that a database that cannot be reached is known from the start. @throws the connection's error */
export function connectPostgresDatabase(link: ClientLink, tracer: Tracer, service: string): Promise<Database> {
  return connectDatabase(driver, link, tracer, service);
}

export { connectPostgres as connect };
