/** How the history of this lab is read: what the balancer was asked for, what it was told, and what the database has of it. */

import type { Operation, Operations } from '../../checkers/core/operations.ts';
import { childrenOf } from '../../checkers/core/operations.ts';
import { changesOf } from '../../checkers/core/row-changes.ts';
import type { HistoryEvent, ServerState, Unrecorded } from '../../protocol/history.ts';
import type { Answer, Payment } from './charge.ts';
import { balancerName } from './instances.ts';

/** A request at the balancer, in the end. */
export interface CompletedRequest {
  readonly op: number;
  readonly payment: Payment;
  readonly answer: Answer;
  /** What the instance did that gave the answer; undefined: the balancer gave up. */
  readonly served: Operation | undefined;
}

export interface Charge {
  readonly id: string;
  readonly order: string;
  readonly amount: number;
  /** When the row was written, ns of the run: it is told a moment later. */
  readonly made: number;
  readonly state: ServerState;
}

/** A row of charges, as the server tells of it. */
export function chargeIn(event: Unrecorded): Omit<Charge, 'made' | 'state'> | undefined {
  if (event.type !== 'state' || !event.key.startsWith('charge/') || event.value === null) return undefined;
  const { id, order_id: order, amount } = JSON.parse(event.value) as { id: number; order_id: string; amount: number };
  return { id: String(id), order, amount };
}

/** Money in cents: what is on an account, and what was charged. */
export function moneyIn(state: ServerState): number | undefined {
  if (state.key.startsWith('account/') && state.value !== null) return JSON.parse(state.value).balance;
  return chargeIn(state)?.amount;
}

/** All charges, in the order in which they were committed. */
export function chargesOf(events: readonly HistoryEvent[]): Charge[] {
  return changesOf(events).flatMap(({ state, before }) => {
    const charge = before === null ? chargeIn(state) : undefined;
    return charge ? [{ ...charge, made: state.since ?? state.time, state }] : [];
  });
}

/** All requests that the balancer has answered, in the order in which they came. */
export function completedRequests(operations: Operations): CompletedRequest[] {
  return [...operations.values()].flatMap(({ invoke, completion }) => {
    if (invoke.process !== balancerName || invoke.parent !== undefined || completion?.type !== 'ok') return [];
    const { op, value } = invoke;
    const call = childrenOf(operations, op).at(-1);
    const [served] = childrenOf(operations, call?.invoke.op);
    return [{ op, payment: value as Payment, answer: completion.value as Answer, served }];
  });
}

/** What an answer says is charged: the id of the row. */
export function chargeIdOf({ status, body }: Answer): string | undefined {
  const { charge } = (body ?? {}) as { readonly charge?: unknown };
  return status === 201 ? String(charge) : undefined;
}

/** An answer in a few words: '409: A request … is in progress.' */
export function describeResponse({ status, body }: Answer): string {
  const { error } = (body ?? {}) as { readonly error?: unknown };
  return error === undefined ? String(status) : `${status}: ${String(error).replace(/\.$/, '')}`;
}
