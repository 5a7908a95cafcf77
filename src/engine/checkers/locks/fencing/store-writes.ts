/**
 * Lists a store's accepted writes in order, and matches each write to the period when its writer held the lock.
 *
 * Writes must follow the lock acquisition order. An earlier holder's write must not be stored after a later holder's
 * write. Fencing tokens enforce this order. See Martin Kleppmann, "How to do distributed locking",
 * https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
 */

import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { indexByGroup } from '../../../../common/run-model/interval-index.ts';
import { endOf, type Operation, successfulAcquires } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { sqlOf } from '../../../../common/run-model/sql-commands.ts';
import type { Turn } from './lock-turns.ts';

/** The resource that a lock protects: one row in a store that reports every change in the order it was applied. */
export interface Store {
  /** The row's key in the history, such as 'orders/order-42'. */
  readonly row: string;
  /** Parses the row. A scene writes each value only once, so the value identifies the write. */
  read(row: string): { readonly value: string; readonly fence: bigint | undefined };
}

/** One change to the row. */
export interface AcceptedWrite {
  readonly state: ServerState;
  /** The write that caused the change. */
  readonly write: Operation;
  /** The writer's ownership period, or undefined if no server had granted the lock to the writer. */
  readonly turn: Turn | undefined;
  /** The fencing token stored with the value, if any. */
  readonly fence: bigint | undefined;
}

/** A write from an earlier lock holder that the store accepted after a later holder's write. */
export interface StaleWrite {
  /** The last write that the store accepted before the stale write. */
  readonly newer: AcceptedWrite;
  readonly late: AcceptedWrite;
}

/** A write that the workload requested, and whether the store accepted it. */
export interface RequestedWrite {
  readonly write: Operation;
  readonly turn: Turn | undefined;
  readonly taken: boolean;
}

/** Returns the row changes caused by requested writes, ignoring polled samples and updates that keep the same value. */
export function acceptedWrites(
  events: readonly HistoryEvent[],
  key: string,
  store: Store,
  turns: readonly Turn[],
): readonly AcceptedWrite[] {
  const run = runModelOf(events);
  const writes = new Map(run.named('write', key).map((write) => [String(write.args), write]));
  const turnOf = turnFinder(run, key, turns);
  const taken: AcceptedWrite[] = [];
  let before: string | undefined;
  for (const state of run.statesOf(store.row)) {
    if (state.value === null || state.cause === 'seen') continue;
    const { value, fence } = store.read(state.value);
    const write = writes.get(value);
    if (write && value !== before) taken.push({ state, write, fence, turn: turnOf(write) });
    before = value;
  }
  return taken;
}

/**
 * Returns the first stale write. A write is stale if the store has already accepted a write from a later lock holder.
 */
export function findStale(taken: readonly AcceptedWrite[], turns: readonly Turn[]): StaleWrite | undefined {
  const ranks = new Map(turns.map((turn, rank) => [turn, rank]));
  let newest = -1;
  let newer: AcceptedWrite | undefined;
  for (const late of taken) {
    const rank = late.turn ? (ranks.get(late.turn) ?? -1) : -1;
    if (rank === -1) continue;
    if (newer && rank < newest) return { newer, late };
    newest = rank;
    newer = late;
  }
  return undefined;
}

/** Returns every write that the workload requested for `key`, in order of invocation. */
export function requestedWrites(
  events: readonly HistoryEvent[],
  key: string,
  turns: readonly Turn[],
  taken: readonly AcceptedWrite[],
): RequestedWrite[] {
  const run = runModelOf(events);
  const turnOf = turnFinder(run, key, turns);
  const ops = new Set(taken.map(({ write }) => write.invoke.op));
  return run.named('write', key).map((write) => ({
    write,
    turn: turnOf(write),
    taken: ops.has(write.op),
  }));
}

/**
 * Returns a function that finds the ownership period for a write, based on the writer's most recent successful acquire.
 */
function turnFinder(run: RunModel, key: string, turns: readonly Turn[]): (write: Operation) => Turn | undefined {
  const acquired = successfulAcquires(run.operations, key);
  const wonBy = indexByGroup(acquired, ({ process }) => process, endOf);
  const turnsByAcquire = Map.groupBy(turns, ({ op }) => op);
  return ({ invoke }) => {
    const won = wonBy(invoke.process).findLast({ to: invoke.time });
    return won && turnsByAcquire.get(won.op)?.[0];
  };
}

/** Returns whether a `write` call tried to change the protected store, as opposed to only reading it. */
export function sentWrite(run: RunModel, write: Operation): boolean {
  return run.childrenOf(write).some((one) => sqlOf(one)?.writes.length);
}
