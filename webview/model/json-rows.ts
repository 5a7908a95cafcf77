/** Rows of databases and hashes, as the servers tell of them: JSON under a key that begins with the table's name. */

export type Row = Readonly<Record<string, unknown>>;

/** 'orders' of `orders/order-1`. */
export function tableOf(key: string): string {
  return key.slice(0, Math.max(0, key.indexOf('/')));
}

/** The row that a value is; undefined: it is none. */
export function parseRow(value: string | undefined): Row | undefined {
  if (value === undefined) return undefined;
  try {
    const row: unknown = JSON.parse(value);
    return typeof row === 'object' && row !== null && !Array.isArray(row) ? (row as Row) : undefined;
  } catch {
    return undefined;
  }
}

/** A field as a word; empty where there is none. */
export function fieldOf(row: Row | undefined, name: string): string {
  const field = row?.[name];
  return typeof field === 'string' || typeof field === 'number' || typeof field === 'boolean' ? String(field) : '';
}
