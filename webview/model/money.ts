/** Money as people say it: '75.00' for what a lab keeps in cents. A row or a message says which fields those are; a statement stays as it was sent. */
import type { HistoryEvent } from '../../src/protocol/history.ts';
import { formatMoney } from '../../src/protocol/money.ts';
import { parseRow, tableOf } from './json-rows.ts';

/** @param fields as the lab's meanings name them: 'amount', 'account.balance' */
export function withMoney(event: HistoryEvent, fields: readonly string[] = []): HistoryEvent {
  if (fields.length === 0) return event;
  switch (event.type) {
    case 'state': {
      const row = parseRow(event.value ?? undefined);
      return row ? { ...event, value: JSON.stringify(said(row, fields, tableOf(event.key))) } : event;
    }
    case 'invoke':
    case 'ok':
      return !event.operation.includes('.') && event.value !== undefined
        ? { ...event, value: said(event.value, fields) as NonNullable<typeof event.value> }
        : event;
    default:
      return event;
  }
}

function said(value: unknown, fields: readonly string[], table = ''): unknown {
  if (Array.isArray(value)) return value.map((one) => said(one, fields));
  if (typeof value !== 'object' || value === null) return value;
  const isMoney = (name: string): boolean => fields.includes(name) || fields.includes(`${table}.${name}`);
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => {
      return [name, typeof field === 'number' && isMoney(name) ? formatMoney(field) : said(field, fields)];
    }),
  );
}
