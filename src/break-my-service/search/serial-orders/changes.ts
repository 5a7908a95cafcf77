/** Describes what a run has changed, without the IDs, times and counters that may differ between correct runs. */
import { isCredential } from '../../../common/redaction/http-credentials.ts';
import type { Column } from '../../../servers/core/app-data.ts';
import {
  housekeeping,
  isAmount,
  isState,
  keysOf,
  pairsOf,
  type Row,
  spendable,
  type TableSample,
  wordsOf,
} from '../proposals/measures.ts';

export interface Change {
  readonly action: 'INSERT' | 'UPDATE' | 'DELETE' | 'CALL';
  /** A table, a pattern of Redis keys, or a route of a test double. */
  readonly table: string;
  /** Undefined if the value is a number of rows or calls. */
  readonly column?: string | undefined;
  readonly kind: 'amount' | 'count' | 'state' | 'other';
  /** In sorted order. An update has the form 'old → new'. */
  readonly values: readonly string[];
  /** Set for a key that expires. It may be a cached copy, which a correct run can leave or omit. */
  readonly isOptional?: boolean | undefined;
}

export const labelOf = ({ action, table, column }: Change): string => `${action} ${table}${column ? `.${column}` : ''}`;

const harmlessCounter =
  /(^|_)(views?|clicks?|hits?|visits?|browses?|pv|uv|(read|request|login|access)_(count|num|times))(_|$)/;
const idName = /(^|_)(u?id|uuid|no|sn|by)$/;
const hidden = '…';
/** Matches a date with a time, and a compact date as in an order number. */
const dates = /\d{4}-\d\d-\d\d[T ][\d:.]+|\d*20[2-9]\d[01]\d[0-3]\d\d*/g;
/** A number of seconds or milliseconds since 1970 is a time if it is this close to the present. In seconds. */
const year = 400 * 86_400;

const withoutClock = (value: string): string =>
  value.replace(/(?<![\d.])(\d{10})(?:\d{3})?(?:\.\d+)?(?!\d)/g, (whole, seconds: string) =>
    Math.abs(Number(seconds) - Date.now() / 1000) < year ? hidden : whole,
  );
const withoutTimes = (value: string): string => withoutClock(value).replace(dates, hidden);

const isId = ({ name, key, generated }: Column): boolean =>
  key !== undefined || generated || idName.test(wordsOf(name)) || isCredential(name, 'any');

/** Of an ID or a time, only its presence counts. */
function comparable(column: Column, value: Row[number] | undefined): string {
  if (value == null) return 'NULL';
  if (column.type === 'time' || (isId(column) && value !== '0' && value !== '')) return hidden;
  return isAmount(column) ? withoutClock(value) : withoutTimes(value);
}

const kindOf = (column: Column): Change['kind'] =>
  isId(column) ? 'other' : isAmount(column) ? 'amount' : isState(column) ? 'state' : 'other';

export function changesIn(table: string, columns: readonly Column[], sample: TableSample): Change[] {
  const pairs = pairsOf(columns, sample);
  const added = pairs.flatMap(({ row, old }) => (old ? [] : [row]));
  // Without a key, a second copy of a row is paired with the first.
  const growth = sample.after.length - sample.before.length;
  const inserted = keysOf(columns).length > 0 ? added.length : Math.max(added.length, growth);
  const counts = [['INSERT', inserted] as const, ['DELETE', inserted - growth] as const];
  const changes = counts.flatMap(([action, count]): Change[] =>
    count > 0 ? [{ action, table, kind: 'count', values: [String(count)] }] : [],
  );
  for (const [i, column] of columns.entries()) {
    const words = wordsOf(column.name);
    if ((housekeeping.test(words) || harmlessCounter.test(words)) && !(isAmount(column) && spendable.test(words)))
      continue;
    const updates = pairs.flatMap(({ row, old }) => {
      if (!old || old[i] === row[i]) return [];
      const [from, to] = [old[i], row[i]].map((value) => comparable(column, value));
      return from === to ? [] : `${from} → ${to}`;
    });
    const copies = Map.groupBy(added, (row) => row[i]);
    // Two requests may have taken the same next number.
    const isRepeated = (value: Row[number] = null): boolean =>
      isId(column) && value !== null && withoutTimes(value) === value && (copies.get(value)?.length ?? 0) > 1;
    const inserts = added.map((row) => comparable(column, row[i]) + (isRepeated(row[i]) ? ' (=)' : ''));
    for (const [action, values] of [['UPDATE', updates] as const, ['INSERT', inserts] as const])
      if (values.length > 0)
        changes.push({ action, table, column: column.name, kind: kindOf(column), values: values.sort() });
  }
  return changes;
}
