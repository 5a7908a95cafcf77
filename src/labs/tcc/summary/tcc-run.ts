/** Reads the account service's requests, and the changes that each one made, from a history. */

import type { HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import { type Text, text } from '../../../common/protocol/text.ts';
import type { Operation } from '../../../common/run-model/operations.ts';
import { succeeded } from '../../../common/run-model/operations.ts';
import { type Change, operationOf, writtenAt } from '../../../common/run-model/row-changes.ts';
import type { CheckedRun } from '../../../course/summarize-run.ts';
import {
  crashDuring,
  disruptionOf,
  type Order,
  type OrderRun,
  pauseDuring,
  readOrderRun,
} from '../../../course/workloads/orders/summary/order-run.ts';
import { rowOf } from '../../../course/workloads/services/table-rows.ts';
import { transactions } from '../checker.ts';
import { branchOf, reservedBy } from '../reservation-checker.ts';

/** A Try, Confirm or Cancel that reached the account service. */
export interface Request extends Operation {
  /** 'Try', 'Confirm' or 'Cancel'. */
  readonly phase: string;
  /** The coordinator's side of the request. */
  readonly call: Operation;
  /** The change that the request made to the reserved amount, if any. */
  readonly effect: ServerState | undefined;
  /** The last change that the request made to the branch's row in `tcc_fence`, if any. */
  readonly record: ServerState | undefined;
}

export interface TccRun extends OrderRun {
  /** The requests and the payment rows, by order ID. */
  readonly requests: ReadonlyMap<string | undefined, readonly Request[]>;
  readonly payments: ReadonlyMap<string | undefined, readonly Change[]>;
}

export const isAccountChange = ({ state }: Change): boolean => state.key.startsWith('account/');

export function readTccRun(checked: CheckedRun): TccRun {
  const run = readOrderRun(checked, transactions);
  const changes = run.changes.filter(({ state }) => state.service === 'accounts');
  const madeBy = Map.groupBy(changes, ({ state }) => operationOf(run.operations, state));
  const requests = [...run.operations.values()].flatMap((operation): Request[] => {
    const { process, service, parent, operation: name } = operation.invoke;
    if (process !== 'account-service' || service !== undefined) return [];
    const made = madeBy.get(operation) ?? [];
    return [
      {
        ...operation,
        phase: name.charAt(0).toUpperCase() + name.slice(1),
        call: run.operations.get(parent ?? -1) ?? operation,
        effect: made.find((change) => isAccountChange(change) && reservedBy(change) !== 0)?.state,
        record: made.findLast(({ state }) => state.key.startsWith('tcc_fence/'))?.state,
      },
    ];
  });
  const payments = Map.groupBy(changes, ({ state }) => rowOf<{ order_id: string }>('payment', state)?.order_id);
  return { ...run, requests: Map.groupBy(requests, branchOf), payments };
}

export function requestsOf({ requests }: TccRun, { id }: Order, phase: string): Request[] {
  return (requests.get(id) ?? []).filter((request) => request.phase === phase);
}

/** Returns the events that show a delayed Try and the Cancel that did not wait for it. */
export function raceEvidence(run: TccRun, attempt: Request, cancel: Request): (HistoryEvent | undefined)[] {
  return [attempt.call.invoke, pauseDuring(run, attempt), attempt.call.completion, cancel.call.invoke];
}

/** Explains why the account service received a request again. */
export function explainRepeat(
  run: TccRun,
  order: Order,
  first: Request,
  second: Request,
): { readonly sentence: Text; readonly evidence: (HistoryEvent | undefined)[] } {
  const [{ id }, { phase }] = [order, first];
  const evidence = [first.call.invoke, first.effect, second.call.invoke];
  const crash = crashDuring(run, order.request);
  if (crash && crash.time > first.call.invoke.time && crash.time < second.call.invoke.time) {
    return {
      sentence: text(
        `The coordinator crashed after sending ${phase} for ${id}, and its recovery sent ${phase} again.`,
        `协调者发出 ${id} 的 ${phase} 后宕机，恢复时又发了一次。`,
      ),
      evidence: [...evidence, crash],
    };
  }
  const isConcurrent = first.effect && writtenAt(first.effect) > second.call.invoke.time;
  if (succeeded(first.call) || first.call === second.call || isConcurrent)
    return { sentence: text(`${phase} for ${id} was delivered again.`, `${id} 的 ${phase} 被重复投递。`), evidence };
  return {
    sentence: text(
      `${phase} for ${id} committed, but the coordinator got no acknowledgment and retried.`,
      `${id} 的 ${phase} 已经提交，但协调者没有收到确认，于是重试。`,
    ),
    evidence: [...evidence, disruptionOf(run, first.call), first.call.completion],
  };
}
