/** Raw extended-protocol exchanges, in the forms that asyncpg, pgx and postgres.js use. */
import { once } from 'node:events';
import pg from 'pg';

function int(value: number, width: number): Buffer {
  const bytes = Buffer.alloc(width);
  bytes.writeIntBE(value, 0, width);
  return bytes;
}

/** Encodes a message. Strings are zero-terminated, and numbers are 16 bits wide. */
export function message(type: string, ...fields: (string | number | Buffer)[]): Buffer {
  const body = Buffer.concat(
    fields.map((field) =>
      typeof field === 'string' ? Buffer.from(`${field}\0`) : typeof field === 'number' ? int(field, 2) : field,
    ),
  );
  return Buffer.concat([Buffer.from(type), int(body.length + 4, 4), body]);
}

const sync = message('S');
const prepare = (name: string, sql: string): Buffer[] => [message('P', name, sql, 0), message('D', `S${name}`)];
/** Uses the binary format for parameters and results. */
const execute = (name: string, values: number[] = [], maxRows = 0): Buffer[] => [
  message('B', '', name, 1, 1, values.length, ...values.flatMap((value) => [int(4, 4), int(value, 4)]), 1, 1),
  message('E', '', int(maxRows, 4)),
];

type Round = readonly [messages: Buffer[], until?: string];

function exchange(...rounds: Round[]): (config: pg.ClientConfig) => Promise<void> {
  return async (config) => {
    const client = new pg.Client(config);
    await client.connect();
    // The driver is needed only for authentication and message parsing. The requests below are written directly to the
    // socket. Remove the driver's listeners so that the driver does not try to handle the responses.
    const connection = client.connection.removeAllListeners();
    try {
      for (const [messages, until = 'readyForQuery'] of rounds) {
        connection.stream.write(Buffer.concat(messages));
        await once(connection, until, { signal: AbortSignal.timeout(30_000) });
      }
    } finally {
      connection.stream.destroy();
    }
  };
}

const invoke = (...args: unknown[]): string => `invoke postgres.query ${JSON.stringify(args)}`;
const ok = (rowCount: number, ...rows: object[]): string =>
  `ok postgres.query ${JSON.stringify({ rowCount, rows: rows.map((row) => JSON.stringify(row)) })}`;

const table = 'CREATE TEMP TABLE t AS SELECT 1 AS n';
const misspelt = [invoke('SELECT nmae'), 'fail postgres.query column "nmae" does not exist'];
const numerics = { a: '-12345.670', b: '0.00001', c: '100000000', d: '0', e: 'NaN' };
const selectNumerics = `SELECT ${Object.entries(numerics).map(([name, value]) => `'${value}'::numeric AS ${name}`)}`;
const others = {
  uuid: '0198c0de-1234-7abc-8def-0123456789ab',
  timestamp: '1999-12-31 23:59:59.999999',
  timestamptz: '2026-01-02 03:04:50+00',
  date: '2026-01-02',
  void: '',
};
const selectOthers = `SELECT 'infinity'::date AS a, ${Object.entries(others).map(([type, value]) => `'${value}'::${type}`)}`;

/**
 * Test cases for prepared statements. The `history` field lists the expected events, which are the same for the lab
 * relay and the sandbox proxy.
 */
export const preparationCases = [
  {
    title: 'records an error during a separate Parse',
    run: exchange(
      [[...prepare('a', 'SELECT nmae'), sync]],
      [[...prepare('a', 'SELECT nmae'), message('H')], 'errorMessage'],
      [[sync]],
    ),
    history: [...misspelt, ...misspelt],
  },
  {
    title: 'counts the rows of a portal that stops at its row limit',
    run: exchange(
      [[message('Q', table)]],
      [[...prepare('a', 'UPDATE t SET n = 2 RETURNING n'), ...execute('a', [], 1), sync]],
    ),
    history: [invoke(table), ok(1), invoke('UPDATE t SET n = 2 RETURNING n'), ok(1, { n: 2 })],
  },
  {
    title: 'matches each description in a batch to its statement',
    run: exchange(
      [[...prepare('a', 'SELECT $1::int AS a'), ...prepare('b', 'SELECT true AS b'), sync]],
      [[...execute('a', [7]), sync]],
    ),
    history: [invoke('SELECT $1::int AS a', 7), ok(1, { a: 7 })],
  },
  {
    title: 'decodes binary numeric values',
    run: exchange([[...prepare('a', selectNumerics), ...execute('a'), sync]]),
    history: [invoke(selectNumerics), ok(1, numerics)],
  },
  {
    title: 'decodes binary UUIDs, dates and timestamps',
    run: exchange([[...prepare('a', selectOthers), ...execute('a'), sync]]),
    history: [invoke(selectOthers), ok(1, { a: '\\x7fffffff', ...others })],
  },
  {
    title: 'counts the rows of COPY FROM in the extended protocol',
    run: exchange(
      [[message('Q', table)]],
      [[...prepare('a', 'COPY t FROM STDIN'), ...execute('a'), sync], 'copyInResponse'],
      [[message('d', Buffer.from('2\n3\n')), message('c'), sync]],
      [[message('Q', 'DELETE FROM t')]],
    ),
    history: [invoke(table), ok(1), invoke('COPY t FROM STDIN'), ok(2), invoke('DELETE FROM t'), ok(3)],
  },
];
