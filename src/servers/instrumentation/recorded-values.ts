/** Converts a client's values and errors into what a history records. */
import { endsSession } from '../../common/servers/server-errors.ts';

/** Formats a thrown value, which may not be an Error. */
export function describeThrown(error: unknown): string {
  return error instanceof Error ? `${error.name === 'Error' ? '' : `${error.name}: `}${error.message}` : String(error);
}

/** Returns whether the error is a rejection from the server. After any other error, the outcome is unknown. */
export function isRefusal(error: unknown): boolean {
  if (!(error instanceof Error) || endsSession(error)) return false;
  // Check the fields that the server sent, because bundling changes class names.
  const { code, severity } = error as { code?: unknown; severity?: unknown };
  const isPostgres = typeof severity === 'string' && typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code);
  const isMariaDb = typeof (error as { sqlState?: unknown }).sqlState === 'string';
  return isPostgres || isMariaDb || error.name === 'ReplyError';
}

/** Maximum nesting depth of a recorded value. */
const depth = 4;

/**
 * Makes a value JSON-safe. Converts buffers and bigints to strings, and truncates long strings, long lists and deeply
 * nested values.
 */
export function toHistoryValue(value: unknown, left = depth): unknown {
  if (typeof value === 'string') return value.length > 500 ? `${value.slice(0, 500)}…` : value;
  if (typeof value === 'bigint') return value.toString();
  if (Buffer.isBuffer(value)) return toHistoryValue(value.toString('utf8'));
  if (Array.isArray(value) && left > 0) return value.slice(0, 50).map((one) => toHistoryValue(one, left - 1));
  if (value === undefined) return null;
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return value;
  if (Object.getPrototypeOf(value) === Object.prototype && left > 0) {
    const fields = Object.entries(value).slice(0, 50);
    return Object.fromEntries(fields.map(([name, field]) => [name, toHistoryValue(field, left - 1)]));
  }
  return toHistoryValue(String(value));
}
