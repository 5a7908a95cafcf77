/**
 * Proposes the safe rule where serial runs did something that is usually a bug. The serial runs violate that rule, so the
 * search asks about it until the user accepts or deletes it.
 */
import { sqlValues } from '../../common/sql/values.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Column } from '../../servers/core/app-data.ts';
import type { CaseRun } from '../run/run-case.ts';
import { firstEqual } from '../search/baseline.ts';
import type { HttpRequest, Scenario } from '../service-file/config.ts';
import { stringifyExact } from '../service-file/exact-json.ts';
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
  wordsOf,
} from './measures.ts';
import type { Sample } from './samples.ts';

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

const contentOf = ({ send, headers, json, form, body }: HttpRequest): string =>
  `${send} ${stringifyExact({ headers, json, form })} ${body}`;

const isRepeat = ({ together }: Scenario, order: readonly number[]): boolean => {
  const [last = 0, ...earlier] = order.map((request) => firstEqual(together, request)).reverse();
  return earlier.includes(last) && namesOneThing.test(contentOf(together[last - 1] as HttpRequest));
};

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
      isCharge(expression === 'count(*)' ? name : expression) &&
      seriesOf(measure, samples);
    const change = series && withoutRepeats(series.changes, samples, scenario);
    if (!change) return [];
    const limit = formatAmount(series.initial + change);
    const claim = text('changes only once if a request is repeated', '在请求重复时只变化一次');
    return bounded(measure, claim, change < 0n ? [limit, undefined] : [undefined, limit]);
  });
}

const stock =
  /[._](stock|inventory|remaining|seats|left)(_(count|qty|quantity|num))?$|(products?|goods|skus?|stocks?|inventory)\.(num|number|qty|quantity|count)$/;
const isStock = (column: Column): boolean =>
  isAmount(column) && stock.test(wordsOf(`${column.table}.${column.name}`.replace(/["`]/g, '')));
export const hasStock = ({ columns }: Pick<SampledTable, 'columns'>): boolean => columns.some(isStock);

/** Finds a request that succeeded although nothing was left, where no query can show it. */
export function limitOnSuccesses(
  tables: readonly SampledTable[],
  samples: readonly Sample[],
  { together }: Scenario,
  successesIn: (run: CaseRun) => number,
): { name: Text; most: number } | undefined {
  for (const [i, { run }] of samples.entries()) {
    const { steps, attempts } = run.stage.trace;
    const [last, most] = [attempts.at(-1), successesIn(run) - 1];
    const own = steps.filter(({ attempt }) => attempt === last);
    const previous = samples[i - 1]?.run;
    if (!last || !previous || most < 1 || successesIn(previous) !== most || !own.some(({ isDurable }) => isDurable))
      continue;
    const counter = own.findLast(({ command }) => /^H?(INCR|DECR)/i.test(command.operation));
    const key = counter?.command.key;
    if (key && !isSigned(key) && Number(counter.reply?.value) < 0)
      return {
        most,
        name: text(`no request succeeds by taking ${key} below zero`, `不会有请求把 ${key} 减到零以下还成功`),
      };
    // An ORM may skip the write of a zero, so that the last item is never gone.
    const request = contentOf(together[last.request - 1] as HttpRequest);
    const taken = parseAmount(/\b(?:quantity|qty|num|count)\W+(\d+)/.exec(request)?.[1] ?? '1');
    const isPurchase = /order|buy|purchase|checkout|pay|ticket|book|reserv|sale|sell/i.test(
      last.invoke.operation + request,
    );
    for (const { name, columns, samples: rows } of tables) {
      const uses = own.filter(({ command }) =>
        command.statement.subjects.some((one) => name.toLowerCase().endsWith(one.toLowerCase())),
      );
      const isUsed = (row: Row): boolean =>
        uses.some(
          ({ command }) =>
            (isPurchase || command.statement.role === 'write') &&
            keysOf(columns).every(
              ([at, { name }]) => (sqlValues(command).required.get(name.toLowerCase()) ?? row[at]) === row[at],
            ),
        );
      // The last two requests both found the same stock.
      const start = run.planned.order.length > 2 ? rows[i - 2]?.after : rows[i]?.before;
      const pairs = pairsOf(columns, { before: start ?? [], after: rows[i]?.after ?? [] }).filter(({ row }) =>
        isUsed(row),
      );
      const stuck = columns.find(
        (column, at) =>
          isStock(column) &&
          pairs.every(({ row, old }) => row[at] === old?.[at]) &&
          pairs.some(({ row }) => parseAmount(row[at]) === taken),
      );
      const field = `${name}.${stuck?.name}`;
      if (stuck)
        return {
          most,
          name: text(
            `only one request gets the last ${formatAmount(taken)} of ${field}`,
            `只有一个请求能得到 ${field} 的最后 ${formatAmount(taken)} 件`,
          ),
        };
    }
  }
  return undefined;
}

/** A proposal without an `expected` column may come from a version that asked no questions. */
export function unaskedQuestions(scenario: Scenario): Text[] {
  const repeats = scenario.together.some((_, i, all) =>
    isRepeat(
      scenario,
      all.slice(0, i + 1).map((_, j) => j + 1),
    ),
  );
  return Object.entries(scenario.proposed?.noRows ?? {}).flatMap(([name, { query }]) => {
    const isDoubtful = /\w["`]? NOT BETWEEN -[\d.]+ AND \d/.test(query) || (repeats && query.includes('{count.'));
    if (!isDoubtful || query.includes(' AS expected')) return [];
    return text(
      `The proposal "${name}" allows a value below zero or a repeated effect. If that is intended, accept it. Otherwise, set "proposed" to {}.`,
      `建议“${name}”允许数值低于零或重复生效。如果这符合预期，请接受它；否则请把 "proposed" 设为 {}。`,
    );
  });
}
