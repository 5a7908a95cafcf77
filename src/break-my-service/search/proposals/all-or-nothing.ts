/** Derives invariants that compare the tables which serial runs change in proportion, such as stock and orders. */

import { formatList } from '../../../common/text/formatting.ts';
import { text } from '../../../common/text/text.ts';
import type { Column } from '../../../servers/core/app-data.ts';
import { type Derived, isProportional, type SerialSample, type Series, seriesOf } from './derive.ts';
import { equals, formatAmount, isAmount, isState, measuresOf, pairsOf, parseAmount, type Row } from './measures.ts';

export interface SampledTable {
  readonly name: string;
  readonly columns: readonly Column[];
  /** The last one has all of the requests. */
  readonly samples: readonly SerialSample[];
}

interface Part extends Series {
  readonly table: string;
  readonly expression: string;
  readonly source: string;
}

/** Correct services write these tables on a best-effort basis, or before they know whether a request will succeed. */
export const incidental =
  /(^|[_.])((sessions?|histor(y|ies)|notifications?|rate_?limits?)($|_)|(trails?|visits?|stats|analytics|locks?)$)|(^|user_)activit(y|ies)$/i;
const maxStates = 4;

export function deriveAllOrNothing(all: readonly SampledTable[]): Derived[] {
  const tables = all.filter(({ name }) => !incidental.test(name));
  const parts = tables.flatMap(({ name, columns, samples }) =>
    measuresOf(name, columns, samples.at(-1) as SerialSample).flatMap((measure): Part[] => {
      const series = measure.use === 'range' || measure.use === 'part' ? seriesOf(measure, samples) : undefined;
      return series?.changes.some(Boolean) ? [{ ...series, ...measure, table: name }] : [];
    }),
  );
  const guards = tables.flatMap(hasUsualStates);
  const groups = Map.groupBy(parts, ({ changes }) => parts.find((one) => isProportional(changes, one.changes)));
  const covered = new Set<string>();
  return [...groups.values()].flatMap((group): Derived[] => {
    const chosen = group.filter((part) => part === group.find(({ table }) => table === part.table));
    const key = chosen.map(({ table }) => table).join();
    if (chosen.length < 2 || covered.has(key)) return [];
    covered.add(key);
    const names = formatList(chosen.map(({ table }) => table));
    const name = text(
      `${names.en} change together or not at all${guards.length > 0 ? ', unless a row is in an unusual state' : ''}`,
      `${names['zh-cn']} 要么一起改动，要么都不改动${guards.length > 0 ? '（有行处于非常规状态时除外）' : ''}`,
    );
    return [{ name, query: [comparison(chosen), ...guards].join(' AND ') }];
  });
}

/** Returns a query that has a row if one of the numbers has moved further than another. */
function comparison(parts: readonly Part[]): string {
  const numbers = parts.map(({ table, expression, source, initial, changes }, i) => {
    const alias = `${expression === 'count(*)' ? 'rows' : 'amount'}_in_${table.replace(/[^\p{L}\w]/gu, '_')}`.slice(
      0,
      60,
    );
    const [value, start, step] = [`t${i + 1}.${alias}`, formatAmount(initial), changes.find(Boolean) ?? 0n];
    return {
      value,
      origin: `${start} ${step < 0n ? '-' : '+'}`,
      from: `(SELECT ${expression} AS ${alias} FROM ${source}) t${i + 1}`,
      moved: step < 0n ? `(${start} - ${value})` : initial ? `(${value} - ${start})` : value,
      size: formatAmount(step < 0n ? -step : step),
    };
  });
  const scaled = (own: (typeof numbers)[number], other = own): string =>
    other.size === own.size || other.size === '1' ? own.moved : `${other.size} * ${own.moved}`;
  const differences = numbers.flatMap((one, i) => {
    const next = numbers[i + 1];
    return next ? `${scaled(one, next)} <> ${scaled(next, one)}` : [];
  });
  // Each number is followed by the value that the one before it implies.
  const columns = numbers.map(({ value, origin, size }, i) => {
    const other = numbers[i - 1];
    const ratio = other?.size === size ? '' : ` * 1.0 * ${size} / ${other?.size}`;
    return other ? `${value}, ${origin} ${other.moved}${ratio} AS expected_${i + 1}` : value;
  });
  return `SELECT ${columns.join(', ')} FROM ${numbers.map(({ from }) => from).join(', ')} WHERE (${differences.join(' OR ')})`;
}

/**
 * A row that no serial run leaves, such as a pending order, a reversal or an outbox entry, shows that the service knows
 * of unfinished or undone work. The numbers may then differ. Returns the condition that a table has gained no such row.
 */
function hasUsualStates({ columns, samples }: SampledTable): string[] {
  const pairs = samples.flatMap((sample) => pairsOf(columns, sample));
  const rules = columns.flatMap((column, i) => {
    const touched = pairs.filter(({ row, old }) => (old ? old[i] !== row[i] && !isAmount(column) : true));
    const values = touched.flatMap(({ row, old }) => (old ? [old[i], row[i]] : [row[i]]));
    const conditionOf = conditionsFor(column, values);
    const usual = new Set(values.map(conditionOf));
    const sql = [...usual].join(' OR ');
    if (usual.size === 0 || !(isState(column) || isAmount(column))) return [];
    return { sql: usual.size > 1 ? `(${sql})` : sql, holds: (row: Row) => usual.has(conditionOf(row[i])) };
  });
  if (rules.length === 0 && pairs.length > 0) return [];
  const counts = samples.map(({ before }) => before.filter((row) => !rules.every(({ holds }) => holds(row))).length);
  const where = rules.length > 0 ? ` WHERE (${rules.map(({ sql }) => sql).join(' AND ')}) IS NOT TRUE` : '';
  return [`(SELECT count(*) FROM ${columns[0]?.table}${where}) <= ${Math.max(...counts)}`];
}

/** Describes an amount by its sign, one of a few recurring values by itself, and any other value only as present. */
function conditionsFor(column: Column, values: readonly (Row[number] | undefined)[]): (value?: Row[number]) => string {
  const recurs = (value: Row[number] | undefined): boolean =>
    values.indexOf(value) !== values.lastIndexOf(value) && equals(column, value) !== undefined;
  const isListed = column.type !== 'time' && new Set(values).size <= maxStates && values.every(recurs);
  return (value) => {
    const amount = parseAmount(value);
    if (value == null || (isListed && isState(column))) return equals(column, value) ?? '';
    return `${column.quoted} ${isAmount(column) ? `${amount < 0n ? '<' : amount > 0n ? '>' : '='} 0` : 'IS NOT NULL'}`;
  };
}
