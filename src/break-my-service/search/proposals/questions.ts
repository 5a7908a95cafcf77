/**
 * Proposes the safe rule where serial runs did something that is usually a bug. The serial runs violate that rule, so the
 * search asks about it until the user accepts or deletes it.
 */
import { type Text, text } from '../../../common/text/text.ts';
import type { HttpRequest, Scenario } from '../../setup/service-file/config.ts';
import { firstEqual } from '../../setup/service-file/equal-requests.ts';
import { stringifyExact } from '../../setup/service-file/exact-json.ts';
import type { SampledTable } from './all-or-nothing.ts';
import { bounded, type Derived, type SerialSample, seriesOf } from './derive.ts';
import {
  equals,
  expressionOf,
  formatAmount,
  isAmount,
  isSigned,
  keysOf,
  measuresOf,
  pairsOf,
  parseAmount,
  type Row,
} from './measures.ts';

export function belowZero({ name, columns, samples }: SampledTable): Derived[] {
  return [...columns.entries()].flatMap(([i, column]) => {
    if (!isAmount(column) || isSigned(column.name)) return [];
    const isNegative = (row: Row): boolean => parseAmount(row[i]) < 0n;
    const sum = (rows: readonly Row[]): bigint => rows.reduce((total, row) => total + parseAmount(row[i]), 0n);
    const [field, expression, claim] = [
      `${name}.${column.name}`,
      expressionOf(column),
      text('never falls below zero', '不会低于零'),
    ];
    for (const { before, after } of samples) {
      // A new row with a negative amount is usually a ledger entry.
      const isLevel = after.length <= before.length || /balance|stock|remaining/i.test(column.name);
      const fallen = pairsOf(columns, { before, after }).find(
        ({ row, old }) => isNegative(row) && (old ? !isNegative(old) : isLevel),
      );
      // Other rows may start below zero, for example to mean "unlimited".
      const keys = before.some(isNegative)
        ? keysOf(columns).map(([at, key]) => equals(key, fallen?.row[at]))
        : undefined;
      const source = keys ? `${column.table} WHERE ${keys.join(' AND ')}` : column.table;
      if (fallen && (!keys || (keys.length > 0 && keys.every(Boolean))))
        return bounded({ subject: text(field, `${field} `), expression, source, isRow: true }, claim, ['0', undefined]);
      if (sum(before) <= 0n || sum(after) >= 0n) continue;
      const subject = text(`the total of ${field}`, `${field} 的总和`);
      return bounded({ subject, expression: `sum(${expression})`, source: column.table }, claim, ['0', undefined]);
    }
    return [];
  });
}

const thing =
  '(?:order|invoice|bill|booking|reservation|payment|charge|refund|payout|transfer|transaction|trade|claim|cart|checkout)';
const pays = '(?:pay|capture|refund|settle)';
/** Matches a request that names what is paid for. A product or an account can be bought or charged any number of times. */
const namesOneThing = new RegExp(
  [
    `${thing}[_-]?(?:id|no|sn|number|code|ref)\\b|idempoten|request_?id|"reference"|"evt_`,
    `(?:${thing}s?|${pays})(?:/|=|":"?)[\\w-]*[\\d$]|${thing}s?/[^/"]+/\\w`,
    `(?<!(?:account|user|wallet|card|customer|member|product|item)s?)/[\\d$][^/"]*/${pays}|/${pays}.*\\bid\\b`,
  ].join('|'),
  'i',
);

export const contentOf = ({ send, headers, json, form, body }: HttpRequest): string =>
  `${send} ${stringifyExact({ headers, json, form })} ${body}`;

const isRepeat = ({ together }: Scenario, order: readonly number[]): boolean => {
  const [last = 0, ...earlier] = order.map((request) => firstEqual(together, request)).reverse();
  return earlier.includes(last) && namesOneThing.test(contentOf(together[last - 1] as HttpRequest));
};

/** Matches a table such as 'transaction_category', whose rows are not charges. */
const describesCharges = /_(categor(y|ies)|tags?|types?|templates?|methods?|settings?)$/i;

export const isCharge = (name: string): boolean =>
  /pay|charge|refund|debit|credit|capture|transfer|transaction|ledger|bill|stripe|bank|psp|wallet|balance|money|amount|points|funds|cents|\borders?\W*$/i.test(
    name,
  );

/**
 * Returns the largest change that the requests make without their repetitions, if a repetition adds to it.
 * @param runs each has either one request, or one more than the run before it
 */
export function withoutRepeats(
  changes: readonly bigint[],
  runs: readonly Pick<SerialSample, 'order'>[],
  scenario: Scenario,
): bigint | undefined {
  let total = 0n;
  const totals = runs.map(({ order }, i) => {
    if (order.length === 1) total = changes[i] ?? 0n;
    else if (!isRepeat(scenario, order)) total += (changes[i] ?? 0n) - (changes[i - 1] ?? 0n);
    return total;
  });
  const largest = (all: readonly bigint[]): bigint => all.reduce((a, b) => (b * b > a * a ? b : a));
  return largest(changes) ** 2n > largest(totals) ** 2n ? largest(totals) : undefined;
}

export function repeatedCharges({ name, columns, samples }: SampledTable, scenario: Scenario): Derived[] {
  return measuresOf(name, columns, samples.at(-1) as SerialSample).flatMap((exact) => {
    const measure = seriesOf(exact, samples) ? exact : (exact.fallback ?? exact);
    const { use, followsCount, expression } = measure;
    const series =
      use === 'range' &&
      !followsCount &&
      !describesCharges.test(name) &&
      isCharge(expression === 'count(*)' ? name : expression) &&
      seriesOf(measure, samples);
    const change = series && withoutRepeats(series.changes, samples, scenario);
    if (!change) return [];
    const limit = formatAmount(series.initial + change);
    const claim = text('changes only once if a request is repeated', '在请求重复时只变化一次');
    return bounded(measure, claim, change < 0n ? [limit, undefined] : [undefined, limit]);
  });
}

/** A proposal without an `expected` column may come from a version that asked no questions. */
export function unaskedQuestions(scenario: Scenario): Text[] {
  const order = scenario.together.map((_, i) => i + 1);
  const repeats = order.some((last) => isRepeat(scenario, order.slice(0, last)));
  return Object.entries(scenario.proposed?.noRows ?? {}).flatMap(([name, { query }]) => {
    const isDoubtful = /\w["`]? NOT BETWEEN -[\d.]+ AND \d/.test(query) || (repeats && query.includes('{count.'));
    if (!isDoubtful || query.includes(' AS expected')) return [];
    return text(
      `The proposal "${name}" allows a value below zero or a repeated effect. If that is intended, accept it. Otherwise, set "proposed" to {}.`,
      `建议“${name}”允许数值低于零或重复生效。如果这符合预期，请接受它；否则请把 "proposed" 设为 {}。`,
    );
  });
}
