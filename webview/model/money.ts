/**
 * Formats amounts of money in rows and messages. Labs store amounts in cents, so 7500 is displayed as '75.00'. Amounts
 * in SQL statements are left unchanged.
 */
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { parseRow, tableOf } from '../../src/common/run-model/json-rows.ts';
import { formatMoney } from '../../src/common/text/money.ts';

const originals = new WeakMap<object, unknown>();

/** Returns a request or response as it was recorded, before {@link withMoney} formatted its amounts. */
export function recordedValue(value: unknown): unknown {
  return (typeof value === 'object' && value !== null && originals.get(value)) || value;
}

/** @param fields the money fields listed in the lab's `meanings`, such as 'amount' or 'account.balance' */
export function withMoney(event: HistoryEvent, fields: readonly string[] = []): HistoryEvent {
  if (fields.length === 0) return event;
  switch (event.type) {
    case 'state': {
      const row = parseRow(event.value ?? undefined);
      return row ? { ...event, value: JSON.stringify(formatAmounts(row, fields, tableOf(event.key))) } : event;
    }
    case 'invoke':
    case 'ok': {
      if (event.operation.includes('.') || typeof event.value !== 'object' || event.value === null) return event;
      const value = formatAmounts(event.value, fields) as object;
      originals.set(value, event.value);
      return { ...event, value };
    }
    default:
      return event;
  }
}

/** Formats the money fields in a value, at any depth. */
export function formatAmounts(value: unknown, fields: readonly string[], table = ''): unknown {
  if (Array.isArray(value)) return value.map((one) => formatAmounts(one, fields));
  if (typeof value !== 'object' || value === null) return value;
  const isMoney = (name: string): boolean => fields.includes(name) || fields.includes(`${table}.${name}`);
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => {
      return [name, typeof field === 'number' && isMoney(name) ? formatMoney(field) : formatAmounts(field, fields)];
    }),
  );
}
