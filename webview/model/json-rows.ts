/**
 * Helpers for reading database rows and hashes from a history. Each row is stored as JSON, under a key that starts with
 * the table name.
 */

export type Row = Readonly<Record<string, unknown>>;

/** Returns a key's table name, such as 'orders' for `orders/order-1`. */
export function tableOf(key: string): string {
  return key.slice(0, Math.max(0, key.indexOf('/')));
}

/** Parses a value as a row, or returns undefined if it is not a JSON object. */
export function parseRow(value: string | undefined): Row | undefined {
  if (value === undefined) return undefined;
  try {
    const row: unknown = JSON.parse(value);
    return typeof row === 'object' && row !== null && !Array.isArray(row) ? (row as Row) : undefined;
  } catch {
    return undefined;
  }
}

/** Returns a field as a string, or '' if it is missing or not a scalar. */
export function fieldOf(row: Row | undefined, name: string): string {
  const field = row?.[name];
  return typeof field === 'string' || typeof field === 'number' || typeof field === 'boolean' ? String(field) : '';
}
