/** The `mysql2`-based client passed to the code under test. Every statement is traced and is never retried. */
import type { Connection, ResultSetHeader, RowDataPacket } from 'mysql2/promise';
import type { Database } from '../../common/learner-api/api.ts';
import type { ClientLink } from '../../common/protocol/client-messages.ts';
import { analyze } from '../../common/sql/analyze.ts';
import { realNow } from '../instrumentation/skipped-time.ts';
import {
  connectDatabase,
  type QueryContext,
  recordedRows,
  type SqlDriver,
  type StatementResult,
} from '../instrumentation/sql-database.ts';
import type { Tracer } from '../instrumentation/tracer.ts';
import { clientTag, setClientName } from './client-name.ts';
import { withSkippedTime } from './clock.ts';
import { isMySql } from './connection.ts';
import { statusFlags } from './connector/packets.ts';
import { TransactionStatus } from './connector/transaction-status.ts';
import { recoverAsHex, recoversAsSql, sqlXid } from './connector/xa-recover.ts';

const statuses = new WeakMap<Connection, TransactionStatus>();
const open = new WeakSet<Connection>();
/** The clock offset of each connection to MySQL. See {@link withSkippedTime}. */
const mySqlOffsets = new WeakMap<Connection, number>();

const driver: SqlDriver<Connection> = {
  async open({ host, port, user, password, database }, { name }) {
    // Imported lazily, so that only the clients that need the driver load it.
    const { createConnection } = (await import('mysql2/promise')).default;
    const access = Object.fromEntries(Object.entries({ user, password, database }).filter(([, value]) => value));
    const client = await createConnection({
      host,
      port,
      ...access,
      allowPublicKeyRetrieval: true,
      disableEval: true,
      dateStrings: true,
    });
    // A connection error surfaces in the current statement or the next one.
    client.on('error', () => {});
    await client.query(setClientName(name));
    if (isMySql(client)) {
      const [[clock]] = await client.query<RowDataPacket[]>('SELECT @@timestamp AS seconds');
      mySqlOffsets.set(client, 1000 * Number(clock?.['seconds']) - realNow());
    }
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
  const status = statuses.get(client) ?? new TransactionStatus();
  statuses.set(client, status);
  return tracer.command<StatementResult<Row>>(
    {
      operation: 'mariadb.query',
      service,
      args: [statement, ...values],
      line,
      recorded: recordedRows,
      connection: client,
      isInTransaction: () => status.isOpen,
    },
    async () => {
      const convertsXids = isMySql(client) && recoversAsSql(statement);
      const tagged =
        clientTag(tracer.name) + (convertsXids ? recoverAsHex : withSkippedTime(statement, mySqlOffsets.get(client)));
      const [response] = await client
        .query<RowDataPacket[] | ResultSetHeader>(tagged, [...values] as string[])
        .catch((error) => {
          status.failed({ code: String(error.errno) });
          throw error;
        });
      if (Array.isArray(response)) {
        const rows = convertsXids ? response.map((row) => ({ ...row, data: sqlXid(Object.values(row)) })) : response;
        return { rows: rows as Row[], rowCount: rows.length, command: '' };
      }
      const { serverStatus = 0, affectedRows } = response as ResultSetHeader & { readonly serverStatus?: number };
      if (serverStatus & statusFlags.inTransaction) open.add(client);
      else open.delete(client);
      status.completed(serverStatus, analyze(statement, 'mariadb').verb);
      return { rows: [], rowCount: affectedRows, command: '' };
    },
  );
}

/**
 * Connects to the database. Opens one session immediately, so that an unreachable server is detected at startup.
 * @throws if the connection fails.
 */
export function connect(link: ClientLink, tracer: Tracer, service: string): Promise<Database> {
  return connectDatabase(driver, link, tracer, service);
}
