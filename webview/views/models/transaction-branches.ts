/** How each transaction of a run stands at each service, by the rows that the servers tell of and what the lab says they mean. */

import type { BranchRows, DataAnnotations, TransactionState } from '../../../src/protocol/lab-data-annotations.ts';
import { isDatabase } from '../../../src/protocol/server-kinds.ts';
import { fieldOf, parseRow, type Row, tableOf } from '../../model/json-rows.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { KeyLane } from '../../model/run-types.ts';
import { latestAt, startTime } from '../../model/sorted-lists.ts';

export interface Branch {
  readonly state: TransactionState;
  /** Since when it stands so, ns. */
  readonly since: number;
  /** How often, by the rows that say so by being there. */
  readonly times: number;
}

export interface Transaction {
  readonly name: string;
  /** By the word of whoever coordinates it. */
  readonly whole: Branch | undefined;
  /** By service. */
  readonly branches: ReadonlyMap<string, Branch>;
}

export interface Reservation {
  readonly service: string;
  readonly key: string;
  readonly amount: string;
}

export interface BranchesState {
  /** Those that have a database. */
  readonly services: readonly string[];
  /** Whether a coordinator keeps a log of them. */
  readonly hasWhole: boolean;
  /** In the order in which they were first heard of. */
  readonly transactions: readonly Transaction[];
  /** What is set aside for some transaction. */
  readonly aside: readonly Reservation[];
}

/** The states of a transaction that is on its way. */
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

/** What a row has said of a transaction, from a moment on. */
interface Said {
  readonly from: number;
  /** null: the row has gone, or says nothing. */
  readonly state: TransactionState | null;
}

interface Told {
  readonly service: string;
  readonly table: string;
  readonly transaction: string;
  readonly whole: boolean;
  /** It says so by being there. */
  readonly isEffect: boolean;
  readonly said: readonly Said[];
}

const cacheOf = memoizeByRun(() => new Map<DataAnnotations, readonly Told[]>());

/** The transactions at `t`, ns; undefined: none was heard of in the run, and nothing was set aside. */
export function branchesAt(
  model: RunModel,
  meanings: DataAnnotations | undefined,
  t: number,
): BranchesState | undefined {
  if (!model.header.parts || !meanings) return undefined;
  const cache = cacheOf(model);
  const told = cache.get(meanings) ?? modelOf(model, meanings.branches ?? []);
  cache.set(meanings, told);
  const aside = asideAt(model, meanings, t);
  if (told.length === 0 && aside.length === 0) return undefined;
  const named = Map.groupBy(
    told.filter(({ said }) => (said[0]?.from ?? t) <= t),
    ({ transaction }) => transaction,
  );
  return {
    // A service that has no row of a transaction yet has a column nevertheless: that it has none is what matters.
    services: model.services.filter(({ kind }) => isDatabase(kind)).map(({ service }) => service),
    hasWhole: told.some(({ whole }) => whole),
    transactions: [...named].map(([name, rows]) => transactionAt(name, rows, t)),
    aside,
  };
}

function transactionAt(name: string, told: readonly Told[], t: number): Transaction {
  const whole = branchAt(
    told.filter((one) => one.whole),
    t,
  );
  const own = Map.groupBy(
    told.filter((one) => !one.whole),
    ({ service }) => service,
  );
  const branches = new Map<string, Branch>();
  for (const [service, rows] of own) {
    const branch = branchAt(rows, t);
    if (branch) branches.set(service, whole ? asPartOf(whole, branch) : branch);
  }
  return { name, whole, branches };
}

/** What is done in a transaction that turns back is to be undone. */
function asPartOf(whole: Branch, branch: Branch): Branch {
  if (whole.state !== 'compensating' || branch.state !== 'done') return branch;
  return { ...branch, state: 'compensating', since: Math.max(whole.since, branch.since) };
}

/** How it stands by the row that has changed last. */
function branchAt(told: readonly Told[], t: number): Branch | undefined {
  const now = told.flatMap(({ table, isEffect, said }) => {
    const last = latestAt(said, t);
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

function modelOf(model: RunModel, meanings: readonly BranchRows[]): Told[] {
  const told = model.services.flatMap(({ keys }) =>
    keys.flatMap((lane) => meanings.flatMap((meaning) => rowTold(lane, meaning) ?? [])),
  );
  return told.sort((a, b) => (a.said[0]?.from ?? 0) - (b.said[0]?.from ?? 0));
}

function rowTold({ service, key, spans }: KeyLane, meaning: BranchRows): Told | undefined {
  if (tableOf(key) !== meaning.table || meaning.services?.includes(service) === false) return undefined;
  const said: Said[] = [];
  let transaction = '';
  for (const span of spans) {
    const row = parseRow(span.value);
    transaction ||= fieldOf(row, meaning.transaction);
    const state = stateIn(row, meaning);
    if (said.at(-1)?.state !== state) said.push({ from: span.from, state });
    // Between two spans without a gap the row was changed, and did not go.
    if (span.to !== undefined && span.end?.value === null) said.push({ from: span.to, state: null });
  }
  if (transaction === '') return undefined;
  const isEffect = typeof meaning.state === 'string';
  return { service, table: meaning.table, transaction, whole: meaning.whole === true, isEffect, said };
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
