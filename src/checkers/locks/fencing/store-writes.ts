/**
 * What a store took, in its own order, each write with the turn at the lock in whose name it was made.
 *
 * The right order is the lock's: what was written in an earlier turn must not reach the store after what was written in a
 * later one. It is the order that fencing tokens keep; see Martin Kleppmann, "How to do distributed locking",
 * https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
 */

import type { Completion, HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { indexByTime } from '../../core/interval-index.ts';
import { type Operation, operationsNamed, operationsOf } from '../../core/operations.ts';
import type { Turn } from './lock-turns.ts';

/** What a lock protects: one row of a store that tells of each change by itself, in the order in which it took them. */
export interface Store {
  /** The row's key on the history: 'orders/order-42'. */
  readonly row: string;
  /** What a row says. Each value that a scene has written is written once, so a value names its write. */
  read(row: string): { readonly value: string; readonly fence: bigint | undefined };
}

/** One change of the row. */
export interface AcceptedWrite {
  readonly state: ServerState;
  /** The write that it came from. */
  readonly write: Operation;
  /** undefined: no server gave its process a turn before. */
  readonly turn: Turn | undefined;
  /** What is in the row beside the value, where there is something. */
  readonly fence: bigint | undefined;
}

/** A write that came after one which was made in a later turn. */
export interface StaleWrite {
  /** The latest that the store had taken by then. */
  readonly newer: AcceptedWrite;
  readonly late: AcceptedWrite;
}

/** A write that a client was asked for, and whether the store took it. */
export interface RequestedWrite {
  readonly write: Operation;
  readonly turn: Turn | undefined;
  readonly taken: boolean;
}

/** All changes of the row by writes that were asked for; a look is none, and neither is a row whose value stays. */
export function acceptedWrites(
  events: readonly HistoryEvent[],
  key: string,
  store: Store,
  turns: readonly Turn[],
): readonly AcceptedWrite[] {
  const writes = new Map(
    operationsNamed(operationsOf(events), 'write', key).map((write) => [String(write.invoke.value), write]),
  );
  const turnOf = turnFinder(events, key, turns);
  const taken: AcceptedWrite[] = [];
  let before: string | undefined;
  for (const state of events) {
    if (state.type !== 'state' || state.key !== store.row || state.value === null || state.cause === 'seen') continue;
    const { value, fence } = store.read(state.value);
    const write = writes.get(value);
    if (write && value !== before) taken.push({ state, write, fence, turn: turnOf(write) });
    before = value;
  }
  return taken;
}

/** The first write that the store took after one of a later turn. */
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

/** Every write under `key` that a client was asked for, in the order of asking. */
export function requestedWrites(
  events: readonly HistoryEvent[],
  key: string,
  turns: readonly Turn[],
  taken: readonly AcceptedWrite[],
): RequestedWrite[] {
  const turnOf = turnFinder(events, key, turns);
  const ops = new Set(taken.map(({ write }) => write.invoke.op));
  return operationsNamed(operationsOf(events), 'write', key).map((write) => ({
    write,
    turn: turnOf(write),
    taken: ops.has(write.invoke.op),
  }));
}

/** The turn in whose name a process writes: that of the acquire which it was told last that it had won. */
function turnFinder(
  events: readonly HistoryEvent[],
  key: string,
  turns: readonly Turn[],
): (write: Operation) => Turn | undefined {
  const acquired = events.filter(
    (event): event is Completion => event.type === 'ok' && event.operation === 'acquire' && event.key === key,
  );
  const wonBy = indexByTime(acquired, ({ process }) => process);
  const turnsByAcquire = Map.groupBy(turns, ({ op }) => op);
  return ({ invoke }) => {
    const won = wonBy(invoke.process).findLast({ to: invoke.time });
    return won && turnsByAcquire.get(won.op)?.[0];
  };
}
