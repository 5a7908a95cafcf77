/**
 * Helpers for reading database rows and hashes from a history. Each row is stored as JSON, under a key that starts with
 * the table name.
 */

export type Row = Readonly<Record<string, unknown>>;

/** Returns a key's table name, such as 'orders' for `orders/order-1`. */
export function tableOf(key: string): string {
  return key.slice(0, Math.max(0, key.indexOf('/')));
}

/** Returns the part of a key after its table name, such as 'order-1' for `orders/order-1`. */
export function rowIdOf(key: string): string {
  return key.slice(key.indexOf('/') + 1);
}

/** Returns a value as a row, or undefined if it is not an object. */
export function asRow(value: unknown): Row | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Row) : undefined;
}

/** Parses a value as a row, or returns undefined if it is not a JSON object. */
export function parseRow(value: string | undefined): Row | undefined {
  if (!value?.trimStart().startsWith('{')) return undefined;
  try {
    return asRow(JSON.parse(value));
  } catch {
    return undefined;
  }
}

/** Returns a field as a string, or '' if it is missing or not a scalar. */
export function fieldOf(row: unknown, name: string): string {
  const field = asRow(row)?.[name];
  return typeof field === 'string' || typeof field === 'number' || typeof field === 'boolean' ? String(field) : '';
}

export const argumentsOf = ({ args }: { readonly args: unknown }): readonly unknown[] =>
  Array.isArray(args) ? args : [];

export const isStreamEntry = (key: string): boolean => /\/\d{10,}-\d+$/.test(key);

/** Returns whether a value describes a Redis stream and its consumer groups. */
export const isStreamSummary = (value: string | null): boolean => /^\{"length":\d+,"last":/.test(value ?? '');

/** Returns the IDs of the stream entries in a command's arguments or response. */
export const entryIdsIn = (value: unknown): string[] => JSON.stringify(value ?? '').match(/\d{10,}-\d+/g) ?? [];

/** Returns the address of an instance in Consul's catalog. Other values are returned unchanged. */
export function addressOf(entry: unknown): unknown {
  const port = fieldOf(entry, 'ServicePort');
  return port ? `${fieldOf(entry, 'ServiceAddress')}:${port}` : entry;
}
