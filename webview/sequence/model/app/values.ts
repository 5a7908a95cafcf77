/** Abbreviates the values in the traffic of a user's service. The Commands tab shows them in full. */

import { asRow, fieldOf } from '../../../../src/common/run-model/json-rows.ts';
import { shorten } from '../../../model/format.ts';

const maxFields = 3;

const asText = (value: unknown): string => (typeof value === 'string' ? value : (JSON.stringify(value) ?? ''));

const timestamp = /\d{4}-\d\d-\d\d[T ](\d\d:\d\d:\d\d)[\d.]*(?:Z|[+-][\d:]+)?/g;
const randomToken = /(?=[\d-]*[a-f])[\da-f][\da-f-]{19,}|\b(?=[a-z]*\d)(?=\d*[a-z])[a-z\d]{24,}/gi;

/** Formats a value on one line. A long value loses its middle, because similar values often differ at the end. */
export function valueText(value: unknown, length = 40): string {
  const line = asText(value)
    .slice(0, 1000)
    .replace(/\s+/g, ' ')
    .replace(/^.*[\p{Cc}\ufffd].*$/u, '…')
    .replace(timestamp, '$1')
    .replace(randomToken, (token) => shorten(token));
  return line.length > length ? `${line.slice(0, length / 2)}…${line.slice(-length / 2)}` : line;
}

/** Formats a response's status and, unless it is a web page, its body. */
export function httpResponseText(reply: unknown): string {
  const body = valueText(asRow(reply)?.['body'] ?? '').trim();
  return `${fieldOf(reply, 'status')} ${body.startsWith('<') ? '' : body}`.trim();
}

/**
 * Formats a few of a row's fields. The row may be JSON text that the history has truncated.
 * @param preferred the columns to show if the row has too many
 */
export function fieldsText(row: unknown, preferred: ReadonlySet<string>): string {
  const pairs = asText(row).matchAll(/"([^"]*)":(?:"((?:[^"\\]|\\.)*)"|([\w.+-]+)(?=[,}]))/g);
  const fields = Array.from(pairs, ([, name = '', quoted, plain = '']) => ({
    name,
    value: quoted?.replaceAll('\\"', '"') ?? plain,
  }));
  const useful = fields.filter(({ name, value }) => preferred.has(name) && value.search(timestamp) !== 0);
  const shown = (fields.length > maxFields && useful.length > 0 ? useful : fields)
    .slice(0, maxFields)
    .map(({ name, value }) =>
      /^pg_|[(?]/.test(name) ? valueText(value) : `${valueText(name)} = ${valueText(value, 24) || "''"}`,
    );
  return [...shown, ...(fields.length > shown.length ? ['…'] : [])].join(', ');
}
