/** Decides whether a serial order explains the outcome of a run. */
import { incidental } from '../proposals/all-or-nothing.ts';
import { type Change, labelOf } from './changes.ts';

export interface Answer {
  /** The position of the first equal request in `together`. */
  readonly request: number;
  /**
   * After an 'error', the request may or may not have taken effect. An 'idle' one succeeded without trying to write, as
   * a page that shows a refusal does.
   */
  readonly result: 'success' | 'idle' | 'refusal' | 'error';
  readonly status: number;
  readonly body: string;
}

export interface Outcome {
  /** In the order in which the requests started. */
  readonly answers: readonly Answer[];
  readonly changes: readonly Change[];
  /** Whether one instance took all requests. Its memory can then refuse or absorb a repeat. */
  readonly isAlone?: boolean;
}

/** A change in a run and in a serial order. One of them can be missing. */
export type Mismatch = readonly [actual: Change | undefined, serial: Change | undefined];

export interface Difference {
  /** The serial order that comes closest. */
  readonly nearest: Outcome;
  /** Empty if only the successes differ. */
  readonly mismatches: readonly Mismatch[];
}

export const countOf = ({ answers }: Outcome, result: Answer['result'], request?: number): number =>
  answers.filter((one) => one.result === result && one.request === (request ?? one.request)).length;

function mismatchesOf(actual: Outcome, serial: Outcome, counts: (change: Change) => boolean): Mismatch[] {
  const [own, other] = [actual, serial].map(
    ({ changes }) => new Map(changes.filter(counts).map((one) => [labelOf(one), one])),
  );
  return [...new Set([...(own?.keys() ?? []), ...(other?.keys() ?? [])])].flatMap((label): Mismatch[] => {
    const [a, b] = [own?.get(label), other?.get(label)];
    const isExcused = !(a && b) && (a ?? b)?.isOptional;
    return isExcused || JSON.stringify(a?.values) === JSON.stringify(b?.values) ? [] : [[a, b]];
  });
}

/** Returns the changes that differ between two runs of one order, because they are random or depend on the time. */
export function unstableChanges(samples: readonly Outcome[]): Change[] {
  const groups = Map.groupBy(samples, ({ answers, isAlone }) => `${isAlone} ${answers.map(({ request }) => request)}`);
  return [...groups.values()].flatMap(([first, ...others]) =>
    others.flatMap((other) => mismatchesOf(first as Outcome, other, () => true).map(([a, b]) => (a ?? b) as Change)),
  );
}

/** A refused request can be left out of the order, because a correct service may refuse a request while it is busy. */
function hasSameSuccesses(actual: Outcome, serial: Outcome): boolean {
  return [...actual.answers, ...serial.answers].every(({ request }) => {
    const [least, found] = [countOf(actual, 'success', request), countOf(serial, 'success', request)];
    return found >= least && found <= least + countOf(actual, 'error', request);
  });
}

/**
 * Two requests may both set a state that, one at a time, the second finds already set. With an amount, one of them has
 * been lost. Different requests must get their serial responses, because each may believe that it has won.
 */
function isHarmlessRepeat({ answers, changes }: Outcome, serial: Outcome): boolean {
  const isRepeat = answers.every(({ request, body }) => request === answers[0]?.request && body === answers[0].body);
  const isUsual = ({ request, status, body }: Answer): boolean =>
    serial.answers.some(
      (one) =>
        one.result === 'idle' &&
        one.status === status &&
        one.request === request &&
        (one.body === body || answers[0]?.request === answers[1]?.request),
    );
  return (
    answers.every(({ result }) => result === 'success') &&
    serial.answers.length === answers.length &&
    (isRepeat || answers.some(isUsual)) &&
    !changes.some(({ action, kind }) => action === 'UPDATE' && kind === 'amount')
  );
}

const isToken = ({ table, action }: Change): boolean => action === 'INSERT' && /(^|_)tokens?(_|$)/.test(table);

/** A state that no serial run leaves, such as a pending order, shows that the service knows of unfinished work. */
function hasUnusualState(actual: Outcome, samples: readonly Outcome[]): boolean {
  const known = Map.groupBy(
    samples.flatMap(({ changes }) => changes),
    labelOf,
  );
  const tables = new Set(samples.flatMap(({ changes }) => changes.map(({ table }) => table)));
  return actual.changes.some((change) => {
    const usual = known.get(labelOf(change))?.flatMap(({ values }) => values) ?? [];
    return !tables.has(change.table) || (change.kind === 'state' && change.values.some((one) => !usual.includes(one)));
  });
}

/**
 * After an error, only row counts and amounts must agree.
 * @param isDisrupted whether a fault may have cost a write that is made on a best-effort basis
 */
export function differenceOf(
  actual: Outcome,
  samples: readonly Outcome[],
  isCompared: (change: Change) => boolean,
  isDisrupted: boolean,
): Difference | undefined {
  const hasError = countOf(actual, 'error') > 0;
  if (hasError && hasUnusualState(actual, samples)) return undefined;
  const unstable = new Set(unstableChanges(samples).map(labelOf));
  const counts = (change: Change): boolean =>
    isCompared(change) &&
    !unstable.has(labelOf(change)) &&
    !((hasError || isDisrupted) && (incidental.test(change.table) || isToken(change) || change.isOptional)) &&
    (!hasError || change.kind === 'amount' || change.kind === 'count');
  const orders = [...samples, { answers: [], changes: [] }].filter(
    ({ answers }) => answers.length <= actual.answers.length,
  );
  const all = orders.map((nearest) => ({ nearest, mismatches: mismatchesOf(actual, nearest, counts) }));
  const fitting = all.filter(({ nearest }) => hasSameSuccesses(actual, nearest));
  const excused = all.filter(({ nearest }) => isHarmlessRepeat(actual, nearest));
  if ([...fitting, ...excused].some(({ mismatches }) => mismatches.length === 0)) return undefined;
  const whole = all.filter(({ nearest }) => nearest.answers.length === actual.answers.length);
  return (fitting.length > 0 ? fitting : whole).sort(
    (a, b) => a.mismatches.length - b.mismatches.length || b.nearest.answers.length - a.nearest.answers.length,
  )[0];
}
