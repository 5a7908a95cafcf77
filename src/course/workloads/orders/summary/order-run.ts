/** The orders of a bookshop lab, and the faults that affected them. */

import type { Fault } from '../../../../common/protocol/history.ts';
import { endOf, type Operation, succeeded } from '../../../../common/run-model/operations.ts';
import { crashDuring } from '../../../../common/run-model/run-queries.ts';
import { lastIndex, startTime } from '../../../../common/run-model/sorted-lists.ts';
import { formatMoney } from '../../../../common/text/money.ts';
import {
  type TransactionOutcome,
  type Transactions,
  transactionOutcomes,
} from '../../../../engine/checkers/transactions/atomicity.ts';
import type { CheckedRun } from '../../../summarize-run.ts';
import { customerName } from '../../summaries/customer-orders.ts';
import type { ShopOrder } from '../order-inputs.ts';

export interface Order extends ShopOrder, TransactionOutcome {
  /** The last request that placed the order. */
  readonly request: Operation;
  /** The customer's display name. */
  readonly buyer: string;
  /** The formatted amount. */
  readonly price: string;
  /** The final `status` column, or undefined if the order has no row. */
  readonly status: string | undefined;
  /** The faults that killed and paused the coordinator during the request. */
  readonly crash: Fault | undefined;
  readonly pause: Fault | undefined;
}

export type OrderRun<O extends Order = Order> = CheckedRun & { readonly orders: readonly O[] };

export function ordersOf(run: CheckedRun, transactions: Transactions): Order[] {
  return transactionOutcomes(run.events, transactions).flatMap((outcome) => {
    const request = outcome.asked.at(-1);
    if (!request) return [];
    const input = request.invoke.value as ShopOrder;
    const [buyer, price] = [customerName(input.customer), formatMoney(input.amount)];
    const [crash, pause] = [crashDuring(run.model, request), pauseDuring(run, request)];
    const { status } = JSON.parse(run.model.statesOf(`orders/${input.id}`).at(-1)?.value ?? '{}');
    return { ...input, ...outcome, request, buyer, price, status, crash, pause };
  });
}

/** Returns a numeric column of a row in JSON form, or 0 if there is no such row. */
export function numberIn(row: string | null | undefined, column: string): number {
  return Number(JSON.parse(row ?? '{}')[column] ?? 0);
}

/** Returns whether the order took effect in the orders database, in which case the customer owes its amount. */
export const isPlaced = ({ done }: Order): boolean => done.includes('orders');
export const isPaid = ({ done }: Order): boolean => done.includes('accounts');

/** Returns the faults that began while an operation was running. */
export function faultsDuring({ model }: CheckedRun, operation: Operation): Fault[] {
  const begunBy = (time: number): number => lastIndex(model.faults, time, startTime) + 1;
  return model.faults.slice(begunBy(operation.invoke.time - 1), begunBy(endOf(operation))).map(({ begin }) => begin);
}

/** Returns the last fault that paused a process during an operation. */
export function pauseDuring(run: CheckedRun, operation: Operation): Fault | undefined {
  const { op, process } = operation.invoke;
  return faultsDuring(run, operation).findLast(
    ({ fault, target, at }) => at?.parent === op || (fault === 'freeze' && target === process),
  );
}

/** Returns the last fault that disrupted the called service, or one of its links, during a call. */
export function disruptionOf(run: CheckedRun, call: Operation): Fault | undefined {
  const faults = faultsDuring(run, call).filter(({ target }) => target.split('>').includes(call.invoke.service ?? ''));
  return faults.find(({ fault }) => fault === 'kill') ?? faults.at(-1);
}

/** Returns the first recovery that started after `time` and completed. */
export function recoveryAfter({ model }: CheckedRun, time: number): Operation | undefined {
  return model.named('recover').find((recovery) => recovery.invoke.time > time && succeeded(recovery));
}
