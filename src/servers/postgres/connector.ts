/** The `pg`-based Postgres client passed to the code under test. Every statement is traced and is never retried. */
import type { Client, QueryResult } from 'pg';
import type { Database, Postgres } from '../../common/learner-api/api.ts';
import type { ClientLink } from '../../common/protocol/client-messages.ts';
import { isRefusal } from '../instrumentation/recorded-values.ts';
import {
  connectDatabase,
  type QueryContext,
  recordedRows,
  type SqlDriver,
  type StatementResult,
} from '../instrumentation/sql-database.ts';
import type { Tracer } from '../instrumentation/tracer.ts';
import { withSkippedTime } from './clock.ts';

/**
 * Connects to Postgres through the lab's link. The client reconnects only after a statement has failed on a broken
 * connection, so that a transaction never continues unnoticed on a new one.
 * @throws if the connection fails.
 */
export async function connectPostgres(link: ClientLink, tracer: Tracer, service: string): Promise<Postgres> {
  let client = await openPostgres(link, tracer);
  return {
    async query<Row>(statement: string, values?: readonly unknown[]): Promise<StatementResult<Row>> {
      const used = client;
      try {
        return await runStatement<Row>({ client, tracer, service }, statement, values);
      } catch (error) {
        if (!isRefusal(error) && used === client) client = await openPostgres(link, tracer).catch(() => used);
        throw error;
      }
    },
  };
}

/**
 * Opens a connection with the client's name as its `application_name`.
 * @throws if the connection fails.
 */
async function openPostgres(link: ClientLink, tracer: Tracer): Promise<Client> {
  const { host, port, user, password, database } = link;
  // Imported lazily, so that only the clients that use Postgres load the driver.
  const { Client } = (await import('pg')).default;
  const client = new Client({ host, port, user, password, database, application_name: tracer.name });
  // A connection error surfaces in the current statement or the next one.
  client.on('error', () => {});
  await client.connect();
  return client;
}

/**
 * Runs and traces a query, which may contain several statements.
 * @throws the server or connection error if the query fails.
 */
function runStatement<Row>(
  { client, tracer, service, line }: QueryContext<Client>,
  statement: string,
  values: readonly unknown[] = [],
): Promise<StatementResult<Row>> {
  return tracer.command<StatementResult<Row>>(
    {
      operation: 'postgres.query',
      service,
      args: [statement, ...values],
      line,
      recorded: recordedRows,
      refused,
      connection: client,
      // `pg` reports an error before it has read the status that follows.
      isInTransaction: (hasFailed) => (hasFailed ? undefined : driver.isInTransaction(client)),
    },
    async () => {
      const response: QueryResult | QueryResult[] = await client.query(withSkippedTime(statement, client), [...values]);
      const results = [response].flat();
      // Use the last result that has a row count, so that the empty result of a trailing COMMIT is ignored.
      const { rows = [], rowCount } = results.findLast((result) => result.rowCount !== null) ?? {};
      return { rows: rows as Row[], rowCount: rowCount ?? 0, command: results.at(-1)?.command ?? '' };
    },
  );
}

/**
 * Returns whether the statement definitely failed. Failure is certain if the server rejected the statement, or if the
 * connection broke before `pg` could send it.
 */
function refused(error: Error): boolean {
  return isRefusal(error) || error.message.endsWith('is not queryable');
}

const driver: SqlDriver<Client> = {
  open: openPostgres,
  run: runStatement,
  isInTransaction: (client) => client.getTransactionStatus() !== 'I',
  close: (client) => void client.end().catch(() => {}),
};

/**
 * Connects to the database. Opens one session immediately, so that an unreachable server is detected at startup.
 * @throws if the connection fails.
 */
export function connectPostgresDatabase(link: ClientLink, tracer: Tracer, service: string): Promise<Database> {
  return connectDatabase(driver, link, tracer, service);
}

export { connectPostgres as connect };
