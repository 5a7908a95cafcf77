import type { ServerState } from '../../../common/protocol/history.ts';

/** Parses the row that an observer reported. Returns undefined if it was deleted or belongs to another table. */
export function rowOf<Row>(table: string, { key, value }: ServerState): Row | undefined {
  return key.startsWith(`${table}/`) && value !== null ? (JSON.parse(value) as Row) : undefined;
}
