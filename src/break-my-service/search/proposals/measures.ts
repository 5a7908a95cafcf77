/** Chooses the numbers that describe what serial runs did to a table: row counts, values and totals. */
import { type Text, text } from '../../../common/text/text.ts';
import type { Column } from '../../../servers/core/app-data.ts';

export type Row = readonly (string | null)[];

/** A table's rows around one serial run. */
export interface TableSample {
  readonly before: readonly Row[];
  readonly after: readonly Row[];
}

export interface Measure {
  readonly subject: Text;
  /**
   * 'range': proposed if it changes. 'each': proposed only if every request changes it. 'constant': proposed only if it
   * never changes. 'most': only its largest value is a limit. 'part': only compared with other tables.
   */
  readonly use: 'range' | 'each' | 'constant' | 'most' | 'part';
  readonly expression: string;
  /** The table, with the condition that selects the measured rows. */
  readonly source: string;
  /** Whether the expression reads one row, rather than an aggregate. */
  readonly isRow?: boolean;
  /** The measures to try if this one differs between equal runs, for example because IDs are random. */
  readonly fallback?: Measure;
  /** Set for a total that says nothing new if it merely follows the row count. */
  readonly followsCount?: boolean;
  of(rows: readonly Row[]): bigint | undefined;
}

const decimals = 30;
const unit = 10n ** BigInt(decimals);
/** The most rows of a table that get invariants of their own. */
const maxNamedRows = 3;

/** Parses a decimal exactly, because money does not add up in floating point. */
export function parseAmount(value: string | null | undefined): bigint {
  const [, whole = '0', fraction = ''] = /^(-?\d+)(?:\.(\d+))?$/.exec(value ?? '') ?? [];
  return BigInt(whole + fraction.slice(0, decimals).padEnd(decimals, '0'));
}

export function formatAmount(amount: bigint): string {
  if (amount < 0n) return `-${formatAmount(-amount)}`;
  return `${amount / unit}.${String(amount % unit).padStart(decimals, '0')}`.replace(/\.?0*$/, '');
}

export const wordsOf = (name: string): string => name.replace(/(?<=[a-z\d])(?=[A-Z])/g, '_').toLowerCase();
const label =
  /(^|_)(u?id|by|at|ms|time|date|timestamp|duration|port|version|revision|status|state|type|kind|flag|deleted|attempts?|retries)$|^is_/;

/** Correct services log refusals and retries, or drop a log entry after an error. */
export const isBookkeeping = (table: string): boolean =>
  /(^|_)(logs?|audits?|attempts?|metrics?)($|_)|(^|_)(spring|django)_session|^(qrtz_|shedlock$)/.test(table);

/** Matches the names of what a user can spend, whatever else the name says. */
export const spendable: RegExp = /stock|balance|quota|credit|points|amount|remain|left/i;

/** Returns whether a Redis key is a session, a lock, a rate limit or an ID counter, which even a refused request changes. */
export const isBookkeepingKey = (key: string): boolean =>
  /session|(?<![a-z])lock/.test(wordsOf(key)) ||
  (/token|captcha|(?<![a-z])(?:rate|seq|id(?::?\d{6,})?$)|limit/.test(wordsOf(key)) && !spendable.test(key));

export const isCacheKey = (key: string): boolean => /cache/i.test(key);

/** Returns whether a column holds an amount, rather than an ID, a time or a code. */
export const isAmount = ({ name, type, key, generated }: Column): boolean =>
  ['integer', 'decimal', 'float'].includes(type) && !key && !generated && !label.test(wordsOf(name));

/** Returns whether a column or key is named like a number that is often negative. */
export const isSigned = (name: string): boolean =>
  /(^|[^a-z])(score|votes?|karma|rating|rank|position|offset|delta|change|diff|net|lat|lng|x|y)($|[^a-z])/.test(
    wordsOf(name),
  );

const state =
  /(^|_)(status|state|phase|stage|step|type|kind|direction|reason|result|response|outcome|error|flag|paid|sent|done|(?!created|updated|modified)[a-z]{2,}ed)(_|$)|^is_|(cancel|pay|finish)_time/;
/** Any request can change these columns, whatever its result. */
export const housekeeping =
  /(^|_)(last|updated?|modif[a-z]+|version|seen|visited|accessed|login|logged|online|expir[a-z]+|ip)(_|$)/;

/** Returns whether a column may tell finished work from pending, failed or undone work. */
export const isState = ({ name, type, key }: Column): boolean =>
  key !== 'primary' && (type === 'boolean' || state.test(wordsOf(name))) && !housekeeping.test(wordsOf(name));

/** Returns the expression that reads a column in a form that can be compared exactly. */
export const expressionOf = ({ type, quoted }: Column): string =>
  type === 'float' ? `CAST(${quoted} AS DECIMAL(60, 2))` : quoted;

/** Only short, plain values are copied into the service file, so they need no escaping. */
export function equals({ name, quoted, type }: Column, value: string | null | undefined): string | undefined {
  if (value == null) return `${quoted} IS NULL`;
  if (!/^[\p{L}\w .:/@-]{0,40}$/u.test(value) || /token|secret|passw/i.test(name) || type === 'float') return undefined;
  return `${quoted} = ${type === 'integer' || type === 'decimal' ? value : `'${value}'`}`;
}

export const keysOf = (columns: readonly Column[]): [number, Column][] =>
  [...columns.entries()].filter(([, { key }]) => key === 'primary');

/** Pairs each row after a run with the same row before it, if there was one. */
export function pairsOf(columns: readonly Column[], { before, after }: TableSample): { row: Row; old?: Row }[] {
  const keys = keysOf(columns);
  const keyOf = (row: Row): string => JSON.stringify(keys.length > 0 ? keys.map(([i]) => row[i]) : row);
  const earlier = new Map(before.map((row) => [keyOf(row), row]));
  return after.map((row) => ({ row, old: earlier.get(keyOf(row)) }));
}

/** The first measure is the row count. */
export function measuresOf(name: string, columns: readonly Column[], { before, after }: TableSample): Measure[] {
  const [table, keys, pairs] = [columns[0]?.table ?? '', keysOf(columns), pairsOf(columns, { before, after })];
  const added = pairs.flatMap(({ row, old }) => (old ? [] : [row]));

  const count = (use: Measure['use'], where?: string, has = (_: Row): boolean => true): Measure => ({
    subject: where
      ? text(`the number of rows in ${name} with ${where}`, `${name} 中满足 ${where} 的行数`)
      : text(`the number of rows in ${name}`, `${name} 的行数`),
    use,
    expression: 'count(*)',
    source: where ? `${table} WHERE ${where}` : table,
    of: (rows) => BigInt(rows.filter(has).length) * unit,
  });

  const measures = [count(added.length > 0 && after.length === before.length ? 'most' : 'range')];
  for (const [i, column] of columns.entries()) {
    const changed = pairs.filter(({ row, old }) => old && old[i] !== row[i]);
    const countOf = (use: Measure['use'], value: Row[number] | undefined): Measure[] => {
      const where = equals(column, value);
      return where ? [count(use, where, (row) => row[i] === value)] : [];
    };
    // Each request took the next number, or recorded the remaining balance.
    const values = added.map((row) => row[i]).sort();
    const isDistinct = values.length > 1 && new Set(values).size === values.length;
    if (isDistinct && column.key !== 'primary' && !column.generated && column.type !== 'time')
      measures.push(...values.slice(0, 2).flatMap((value) => countOf('most', value)));
    const isPart = changed.length > 0 && !housekeeping.test(wordsOf(column.name));
    if (!isAmount(column)) {
      if (isPart && (column.type !== 'time' || isState(column)))
        measures.push(...countOf('part', changed[0]?.old?.[i]));
      // Each request took a row from a pool, such as a free seat.
      if (changed.length > 1 && !measures.some(({ use }) => use === 'each'))
        measures.push(...countOf('each', changed[0]?.old?.[i]));
      continue;
    }
    const [expression, field] = [expressionOf(column), `${name}.${column.name}`];
    const total: Measure = {
      subject: text(`the total of ${field}`, `${field} 的总和`),
      use: 'range',
      expression: `coalesce(sum(${expression}), 0)`,
      source: table,
      followsCount: changed.length === 0,
      of: (rows) => rows.reduce((sum, row) => sum + parseAmount(row[i]), 0n),
    };
    if (isPart) measures.push({ ...total, use: 'part' });
    if (changed.length > 1) measures.push({ ...total, use: 'constant' });
    if (changed.length > maxNamedRows || (changed.length === 0 && !isDistinct)) measures.push(total);
    for (const { row } of changed.length > maxNamedRows ? [] : changed) {
      const conditions = keys.map(([at, key]) => equals(key, row[at]));
      const where = conditions.join(' AND ');
      const value: Measure = {
        subject: text(`${field} (${where})`, `${field}（${where}）`),
        use: 'range',
        expression,
        source: `${table} WHERE ${where}`,
        isRow: true,
        fallback: total,
        of(rows) {
          const found = rows.find((one) => keys.every(([at]) => one[at] === row[at]));
          return found && parseAmount(found[i]);
        },
      };
      measures.push(conditions.every(Boolean) ? value : total);
    }
  }
  return measures;
}
