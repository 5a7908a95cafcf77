/** A MariaDB as a service's code is handed it, through `mysql2`: each statement is told to the tracer, and none is ever sent twice. */
import type { Connection, ResultSetHeader, RowDataPacket } from 'mysql2/promise';
import {
  connectDatabase,
  type QueryContext,
  recordedRows,
  type SqlDriver,
  type StatementResult,
} from '../../instrumentation/sql-database.ts';
import type { Tracer } from '../../instrumentation/tracer.ts';
import type { Database } from '../../learner-api/api.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';

/** Of the state that a server tells with each answer that has no rows: a transaction is open. */
const inTransaction = 1;

const open = new WeakSet<Connection>();

const driver: SqlDriver<Connection> = {
  async open({ host, port, user, password, database }, { name }) {
    // Loaded by the clients that need it.
    const { createConnection } = (await import('mysql2/promise')).default;
    const access = Object.fromEntries(Object.entries({ user, password, database }).filter(([, value]) => value));
    const client = await createConnection({ host, port, ...access, disableEval: true, dateStrings: true });
    // A broken connection shows in the statement that is under way, or in the next one.
    client.on('error', () => {});
    // For the triggers of a lab that write down who has changed a row.
    await client.query('SET @distributed_lab_client = ?', [name]);
    return client;
  },
  run: runStatement,
  isInTransaction: (client) => open.has(client),
  close: (client) => client.destroy(),
};

function runStatement<Row>(
  { client, tracer, service, line }: QueryContext<Connection>,
  statement: string,
  values: readonly unknown[] = [],
): Promise<StatementResult<Row>> {
  return tracer.command<StatementResult<Row>>(
    { operation: 'mariadb.query', service, args: [statement, ...values], line, told: recordedRows },
    async () => {
      // Signed, for the server knows no names of connections, and is asked who waits for whom.
      const signed = `/* ${tracer.name} */ ${statement}`;
      const [answer] = await client.query<RowDataPacket[] | ResultSetHeader>(signed, [...values] as string[]);
      if (Array.isArray(answer)) return { rows: answer as Row[], rowCount: answer.length, command: '' };
      const { serverStatus = 0, affectedRows } = answer as ResultSetHeader & { readonly serverStatus?: number };
      if (serverStatus & inTransaction) open.add(client);
      else open.delete(client);
      return { rows: [], rowCount: affectedRows, command: '' };
    },
  );
}

/** One of its sessions is made at once, so that a database that cannot be reached is known from the start. @throws the connection's error */
export function connect(link: ClientLink, tracer: Tracer, service: string): Promise<Database> {
  return connectDatabase(driver, link, tracer, service);
}
