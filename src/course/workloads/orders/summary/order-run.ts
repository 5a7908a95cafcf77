/** Reads a run's orders, rows and faults for the summaries of the bookshop labs. */

import type { Fault, ServerState } from '../../../../common/protocol/history.ts';
import { formatMoney } from '../../../../common/protocol/money.ts';
import {
  childrenOf,
  type Operation,
  type Operations,
  operationsOf,
  succeeded,
} from '../../../../common/run-model/operations.ts';
import { type Change, changesOf } from '../../../../common/run-model/row-changes.ts';
import {
  type TransactionOutcome,
  type Transactions,
  transactionOutcomes,
} from '../../../../engine/checkers/transactions/atomicity.ts';
import type { CheckedRun } from '../../../summarize-run.ts';
import { customerName } from '../../summaries/customer-orders.ts';
import { injectedFaults } from '../../summaries/history-queries.ts';
import type { ShopOrder } from '../order-inputs.ts';

export interface Order extends ShopOrder, TransactionOutcome {
  /** The last request that placed the order. */
  readonly request: Operation;
  /** The customer's display name. */
  readonly buyer: string;
  /** The formatted amount. */
  readonly price: string;
}

export interface OrderRun extends CheckedRun {
  readonly operations: Operations;
  readonly orders: readonly Order[];
  readonly changes: readonly Change[];
  /** The reported states of each row, by key. */
  readonly states: ReadonlyMap<string, readonly ServerState[]>;
  /** The `begin` event of each fault. */
  readonly faults: readonly Fault[];
  readonly recoveries: readonly Operation[];
}

export function readOrderRun({ events, verdict }: CheckedRun, transactions: Transactions): OrderRun {
  const operations = operationsOf(events);
  const orders = transactionOutcomes(events, transactions).flatMap((outcome): Order[] => {
    const request = outcome.asked.at(-1);
    if (!request) return [];
    const input = request.invoke.value as ShopOrder;
    const buyer = customerName(input.customer);
    return [{ ...input, ...outcome, request, buyer, price: formatMoney(input.amount) }];
  });
  return {
    events,
    verdict,
    operations,
    orders,
    changes: changesOf(events),
    states: Map.groupBy(
      events.filter((event) => event.type === 'state'),
      ({ key }) => key,
    ),
    faults: injectedFaults(events),
    recoveries: childrenOf(operations, undefined).filter(({ invoke }) => invoke.operation === 'recover'),
  };
}

/** Returns a numeric column of a row in JSON form, or 0 if there is no such row. */
export function numberIn(row: string | null | undefined, column: string): number {
  return Number(JSON.parse(row ?? '{}')[column] ?? 0);
}

/** Returns the order's final `status` column, or undefined if the order has no row. */
export function statusOf({ states }: OrderRun, { id }: Order): string | undefined {
  return JSON.parse(states.get(`orders/${id}`)?.at(-1)?.value ?? '{}').status;
}

/** Returns whether the order took effect in the orders database, in which case the customer owes its amount. */
export const isPlaced = ({ done }: Order): boolean => done.includes('orders');
export const isPaid = ({ done }: Order): boolean => done.includes('accounts');
export const endOf = ({ completion }: Operation): number => completion?.time ?? Number.POSITIVE_INFINITY;

/** Returns the faults that began while an operation was running. */
export function faultsDuring({ faults }: OrderRun, operation: Operation): Fault[] {
  return faults.filter(({ time }) => time >= operation.invoke.time && time <= endOf(operation));
}

/** Returns the fault that killed a process before it could finish an operation. */
export function crashDuring(run: OrderRun, operation: Operation): Fault | undefined {
  if (succeeded(operation)) return undefined;
  return faultsDuring(run, operation).find(
    ({ fault, target }) => fault === 'kill' && target === operation.invoke.process,
  );
}

/** Returns the last fault that paused a process during an operation. */
export function pauseDuring(run: OrderRun, operation: Operation): Fault | undefined {
  const { op, process } = operation.invoke;
  return faultsDuring(run, operation).findLast(
    ({ fault, target, at }) => at?.parent === op || (fault === 'freeze' && target === process),
  );
}

/** Returns the last fault that disrupted the called service, or one of its links, during a call. */
export function disruptionOf(run: OrderRun, call: Operation): Fault | undefined {
  const faults = faultsDuring(run, call).filter(({ target }) => target.split('>').includes(call.invoke.service ?? ''));
  return faults.find(({ fault }) => fault === 'kill') ?? faults.at(-1);
}

/** Returns the first recovery that started after `time` and completed. */
export function recoveryAfter({ recoveries }: OrderRun, time: number): Operation | undefined {
  return recoveries.find((recovery) => recovery.invoke.time > time && succeeded(recovery));
}
