/**
 * Detects dirty reads and lost updates between sagas, using the order of each row's versions on the server. See Hector
 * Garcia-Molina and Kenneth Salem, "Sagas" (1987). The anomaly names follow Berenson et al., "A Critique of ANSI SQL
 * Isolation Levels" (1995), with compensation taking the role of an abort.
 */

import type { HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import {
  type IntervalIndex,
  indexByGroup,
  indexIntervals,
  memoized,
} from '../../../common/run-model/interval-index.ts';
import { type Operation, observerLag, operationsOf } from '../../../common/run-model/operations.ts';
import { changesOf, operationOf, rowId } from '../../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { formatProcess } from '../../../common/text/formatting.ts';
import { formatInstant } from '../../../common/text/run-times.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { blame, blameWrites } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../core/check-result.ts';

/** A local transaction that ran as part of a saga. */
export interface SagaStep {
  readonly saga: string;
  readonly compensation: boolean;
  /**
   * The amount that the step should add to the row's value. Undefined if the step overwrites the value unconditionally.
   */
  readonly change?: number;
}

/** Lab-specific rules for identifying saga steps and the values that they change. */
export interface Isolation {
  /** Returns the row's tracked value, such as a balance in cents or a stock count, if it has one. */
  value(state: ServerState): number | undefined;
  /**
   * Returns the saga step that wrote a row, if known. This method may receive any row from the step's transaction,
   * including a log entry.
   * @param madeIn returns the operation that changed the row. Call this function when the row itself does not identify
   * the step.
   */
  step(state: ServerState, madeIn: () => Operation | undefined): SagaStep | undefined;
  /**
   * Returns the value read by a successful operation that is not part of a saga. Omit this method if the lab has no
   * such operations.
   */
  read?(operation: Operation): { readonly service: string; readonly key: string; readonly value: number } | undefined;
}

/** A row's value between two commits. */
export interface Version {
  readonly value: number;
  readonly state: ServerState;
  readonly step: SagaStep | undefined;
}

export type Anomaly =
  | {
      readonly kind: 'lost update';
      readonly time: number;
      /** The row version that overwrote `lost`. Its value was computed from `base`, which was already out of date. */
      readonly written: Version;
      readonly base: Version;
      readonly lost: Version;
    }
  | {
      readonly kind: 'dirty read';
      readonly time: number;
      readonly read: Operation;
      readonly seen: Version;
      /**
       * `dirty` is the version that introduced the change that was read. `compensation` is the version that undid the
       * change.
       */
      readonly dirty: Version;
      readonly compensation: Version;
    };

/** Returns the versions of each row, in order. */
export function versionsOf(
  events: readonly HistoryEvent[],
  { value, step }: Isolation,
): ReadonlyMap<string, readonly Version[]> {
  const changes = changesOf(events);
  const run = runModelOf(events);
  const stepIn = (state: ServerState): SagaStep | undefined => step(state, () => operationOf(run.operations, state));
  const changed = new Set(changes.map(({ state }) => state));
  const steps = new Map<string, SagaStep>();
  for (const { state } of changes) {
    const sagaStep = state.value === null ? undefined : stepIn(state);
    if (sagaStep && state.transaction !== undefined) steps.set(transactionOf(state), sagaStep);
  }
  const rows = new Map<string, Version[]>();
  for (const state of run.states) {
    if (state.value === null) continue;
    const versions = rows.get(rowId(state)) ?? [];
    const read = value(state);
    const isNew = changed.has(state) || versions.length === 0;
    if (read === undefined || !isNew) continue;
    const one = { value: read, state, step: stepIn(state) ?? steps.get(transactionOf(state)) };
    const before = versions.at(-1)?.state;
    // A transaction's intermediate writes are not visible to other transactions.
    if (before?.transaction !== undefined && before.transaction === state.transaction) versions.pop();
    versions.push(one);
    rows.set(rowId(state), versions);
  }
  return rows;
}

function transactionOf({ service, transaction }: ServerState): string {
  return `${service} ${transaction}`;
}

/** Returns all anomalies that the history proves, in chronological order. */
export function anomaliesOf(events: readonly HistoryEvent[], isolation: Isolation): Anomaly[] {
  const rows = versionsOf(events, isolation);
  const lost = [...rows.values()].flatMap(lostUpdates);
  const finderFor = memoized((row: string) => dirtyReadFinder(rows.get(row) ?? []));
  const reads = [...operationsOf(events).values()].flatMap((operation) => {
    const read = operation.completion?.type === 'ok' ? isolation.read?.(operation) : undefined;
    return read ? (finderFor(rowId(read))(operation, read.value) ?? []) : [];
  });
  return [...lost, ...reads].sort((a, b) => a.time - b.time);
}

/** Finds writes whose new value was computed from an outdated version of the row. */
function lostUpdates(versions: readonly Version[]): Anomaly[] {
  const latestByValue = new Map<number, Version>();
  return versions.flatMap((written, i): Anomaly[] => {
    const lost = versions[i - 1];
    if (lost) latestByValue.set(lost.value, lost);
    if (!lost || written.step?.change === undefined) return [];
    const from = written.value - written.step.change;
    if (from === lost.value) return [];
    const base = latestByValue.get(from);
    return base ? [{ kind: 'lost update', time: written.state.time, written, base, lost }] : [];
  });
}

/**
 * Returns a function that detects dirty reads. The value that a process read may match several row versions. A dirty
 * read is reported only if every matching version contains a change that was later compensated.
 */
function dirtyReadFinder(versions: readonly Version[]): (read: Operation, value: number) => Anomaly | undefined {
  const changes = compensatedChanges(versions);
  const spans = versions.map((seen, i) => {
    const until = versions[i + 1]?.state.time ?? Number.POSITIVE_INFINITY;
    const since = i === 0 ? 0 : seen.state.time - observerLag;
    return { seen, since, until, change: changes.find({ from: i, to: i }) };
  });
  const withValue = indexByGroup(
    spans,
    ({ seen }) => seen.value,
    ({ since }) => since,
    ({ until }) => until,
  );
  return (read, value) => {
    const [from, to] = [read.invoke.time, read.completion?.time ?? read.invoke.time];
    const first = withValue(value).find({ from, to });
    const clean = withValue(value).find({ from, to }, ({ change }) => !change);
    if (!first?.change || clean) return undefined;
    const { dirty, compensation } = first.change;
    return { kind: 'dirty read', time: to, read, seen: first.seen, dirty, compensation };
  };
}

interface CompensatedChange {
  readonly dirty: Version;
  readonly compensation: Version;
  /** The indexes of the first and last row versions that contain the change. */
  readonly from: number;
  readonly to: number;
}

/**
 * Finds the changes that were later compensated. A saga's change is considered present in every row version until that
 * saga's last compensation.
 */
function compensatedChanges(versions: readonly Version[]): IntervalIndex<CompensatedChange> {
  const lastCompensation = new Map<string, number>();
  for (const [i, { step }] of versions.entries()) if (step?.compensation) lastCompensation.set(step.saga, i);
  const changes = versions.flatMap((dirty, from) => {
    const { step } = dirty;
    if (!step || step.compensation) return [];
    const last = lastCompensation.get(step.saga) ?? -1;
    const compensation = versions[last];
    return compensation ? [{ dirty, compensation, from, to: last - 1 }] : [];
  });
  return indexIntervals(changes);
}

/** Options for checking concurrent sagas for dirty reads and lost updates. */
export interface IsolationOptions extends Isolation {
  /** Formats a value, for example with `formatMoney` for cents. Defaults to a plain number. */
  format?(value: number): string;
}

/**
 * Checks for dirty reads and lost updates, and reports the first anomaly. A dirty read occurs when a process reads a
 * change that a saga later compensates. A lost update occurs when a step or compensation overwrites a value without
 * having read it. The result is inconclusive if no saga wrote anything.
 */
export function checkIsolation(events: readonly HistoryEvent[], options: IsolationOptions): CheckResult {
  const [first] = anomaliesOf(events, options);
  const run = runModelOf(events);
  if (first) {
    const { format = String } = options;
    return first.kind === 'lost update' ? lostUpdate(run, first, format) : dirtyRead(run, first, format);
  }
  const wrote = [...versionsOf(events, options).values()].some((versions) => versions.some(({ step }) => step));
  return wrote
    ? passed('isolated', text('There were no dirty reads or lost updates.', '没有脏读，也没有丢失更新。'))
    : inconclusive('nothing-written', text('No saga wrote anything.', '没有任何 saga 写过数据。'));
}

type OfKind<K extends Anomaly['kind']> = Extract<Anomaly, { kind: K }>;

function lostUpdate(
  run: RunModel,
  { written, base, lost }: OfKind<'lost update'>,
  format: (value: number) => string,
): CheckResult {
  const { key, time } = written.state;
  const [at, before] = [formatInstant(time), formatInstant(lost.state.time)];
  const [put, from, gone] = [written, base, lost].map(({ value }) => format(value));
  const who = stepName(written.step);
  const sentence = text(
    `Lost update: at ${at.en}, ${who.en} set ${key} to ${put} based on the stale value ${from}, overwriting the value ${gone} written at ${before.en}.`,
    `丢失更新：在${at['zh-cn']}时${who['zh-cn']}把 ${key} 写成 ${put}，依据的却是旧值 ${from}；在${before['zh-cn']}时它已变成 ${gone}，这次更新没了。`,
  );
  const interval = { from: lost.state.time, to: time };
  const ids = written.step ? [written.step.saga] : [];
  return violated('lost-update', sentence, { ...blameWrites(run, lost.state, written.state), ids, interval });
}

function dirtyRead(
  run: RunModel,
  { read, seen, dirty, compensation, time }: OfKind<'dirty read'>,
  format: (value: number) => string,
): CheckResult {
  const { process, op } = read.invoke;
  const [at, compensatedAt] = [formatInstant(time), formatInstant(compensation.state.time)];
  const [key, value, saga] = [seen.state.key, format(seen.value), dirty.step?.saga];
  const command = run.writeOf(dirty.state);
  const sentence = text(
    `Dirty read: at ${at.en}, ${formatProcess(process)} read ${value} from ${key}. That value included ${saga}'s change, which was compensated at ${compensatedAt.en}.`,
    `脏读：${process} 在${at['zh-cn']}读到 ${key} 是 ${value}，其中 ${saga} 的改动在${compensatedAt['zh-cn']}又被撤销了。`,
  );
  return violated('dirty-read', sentence, {
    operations: [command?.parent, op].filter((one) => one !== undefined),
    ...blame(run.operations, command?.op ?? op),
    ids: saga ? [saga] : [],
    keys: [key],
    interval: { from: dirty.state.time, to: compensation.state.time },
  });
}

function stepName(step: SagaStep | undefined): Text {
  const { saga = '', compensation = false } = step ?? {};
  return compensation
    ? text(`the compensation for ${saga}`, ` ${saga} 的补偿`)
    : text(`a step of ${saga}`, ` ${saga} 的一个步骤`);
}
