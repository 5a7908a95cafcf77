/** Reads the load balancer's requests and responses, and the database's charges, from a history. */

import type { HistoryEvent, ServerState, Unrecorded } from '../../common/protocol/history.ts';
import type { Operation, Operations } from '../../common/run-model/operations.ts';
import { changesOf } from '../../common/run-model/row-changes.ts';
import { modelOf } from '../../common/run-model/run-model.ts';
import type { Answer, Payment } from './charge.ts';
import { balancerName } from './instances.ts';

/** A request to the load balancer, with its final response. */
export interface CompletedRequest {
  readonly op: number;
  readonly payment: Payment;
  readonly answer: Answer;
  /** The instance operation that produced the response, or undefined if the load balancer gave up. */
  readonly served: Operation | undefined;
}

export interface Charge {
  readonly id: string;
  readonly order: string;
  readonly amount: number;
  /** The time the row was written, in nanoseconds since the run started. The state event arrives slightly later. */
  readonly made: number;
  readonly state: ServerState;
}

/** Reads a charge from a state event for the `charge` table. */
export function chargeIn(event: Unrecorded): Omit<Charge, 'made' | 'state'> | undefined {
  if (event.type !== 'state' || !event.key.startsWith('charge/') || event.value === null) return undefined;
  const { id, order_id: order, amount } = JSON.parse(event.value) as { id: number; order_id: string; amount: number };
  return { id: String(id), order, amount };
}

/** Returns an account row's balance or a charge row's amount, in cents. */
export function moneyIn(state: ServerState): number | undefined {
  if (state.key.startsWith('account/') && state.value !== null) return JSON.parse(state.value).balance;
  return chargeIn(state)?.amount;
}

/** Returns all charges in commit order. */
export function chargesOf(events: readonly HistoryEvent[]): Charge[] {
  return changesOf(events).flatMap(({ state, before }) => {
    const charge = before === null ? chargeIn(state) : undefined;
    return charge ? [{ ...charge, made: state.since ?? state.time, state }] : [];
  });
}

/** Returns all requests that the load balancer responded to, in arrival order. */
export function completedRequests(operations: Operations): CompletedRequest[] {
  const model = modelOf(operations);
  return model.requests.flatMap(({ op, process, outcome, args, reply }) => {
    if (process !== balancerName || outcome !== 'ok') return [];
    const [served] = model.childrenOf(model.childrenOf(op).at(-1));
    return [{ op, payment: args as Payment, answer: reply as Answer, served }];
  });
}

/** Returns the ID of the charge that a response reports. */
export function chargeIdOf({ status, body }: Answer): string | undefined {
  const { charge } = (body ?? {}) as { readonly charge?: unknown };
  return status === 201 ? String(charge) : undefined;
}

/** Formats a response briefly, for example '409: A request … is in progress'. */
export function describeResponse({ status, body }: Answer): string {
  const { error } = (body ?? {}) as { readonly error?: unknown };
  return error === undefined ? String(status) : `${status}: ${String(error).replace(/\.$/, '')}`;
}
