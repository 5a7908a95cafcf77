/**
 * What sagas do to one another for want of isolation, by the servers' order of the versions of each row: dirty reads and
 * lost updates. Sources: Hector Garcia-Molina and Kenneth Salem, "Sagas" (1987); the names are those of Berenson et al., "A
 * Critique of ANSI SQL Isolation Levels" (1995), with compensation in the place of an abort.
 */

import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { blame, blameCommands } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../core/check-result.ts';
import { type IntervalIndex, indexByGroup, indexIntervals, memoized } from '../core/interval-index.ts';
import { type Operation, observerLag, operationsOf } from '../core/operations.ts';
import { changesOf, commandOf, operationOf, rowId } from '../core/row-changes.ts';

/** What one transaction of a server did in the name of a saga. */
export interface SagaStep {
  readonly saga: string;
  readonly compensation: boolean;
  /** By how much it is to change the value; undefined: it sets it, whatever it was. */
  readonly change?: number;
}

/** How a lab's sagas are read. */
export interface Isolation {
  /** What of a row is read and written: cents of an account, pieces in stock; undefined: nothing. */
  value(state: ServerState): number | undefined;
  /**
   * What a row, that row or another of the same transaction (the log's), says of who wrote it; undefined: nothing.
   * @param madeIn the operation in whose course it was written, where no row says
   */
  step(state: ServerState, madeIn: () => Operation | undefined): SagaStep | undefined;
  /** What an operation that has succeeded read for somebody outside the saga; undefined: nothing. Absent: nobody reads. */
  read?(operation: Operation): { readonly service: string; readonly key: string; readonly value: number } | undefined;
}

/** A value that a row had, from one commit to the next. */
export interface Version {
  readonly value: number;
  readonly state: ServerState;
  readonly step: SagaStep | undefined;
}

export type Anomaly =
  | {
      readonly kind: 'lost update';
      readonly time: number;
      /** Computed from `base`, an earlier version than the one that it took the place of, which is `lost`. */
      readonly written: Version;
      readonly base: Version;
      readonly lost: Version;
    }
  | {
      readonly kind: 'dirty read';
      readonly time: number;
      readonly read: Operation;
      readonly seen: Version;
      /** The step whose change was seen, and what took it back. */
      readonly dirty: Version;
      readonly compensation: Version;
    };

/** The versions of each row, in order. */
export function versionsOf(
  events: readonly HistoryEvent[],
  { value, step }: Isolation,
): ReadonlyMap<string, readonly Version[]> {
  const changes = changesOf(events);
  const operations = operationsOf(events);
  const stepIn = (state: ServerState): SagaStep | undefined => step(state, () => operationOf(operations, state));
  const changed = new Set(changes.map(({ state }) => state));
  const steps = new Map<string, SagaStep>();
  for (const { state } of changes) {
    const said = state.value === null ? undefined : stepIn(state);
    if (said && state.transaction !== undefined) steps.set(transactionOf(state), said);
  }
  const rows = new Map<string, Version[]>();
  for (const state of events) {
    if (state.type !== 'state' || state.value === null) continue;
    const versions = rows.get(rowId(state)) ?? [];
    const read = value(state);
    const isNew = changed.has(state) || versions.length === 0;
    if (read === undefined || !isNew) continue;
    const one = { value: read, state, step: stepIn(state) ?? steps.get(transactionOf(state)) };
    const before = versions.at(-1)?.state;
    // What a transaction wrote first, nobody has seen but itself.
    if (before?.transaction !== undefined && before.transaction === state.transaction) versions.pop();
    versions.push(one);
    rows.set(rowId(state), versions);
  }
  return rows;
}

function transactionOf({ service, transaction }: ServerState): string {
  return `${service} ${transaction}`;
}

/** All anomalies that the history proves, the first one first. */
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

/** Finds writes that applied their change to an earlier version instead of the latest one. */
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

/** A read of a row is dirty if every version that it can have seen contains a change that was compensated later. */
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
  /** The positions of the first and last versions that contain the change. */
  readonly from: number;
  readonly to: number;
}

/** A saga's change stays in the row's versions until the saga's last compensation. */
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

export interface IsolationOptions extends Isolation {
  /** How a value is said: `formatMoney` for cents. Absent: as a number. */
  say?(value: number): string;
}

/**
 * Judges whether anybody saw a value that a saga took back later (a dirty read), and whether a step or a compensation
 * overwrote a value that it had not read (a lost update). Names the first anomaly. 'unknown' when no saga wrote anything.
 */
export function checkIsolation(events: readonly HistoryEvent[], options: IsolationOptions): CheckResult {
  const [first] = anomaliesOf(events, options);
  if (first) {
    const { say = String } = options;
    return first.kind === 'lost update' ? lostUpdate(events, first, say) : dirtyRead(events, first, say);
  }
  const wrote = [...versionsOf(events, options).values()].some((versions) => versions.some(({ step }) => step));
  return wrote
    ? passed('isolated', text('There was no dirty read, and no update was lost.', '没有脏读，也没有丢失更新。'))
    : inconclusive('nothing-written', text('No saga wrote anything.', '没有任何 saga 写过数据。'));
}

type OfKind<K extends Anomaly['kind']> = Extract<Anomaly, { kind: K }>;

function lostUpdate(
  events: readonly HistoryEvent[],
  { written, base, lost }: OfKind<'lost update'>,
  say: (value: number) => string,
): CheckResult {
  const operations = operationsOf(events);
  const { key, time } = written.state;
  const [at, before] = [time, lost.state.time].map(formatDuration);
  const [put, from, gone] = [written, base, lost].map(({ value }) => say(value));
  const who = stepName(written.step);
  return {
    outcome: 'violated',
    name: 'lost-update',
    sentence: text(
      `Lost update: at ${at} ${who.en} put ${key} to ${put}, reckoned from ${from}; it had become ${gone} at ${before}, and that is gone.`,
      `丢失更新：${at} 时${who['zh-cn']}把 ${key} 写成 ${put}，依据的却是旧值 ${from}；${before} 时它已变成 ${gone}，这次更新没了。`,
    ),
    ...blameCommands(operations, commandOf(operations, lost.state), commandOf(operations, written.state)),
    interval: { from: lost.state.time, to: time },
  };
}

function dirtyRead(
  events: readonly HistoryEvent[],
  { read, seen, dirty, compensation, time }: OfKind<'dirty read'>,
  say: (value: number) => string,
): CheckResult {
  const operations = operationsOf(events);
  const { process, op } = read.invoke;
  const [at, back] = [time, compensation.state.time].map(formatDuration);
  const [key, value, saga] = [seen.state.key, say(seen.value), dirty.step?.saga];
  const command = commandOf(operations, dirty.state);
  return {
    outcome: 'violated',
    name: 'dirty-read',
    sentence: text(
      `Dirty read: at ${at} ${process} saw ${key} at ${value}, with a change of ${saga} in it that was taken back at ${back}.`,
      `脏读：${process} 在 ${at} 读到 ${key} 是 ${value}，其中 ${saga} 的改动在 ${back} 又被撤销了。`,
    ),
    operations: [command?.invoke.parent, op].filter((one) => one !== undefined),
    ...blame(operations, command?.invoke.op ?? op),
    interval: { from: dirty.state.time, to: compensation.state.time },
  };
}

function stepName(step: SagaStep | undefined): Text {
  const { saga = '', compensation = false } = step ?? {};
  return compensation
    ? text(`the compensation of ${saga}`, ` ${saga} 的补偿`)
    : text(`a step of ${saga}`, ` ${saga} 的一个步骤`);
}
