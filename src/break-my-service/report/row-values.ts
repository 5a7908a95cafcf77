/** Compares the values that a run's statements read and store. */
import { asRow } from '../../common/run-model/json-rows.ts';
import { isDisjoint, isSameValue, sqlValues, valueText } from '../../common/sql/values.ts';
import type { RecordedStep } from '../run/record/recorded-run.ts';
import { sqlOf } from '../run/record/steps.ts';
import { sentAt, usesTargetOf } from './writes.ts';

export const versionColumn =
  /(^|_|lock|row)(version|ver|revision)$|(updat|modif)\w*(time|at|date|on)$|modified$|stamp$/;
export const timestamp = /^\d{4}-\d\d-\d\d[T ]\d/;

/** Returns a column of a query's only row. The recorded row may be truncated, and an ORM may have renamed the column. */
export function valueRead({ reply, command }: RecordedStep, column: string): string | undefined {
  const rows = asRow(reply?.value)?.['rows'];
  if (!Array.isArray(rows) || rows.length !== 1) return undefined;
  const words = sqlValues(command).tokens.flatMap(({ kind, text }) =>
    kind === 'space' ? [] : text.replace(/["`]/g, '').toLowerCase(),
  );
  const alias = words.find((_, at) => words[at - 1] === 'as' && words[at - 2] === column);
  const fields = [...String(rows[0]).matchAll(/"([^"]*)":("(?:[^"\\]|\\.)*"|[\w.+-]+(?=[,}]))/g)];
  const named = (name: string | undefined): string | undefined =>
    fields.find((field) => field[1]?.toLowerCase() === name)?.[2];
  const json = named(column) ?? named(alias);
  return json?.startsWith('"') ? (JSON.parse(json) as string) : json;
}

/** Returns whether a statement selects the row of a write by a key, or returned that row. */
export function selectsRowOf(step: RecordedStep, write: RecordedStep): boolean {
  if (!usesTargetOf(step, write) || isDisjoint(step.command, write.command)) return false;
  const { stored, required } = sqlValues(write.command);
  const matches = [...(sqlOf(write).verb === 'INSERT' ? stored : required)].flatMap(([column, value]) => {
    const own =
      sqlValues(step.command).tokens.findLast((token) => token.column === column)?.value ?? valueRead(step, column);
    return own === undefined || value === undefined ? [] : isSameValue(own, value);
  });
  return matches.length > 0 && matches.every(Boolean);
}

/**
 * Returns the columns that an UPDATE set to a value other than the latest one in the trace. Versions and times are
 * excluded, because an ORM changes them whenever it saves a row.
 */
export function changedColumns(write: RecordedStep, steps: readonly RecordedStep[]): string[] {
  if (sqlOf(write).verb !== 'UPDATE') return [];
  const earlier = steps.filter((step) => (step.time ?? 0) < sentAt(write) && selectsRowOf(step, write));
  return [...sqlValues(write.command).stored].flatMap(([column, value]) => {
    if (versionColumn.test(column) || timestamp.test(value ?? '')) return [];
    if (value === undefined) return column;
    const known = earlier.map((step) => sqlValues(step.command).stored.get(column) ?? valueRead(step, column));
    const previous = known.findLast((one) => one !== undefined);
    return previous === undefined || isSameValue(previous, value) ? [] : column;
  });
}

/** Matches the times and generated IDs that differ between any two runs. */
const volatile = /\d{4}-\d\d-\d\d[T ][\d:.]+|[\da-f-]{20,}|\d{10,}/gi;

/** Compares the arguments or the replies of a command in two runs. */
export function differsBetweenRuns(one: unknown, other: unknown): boolean {
  const plain = (value: unknown): string => valueText(value).replace(volatile, '');
  return plain(one) !== plain(other);
}
