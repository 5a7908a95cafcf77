/**
 * Derives the state of each transaction branch from database rows. The lab's annotations define how to interpret the
 * rows.
 */

import type { BranchRows, DataAnnotations, TransactionState } from '../../../src/protocol/lab-data-annotations.ts';
import { isDatabase } from '../../../src/protocol/server-kinds.ts';
import { fieldOf, parseRow, type Row, tableOf } from '../../model/json-rows.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { KeyLane } from '../../model/run-types.ts';
import { latestAt, startTime } from '../../model/sorted-lists.ts';

export interface Branch {
  readonly state: TransactionState;
  /** When the branch entered this state, in nanoseconds. */
  readonly since: number;
  /** The number of times the effect was applied. Only rows with `isEffect` set are counted. */
  readonly times: number;
}

export interface Transaction {
  readonly name: string;
  /** The overall state in the coordinator's log. */
  readonly whole: Branch | undefined;
  /** The transaction's branches by service. */
  readonly branches: ReadonlyMap<string, Branch>;
}

export interface Reservation {
  readonly service: string;
  readonly key: string;
  readonly amount: string;
}

export interface BranchesState {
  /** The services that have a database. */
  readonly services: readonly string[];
  /** Whether a coordinator keeps a transaction log. */
  readonly hasWhole: boolean;
  /** The transactions in order of first appearance. */
  readonly transactions: readonly Transaction[];
  /** The reserved amounts, combined across all transactions. */
  readonly aside: readonly Reservation[];
}

/** The states of a transaction that is still in progress. */
const open: ReadonlySet<TransactionState> = new Set([
  'running',
  'trying',
  'confirming',
  'cancelling',
  'compensating',
] as const);

export function isOpen({ state }: Branch): boolean {
  return open.has(state);
}

/** A change in a transaction's state, as recorded in a database row. */
interface StateChange {
  readonly from: number;
  /** The new transaction state. Null if the row was deleted or does not specify a state. */
  readonly state: TransactionState | null;
}

interface RowHistory {
  readonly service: string;
  readonly table: string;
  readonly transaction: string;
  readonly whole: boolean;
  /** Whether the row's existence, rather than a column, indicates the state. */
  readonly isEffect: boolean;
  readonly changes: readonly StateChange[];
}

const cacheOf = memoizeByRun(() => new Map<DataAnnotations, readonly RowHistory[]>());

/** Returns the transactions at `t` nanoseconds, or undefined if there are no transactions or reservations to show. */
export function branchesAt(
  model: RunModel,
  meanings: DataAnnotations | undefined,
  t: number,
): BranchesState | undefined {
  if (!model.header.parts || !meanings) return undefined;
  const cache = cacheOf(model);
  const histories = cache.get(meanings) ?? modelOf(model, meanings.branches ?? []);
  cache.set(meanings, histories);
  const aside = asideAt(model, meanings, t);
  if (histories.length === 0 && aside.length === 0) return undefined;
  const named = Map.groupBy(
    histories.filter(({ changes }) => (changes[0]?.from ?? t) <= t),
    ({ transaction }) => transaction,
  );
  return {
    // Show a column for every database, so that the user can see which databases have no row for a transaction.
    services: model.services.filter(({ kind }) => isDatabase(kind)).map(({ service }) => service),
    hasWhole: histories.some(({ whole }) => whole),
    transactions: [...named].map(([name, rows]) => transactionAt(name, rows, t)),
    aside,
  };
}

function transactionAt(name: string, histories: readonly RowHistory[], t: number): Transaction {
  const whole = branchAt(
    histories.filter((one) => one.whole),
    t,
  );
  const own = Map.groupBy(
    histories.filter((one) => !one.whole),
    ({ service }) => service,
  );
  const branches = new Map<string, Branch>();
  for (const [service, rows] of own) {
    const branch = branchAt(rows, t);
    if (branch) branches.set(service, whole ? asPartOf(whole, branch) : branch);
  }
  return { name, whole, branches };
}

/** Shows a completed branch as compensating while the overall transaction is compensating. */
function asPartOf(whole: Branch, branch: Branch): Branch {
  if (whole.state !== 'compensating' || branch.state !== 'done') return branch;
  return { ...branch, state: 'compensating', since: Math.max(whole.since, branch.since) };
}

/** Returns a branch's state. If the branch has several rows, the row that changed last determines the state. */
function branchAt(histories: readonly RowHistory[], t: number): Branch | undefined {
  const now = histories.flatMap(({ table, isEffect, changes }) => {
    const last = latestAt(changes, t);
    return last && last.state !== null ? [{ table, isEffect, state: last.state, from: last.from }] : [];
  });
  const last = now.toSorted((a, b) => a.from - b.from).at(-1);
  if (!last) return undefined;
  const alike = now.filter(({ state }) => state === last.state);
  const effects = Map.groupBy(
    alike.filter(({ isEffect }) => isEffect),
    ({ table }) => table,
  );
  const times = Math.max(1, ...[...effects.values()].map(({ length }) => length));
  return { state: last.state, since: Math.min(...alike.map(startTime)), times };
}

function modelOf(model: RunModel, meanings: readonly BranchRows[]): RowHistory[] {
  const histories = model.services.flatMap(({ keys }) =>
    keys.flatMap((lane) => meanings.flatMap((meaning) => rowHistory(lane, meaning) ?? [])),
  );
  return histories.sort((a, b) => (a.changes[0]?.from ?? 0) - (b.changes[0]?.from ?? 0));
}

function rowHistory({ service, key, spans }: KeyLane, meaning: BranchRows): RowHistory | undefined {
  if (tableOf(key) !== meaning.table || meaning.services?.includes(service) === false) return undefined;
  const changes: StateChange[] = [];
  let transaction = '';
  for (const span of spans) {
    const row = parseRow(span.value);
    transaction ||= fieldOf(row, meaning.transaction);
    const state = stateIn(row, meaning);
    if (changes.at(-1)?.state !== state) changes.push({ from: span.from, state });
    // An update also ends a span, so clear the state only if the row was deleted.
    if (span.to !== undefined && span.end?.value === null) changes.push({ from: span.to, state: null });
  }
  if (transaction === '') return undefined;
  const isEffect = typeof meaning.state === 'string';
  return { service, table: meaning.table, transaction, whole: meaning.whole === true, isEffect, changes };
}

function stateIn(row: Row | undefined, { state }: BranchRows): TransactionState | null {
  if (!row) return null;
  return typeof state === 'string' ? state : (state.words[fieldOf(row, state.column)] ?? null);
}

function asideAt(model: RunModel, { setAside = [] }: DataAnnotations, t: number): Reservation[] {
  return model.services.flatMap(({ service, keys }) =>
    keys.flatMap(({ key, spans }): Reservation[] => {
      const column = setAside.find(({ table }) => table === tableOf(key))?.column;
      const span = latestAt(spans, t);
      if (column === undefined || !span || (span.to !== undefined && span.to <= t)) return [];
      const amount = fieldOf(parseRow(span.value), column);
      return /[1-9]/.test(amount) ? [{ service, key, amount }] : [];
    }),
  );
}
