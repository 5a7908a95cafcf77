/** Abbreviates the values in the traffic of a user's service. The Commands tab shows them in full. */
import { shorten, truncate } from '../../../model/format.ts';

const maxFields = 3;

const asText = (value: unknown): string => (typeof value === 'string' ? value : (JSON.stringify(value) ?? ''));

/** Formats a value on one line. Random tokens keep only enough characters to be told apart. */
export function valueText(value: unknown, length = 40): string {
  const line = asText(value).slice(0, 1000).replace(/\s+/g, ' ');
  return truncate(
    line.replace(/(?=[\d-]*[a-f])[\da-f][\da-f-]{19,}/gi, (token) => shorten(token)),
    length,
  );
}

/**
 * Formats a few of a row's fields. The row may be JSON text that the history has truncated.
 * @param preferred the columns to list first
 */
export function fieldsText(row: unknown, preferred: ReadonlySet<string>): string {
  const pairs = asText(row).matchAll(/"([^"]*)":(?:"((?:[^"\\]|\\.)*)"|([\w.+-]+)(?=[,}]))/g);
  const fields = Array.from(pairs, ([, name = '', quoted, plain]) => ({ name, value: valueText(quoted ?? plain, 24) }));
  const shown = fields
    .toSorted((a, b) => Number(preferred.has(b.name)) - Number(preferred.has(a.name)))
    .slice(0, maxFields)
    .map(({ name, value }) => (/^pg_|[(?]/.test(name) ? value : `${valueText(name, 24)} = ${value || "''"}`));
  return [...shown, ...(fields.length > maxFields ? ['…'] : [])].join(', ');
}
