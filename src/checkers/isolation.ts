/**
 * What sagas do to one another for want of isolation, by the servers' order of the versions of each row: dirty reads and
 * lost updates. Sources: Hector Garcia-Molina and Kenneth Salem, "Sagas" (1987); the names are those of Berenson et al., "A
 * Critique of ANSI SQL Isolation Levels" (1995), with compensation in the place of an abort.
 */
import type { HistoryEvent, ServerState } from '../protocol/history.ts';
import type { Change } from './changes.ts';
import { changesOf, idOf, operationOf } from './changes.ts';
import { IntervalIndex, indexByGroup, memoized } from './interval-index.ts';
import type { Operation } from './operations.ts';
import { operationsOf } from './operations.ts';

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

/** A version is told so much later than it can be read at the most, ns. */
const lag = 250e6;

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
    const versions = rows.get(idOf(state)) ?? [];
    const read = value(state);
    const isNew = changed.has(state) || versions.length === 0;
    if (read === undefined || !isNew) continue;
    const one = { value: read, state, step: stepIn(state) ?? steps.get(transactionOf(state)) };
    const before = versions.at(-1)?.state;
    // What a transaction wrote first, nobody has seen but itself.
    if (before?.transaction !== undefined && before.transaction === state.transaction) versions.pop();
    versions.push(one);
    rows.set(idOf(state), versions);
  }
  return rows;
}

function transactionOf({ service, transaction }: Change['state']): string {
  return `${service} ${transaction}`;
}

/** All anomalies that the history proves, the first one first. */
export function anomaliesOf(events: readonly HistoryEvent[], isolation: Isolation): Anomaly[] {
  const rows = versionsOf(events, isolation);
  const lost = [...rows.values()].flatMap(lostUpdates);
  const finderFor = memoized((row: string) => dirtyReadFinder(rows.get(row) ?? []));
  const reads = [...operationsOf(events).values()].flatMap((operation) => {
    const read = operation.completion?.type === 'ok' ? isolation.read?.(operation) : undefined;
    return read ? (finderFor(idOf(read))(operation, read.value) ?? []) : [];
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
    const since = i === 0 ? 0 : seen.state.time - lag;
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
  return new IntervalIndex(
    changes,
    ({ from }) => from,
    ({ to }) => to,
  );
}
