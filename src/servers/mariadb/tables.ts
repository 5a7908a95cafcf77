/** Runs statements on an application's tables. */
import type { Connection, FieldPacket } from 'mysql2/promise';
import { dataTimeout } from '../core/app-data.ts';

export interface TableName {
  readonly schema: string;
  readonly name: string;
  /** The quoted, qualified name. */
  readonly id: string;
}

/** Runs a statement and returns its rows, with every value as text. */
export function run(
  client: Connection,
  sql: string,
  values?: string[],
): Promise<[string[][], FieldPacket[] | undefined]> {
  const result = client.query({
    sql,
    values,
    rowsAsArray: true,
    timeout: dataTimeout,
    typeCast: (field) => field.string('utf8'),
  });
  return result as Promise<[string[][], FieldPacket[]]>;
}

export async function columnsOf(
  client: Connection,
  { schema, name }: TableName,
  condition = 'true',
): Promise<string[]> {
  const [rows] = await run(
    client,
    `SELECT column_name FROM information_schema.columns
     WHERE table_schema = ? AND table_name = ? AND COALESCE(generation_expression, '') = '' AND ${condition}`,
    [schema, name],
  );
  return rows.map(([column = '']) => client.escapeId(column));
}
