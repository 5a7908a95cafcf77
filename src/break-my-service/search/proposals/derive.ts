/**
 * Derives invariants from serial runs. Each one bounds a single number, so that it allows for a request that fails
 * before or after its write. An accepted proposal is therefore an ordinary invariant.
 */
import { type Text, text } from '../../../common/text/text.ts';
import type { Column } from '../../../servers/core/app-data.ts';
import { formatAmount, type Measure, measuresOf, type TableSample } from './measures.ts';

export interface SerialSample extends TableSample {
  /** The requests that were sent. Runs with the same order must agree. */
  readonly order: readonly number[];
  readonly successes: number;
}

export interface Derived {
  readonly name: Text;
  readonly query: string;
}

export interface Series {
  readonly initial: bigint;
  /** The change in each sample. */
  readonly changes: readonly bigint[];
}

export function seriesOf({ of }: Measure, samples: readonly SerialSample[]): Series | undefined {
  const initial = of(samples[0]?.before ?? []);
  const byOrder = new Map<string, bigint>();
  const changes: bigint[] = [];
  for (const { order, before, after } of samples) {
    const value = of(after);
    if (initial === undefined || value === undefined || of(before) !== initial) return undefined;
    if ((byOrder.get(String(order)) ?? value) !== value) return undefined;
    byOrder.set(String(order), value);
    changes.push(value - initial);
  }
  return { initial: initial ?? 0n, changes };
}

/** Returns whether `values` are a constant multiple of `base`. */
export function isProportional(values: readonly bigint[], base: readonly bigint[]): boolean {
  const at = base.findIndex(Boolean);
  return at >= 0 && values.every((value, i) => value * (base[at] ?? 0n) === (base[i] ?? 0n) * (values[at] ?? 0n));
}

/**
 * @param samples the last one has all of the requests
 * @param successes the variable that counts successful responses, if they can be told from refusals
 */
export function deriveInvariants(
  table: string,
  columns: readonly Column[],
  samples: readonly SerialSample[],
  successes: string | undefined,
): Derived[] {
  const measures = measuresOf(table, columns, samples.at(-1) as SerialSample);
  const counts = seriesOf(measures[0] as Measure, samples)?.changes ?? [];
  const derive = (measure: Measure): Derived[] => {
    const series = seriesOf(measure, samples);
    if (!series) return measure.fallback ? derive(measure.fallback) : [];
    if (measure.followsCount && isProportional(series.changes, counts)) return [];
    // A value that only a later request stores is not the one that two racing requests would both store.
    if (measure.use === 'most' && new Set(series.changes).size > 1) return [];
    const rule = ruleFor(measure, series, samples, successes);
    return rule ? [bounded(measure, ...rule)] : [];
  };
  return measures.filter(({ use }) => use !== 'part').flatMap(derive);
}

type Bounds = readonly [min: string | undefined, max: string | undefined];

/** The query returns the bounds beside the value, so that a violation can state both. */
export function bounded(
  { subject, expression, source, isRow }: Pick<Measure, 'subject' | 'expression' | 'source' | 'isRow'>,
  claim: Text,
  [min, max]: Bounds,
): Derived {
  const [expected, violation] =
    min === max
      ? [`${min} AS expected`, `<> ${min}`]
      : min && max
        ? [`${min} AS expected_min, ${max} AS expected_max`, `NOT BETWEEN ${min} AND ${max}`]
        : [min ? `${min} AS expected_min` : `${max} AS expected_max`, min ? `< ${min}` : `> ${max}`];
  const value = expression.includes('(') ? `${expression} AS actual` : expression;
  const clause = !isRow ? 'HAVING' : source.includes(' WHERE ') ? 'AND' : 'WHERE';
  return {
    name: text(`${subject.en} ${claim.en}`, subject['zh-cn'] + claim['zh-cn']),
    query: `SELECT ${value}, ${expected} FROM ${source} ${clause} ${expression} ${violation}`,
  };
}

function ruleFor(
  { use }: Measure,
  { initial, changes }: Series,
  samples: readonly SerialSample[],
  successes: string | undefined,
): [claim: Text, allowed: Bounds] | undefined {
  const sorted = [0n, ...changes].sort((a, b) => Number(a - b)).map((change) => formatAmount(initial + change));
  const [min, max] = [sorted[0], sorted.at(-1)];
  if (use === 'most') return [text(`is at most ${max}`, `不超过 ${max}`), [undefined, max]];
  if (min === max) return use === 'constant' ? [text(`stays ${min}`, `保持为 ${min}`), [min, min]] : undefined;
  const step = changes[samples.findIndex((sample) => sample.successes === 1)] ?? 0n;
  const isLinear = samples.every((sample, i) => changes[i] === step * BigInt(sample.successes));
  const repeats = successes && isLinear && samples.some((sample) => sample.successes > 1);
  if (use === 'constant' || (use === 'each' && !repeats)) return undefined;
  if (!repeats) return [text(`stays between ${min} and ${max}`, `保持在 ${min} 到 ${max} 之间`), [min, max]];
  const size = formatAmount(step < 0n ? -step : step);
  const change = size === '1' ? successes : `${size} * ${successes}`;
  return step < 0n
    ? [
        text(`starts at ${max} and falls by ${size} for each success`, `从 ${max} 起每成功一次减少 ${size}`),
        [min, `${max} - ${change}`],
      ]
    : [
        text(`starts at ${min} and grows by ${size} for each success`, `从 ${min} 起每成功一次增加 ${size}`),
        [initial ? `${min} + ${change}` : change, max],
      ];
}
