/** Money is neither made nor lost: the sum over all rows that hold some, after each transaction of each server. */
import type { HistoryEvent, ServerState } from '../protocol/history.ts';
import type { Change } from './changes.ts';
import { changesOf, idOf } from './changes.ts';

/** How a lab's money is read. */
export interface Money {
  /** What a row holds, in cents, a whole number; what is reserved or on its way belongs to it. undefined: no money. */
  held(state: ServerState): number | undefined;
  /**
   * The total is right after each transaction of a server, too. Absent: at the end only, since between services money is
   * on its way.
   */
  readonly throughout?: boolean;
}

/** The changes that one transaction of a server made. */
export interface Point {
  readonly changes: readonly Change[];
  /** Cents after it. */
  readonly total: number;
}

export interface Conservation {
  /** Cents when nobody had been asked for anything; undefined: no row holds money. */
  readonly start: number | undefined;
  readonly points: readonly Point[];
  /**
   * Where it went wrong, if it did: where, after the total was right for the last time, it was first what it is at the end.
   * What was on its way before and has arrived since is not it. Where it has to be right throughout: the first point at
   * which it is not.
   */
  readonly wrong: Point | undefined;
}

export function checkConservation(events: readonly HistoryEvent[], money: Money): Conservation {
  const held = new Map<string, number>();
  const first = events.findIndex(({ type }) => type === 'invoke');
  for (const state of first === -1 ? events : events.slice(0, first)) {
    if (state.type === 'state') hold(held, state, money);
  }
  const known = held.size > 0;
  const start = sum(held);
  const points: Point[] = [];
  let balance = start;
  for (const changes of byTransaction(changesOf(events))) {
    for (const { state } of changes) balance += hold(held, state, money);
    points.push({ changes, total: balance });
  }
  const firstWrong = points.findIndex(({ total }) => total !== start);
  const lastRight = points.findLastIndex(({ total }) => total === start);
  const wrong = money.throughout
    ? points[firstWrong]
    : points.slice(lastRight + 1).find(({ total }) => total === points.at(-1)?.total);
  return { start: known || held.size > 0 ? start : undefined, points, wrong };
}

/** Records what a row holds, and returns the change in the total. */
function hold(held: Map<string, number>, state: ServerState, money: Money): number {
  const cents = state.value === null ? 0 : money.held(state);
  const before = held.get(idOf(state));
  if (cents === undefined || (state.value === null && before === undefined)) return 0;
  held.set(idOf(state), cents);
  return cents - (before ?? 0);
}

function sum(held: ReadonlyMap<string, number>): number {
  return [...held.values()].reduce((total, cents) => total + cents, 0);
}

/** Changes of one transaction are told together. */
function byTransaction(changes: readonly Change[]): Change[][] {
  const groups: Change[][] = [];
  for (const change of changes) {
    const { service, transaction } = change.state;
    const last = groups.at(-1)?.[0]?.state;
    if (transaction !== undefined && last?.service === service && last.transaction === transaction)
      groups.at(-1)?.push(change);
    else groups.push([change]);
  }
  return groups;
}
