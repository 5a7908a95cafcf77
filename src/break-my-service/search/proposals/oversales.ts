/** Finds the serial requests that succeeded although nothing was left, where no negative value in a table shows it. */
import { hasTrait } from '../../../common/commands/traits.ts';
import { sqlValues } from '../../../common/sql/values.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { Column } from '../../../servers/core/app-data.ts';
import type { Execution } from '../../run/execution.ts';
import type { CaseRun } from '../../run/run-case.ts';
import type { HttpRequest, Scenario } from '../../setup/service-file/config.ts';
import type { SampledTable } from './all-or-nothing.ts';
import { isAmount, isSigned, keysOf, pairsOf, parseAmount, type Row, wordsOf } from './measures.ts';
import { contentOf } from './questions.ts';

const stock =
  /[._](stock|inventory|remaining|seats|left)(_(count|qty|quantity|num))?$|(products?|goods|skus?|stocks?|inventory)\.(num|number|qty|quantity|count)$/;
const isStock = (column: Column): boolean =>
  isAmount(column) && stock.test(wordsOf(`${column.table}.${column.name}`.replace(/["`]/g, '')));
export const hasStock = ({ columns }: Pick<SampledTable, 'columns'>): boolean => columns.some(isStock);

/** @param runs each has either one request, or one more than the run before it */
export function limitOnSuccesses(
  tables: readonly SampledTable[],
  runs: readonly CaseRun[],
  { together }: Scenario,
  successesIn: (run: CaseRun) => number,
): { name: Text; most: number } | undefined {
  const successes = runs.map(successesIn);
  const oversales = runs.map(({ stage: { trace }, planned: { order } }, i) => {
    const steps = trace.steps.filter(({ attempt }) => attempt === trace.attempts.at(-1));
    const earlier = order.length > 1 ? successes[i - 1] : 0;
    if (!earlier || successes[i] === earlier || !steps.some(({ isDurable }) => isDurable)) return undefined;
    const request = contentOf(together[(order.at(-1) ?? 1) - 1] as HttpRequest);
    return overdrawnKey(steps) ?? tables.map((table) => stuckStock(table, i, steps, request)).find(Boolean);
  });
  const first = oversales.findIndex(Boolean);
  const [name, end] = [oversales[first], first - (runs[first]?.planned.order.length ?? 0) + together.length];
  return name && { name, most: (successes[end] ?? 0) - oversales.slice(first, end + 1).filter(Boolean).length };
}

function overdrawnKey(steps: readonly Execution[]): Text | undefined {
  const { command, reply } = steps.findLast((step) => hasTrait(step.command.operation, 'accumulates')) ?? {};
  const key = command?.key;
  if (!key || isSigned(key) || !(Number(reply?.value) < 0)) return undefined;
  return text(`no request succeeds by taking ${key} below zero`, `不会有请求把 ${key} 减到零以下还成功`);
}

/** An ORM may skip the write of a zero, so that the last two requests both find the last item. */
function stuckStock(
  { name, columns, samples }: SampledTable,
  i: number,
  steps: readonly Execution[],
  request: string,
): Text | undefined {
  const taken = /\b(?:quantity|qty|num|count)\W+(\d+)/.exec(request)?.[1] ?? '1';
  const isPurchase = /order|buy|purchase|checkout|pay|ticket|book|reserv|sale|sell/i.test(request);
  const uses = steps
    .filter(({ command: { statement } }) => isPurchase || statement.role === 'write')
    .filter(({ command }) => command.statement.subjects.some((one) => name.toLowerCase().endsWith(one.toLowerCase())))
    .map(({ command }) => sqlValues(command).required);
  const isUsed = (row: Row): boolean =>
    uses.some((where) =>
      keysOf(columns).every(([at, key]) => (where.get(key.name.toLowerCase()) ?? row[at]) === row[at]),
    );
  const { order = [], before = [], after = [] } = samples[i] ?? {};
  const start = order.length > 2 ? (samples[i - 2]?.after ?? []) : before;
  const pairs = pairsOf(columns, { before: start, after }).filter(({ row }) => isUsed(row));
  const isStuck = (at: number): boolean =>
    pairs.every(({ row, old }) => row[at] === old?.[at]) &&
    pairs.some(({ row }) => parseAmount(row[at]) === parseAmount(taken));
  const stuck = columns.find((column, at) => isStock(column) && isStuck(at));
  const field = `${name}.${stuck?.name}`;
  return (
    stuck &&
    text(`only one request gets the last ${taken} of ${field}`, `只有一个请求能得到 ${field} 的最后 ${taken} 件`)
  );
}
