/** Reads the account service's requests, and the changes that each one made, from a history. */

import type { ServerState } from '../../../common/protocol/history.ts';
import { type Operation, succeeded } from '../../../common/run-model/operations.ts';
import { type Change, changesOf, operationOf, writtenAt } from '../../../common/run-model/row-changes.ts';
import { text } from '../../../common/text/text.ts';
import { type CheckedRun, type Claim, claim, type Evidence, type Rule } from '../../../course/summarize-run.ts';
import {
  disruptionOf,
  type Order,
  type OrderRun,
  ordersOf,
  pauseDuring,
} from '../../../course/workloads/orders/summary/order-run.ts';
import { rowOf } from '../../../course/workloads/services/table-rows.ts';
import { firstWriteTo } from '../../../course/workloads/summaries/guarding-writes.ts';
import { transactions } from '../checker.ts';
import { branchOf, reservedBy } from '../reservation-checker.ts';

/** A Try, Confirm or Cancel that reached the account service. */
export interface Request extends Operation {
  /** 'Try', 'Confirm' or 'Cancel'. */
  readonly phase: string;
  /** The coordinator's side of the request. */
  readonly call: Operation;
  /** The change that the request made to the reserved amount or, failing that, its payment row. */
  readonly effect: ServerState | undefined;
  /** The last change that the request made to the branch's row in `tcc_fence`, if any. */
  readonly record: ServerState | undefined;
  /** The request's first attempt to write to `tcc_fence`, if any. */
  readonly guard: Operation | undefined;
}

export interface TccOrder extends Order {
  readonly requests: readonly Request[];
  /** The number of payment rows. */
  readonly payments: number;
}

export type TccRun = OrderRun<TccOrder>;
export type TccRule = Rule<TccRun, TccOrder>;

const isAccountChange = ({ state }: Change): boolean => state.key.startsWith('account/');

export function tccOrders(run: CheckedRun): TccOrder[] {
  const { events, model } = run;
  const changes = changesOf(events).filter(({ state }) => state.service === 'accounts');
  const madeBy = Map.groupBy(changes, ({ state }) => operationOf(model.operations, state));
  const payments = Map.groupBy(changes, ({ state }) => rowOf<{ order_id: string }>('payment', state)?.order_id);
  const handlers = [...model.operations.values()].filter(
    ({ process, service }) => process === 'account-service' && !service,
  );
  const byOrder = Map.groupBy(handlers, branchOf);
  return ordersOf(run, transactions).map((order) => ({
    ...order,
    payments: payments.get(order.id)?.length ?? 0,
    requests: (byOrder.get(order.id) ?? []).map((handler) => ({
      ...handler,
      phase: handler.name.charAt(0).toUpperCase() + handler.name.slice(1),
      call: model.parentOf(handler) ?? handler,
      effect:
        madeBy.get(handler)?.find((change) => isAccountChange(change) && reservedBy(change) !== 0)?.state ??
        madeBy.get(handler)?.find(({ state }) => state.key.startsWith('payment/'))?.state,
      record: madeBy.get(handler)?.findLast(({ state }) => state.key.startsWith('tcc_fence/'))?.state,
      guard: firstWriteTo('tcc_fence', model.childrenOf(handler)),
    })),
  }));
}

export const requestsOf = ({ requests }: TccOrder, phase: string): Request[] =>
  requests.filter((one) => one.phase === phase);

/** Returns the events that show a delayed Try and the Cancel that did not wait for it. */
export function raceEvidence(run: TccRun, attempt: Request, cancel: Request): Evidence[] {
  return [attempt.call, pauseDuring(run, attempt), attempt.call.completion, cancel.call];
}

/** Explains why the account service received a request again. */
export function explainRepeat(run: TccRun, { id, crash }: Order, first: Request, second: Request): Claim {
  const { phase } = first;
  const evidence = [first.call, first.effect, second.call];
  if (crash && crash.time > first.call.invoke.time && crash.time < second.call.invoke.time) {
    const sentence = text(
      `The coordinator crashed after sending ${phase} for ${id}, and its recovery sent ${phase} again.`,
      `协调者发出 ${id} 的 ${phase} 后宕机，恢复时又发了一次。`,
    );
    return claim(sentence, ...evidence, crash);
  }
  const isConcurrent = first.effect && writtenAt(first.effect) > second.call.invoke.time;
  if (succeeded(first.call) || first.call === second.call || isConcurrent)
    return claim(text(`${phase} for ${id} was delivered again.`, `${id} 的 ${phase} 被重复投递。`), ...evidence);
  const sentence = text(
    `${phase} for ${id} committed, but the coordinator got no acknowledgment and retried.`,
    `${id} 的 ${phase} 已经提交，但协调者没有收到确认，于是重试。`,
  );
  return claim(sentence, ...evidence, disruptionOf(run, first.call), first.call.completion);
}
