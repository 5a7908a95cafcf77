/** Follows each payment through its notifications to the order and its shipments. */

import type { ServerState } from '../../../common/protocol/history.ts';
import type { RunOperation } from '../../../common/run-model/model-types.ts';
import { type Operation, succeeded } from '../../../common/run-model/operations.ts';
import { changesOf, operationOf } from '../../../common/run-model/row-changes.ts';
import { text } from '../../../common/text/text.ts';
import { type CheckedRun, type Claim, claim } from '../../../course/summarize-run.ts';
import { faultClause, faultOn } from '../../../course/workloads/messaging/summaries/faults.ts';
import { link, notifyCall, receiver, sender } from '../harness.ts';
import type { Payment } from '../naive.ts';
import { attemptsOf } from '../retry-checker.ts';
import { orderIn, paymentIn, type Status } from '../tables.ts';

export interface PaymentTrace {
  readonly id: string;
  readonly customer: string;
  /** The payment's last change, and the state that it set. */
  readonly row: ServerState;
  readonly status: Status;
  /** The changes to the order's row, and its final status. */
  readonly updates: readonly ServerState[];
  readonly recorded: Status;
  readonly shipments: readonly ServerState[];
  /** The changes to the payment's rows in the `notification` table. */
  readonly stored: readonly ServerState[];
  /** All notification calls, and those that carry the payment's final state. */
  readonly calls: readonly RunOperation[];
  readonly attempts: readonly Operation[];
  /** The receiver's queries for the payment's state. */
  readonly queries: readonly Operation[];
  /** The receiver's operation that last changed the order. */
  readonly appliedBy: Operation | undefined;
}

/** Returns the payments in order of their last change, as in the checker. */
export function paymentsOf({ events, model }: CheckedRun): PaymentTrace[] {
  const idIn = (value: unknown): string | undefined => /order-\d+/.exec(JSON.stringify(value ?? ''))?.[0];
  const commands = Map.groupBy(model.commands, ({ args }) => idIn(args));
  const changes = Map.groupBy(changesOf(events), ({ state }) => idIn(state.value));
  const payments = [...changes.values()].flatMap((some) => {
    const rows = (table: string): ServerState[] =>
      some.flatMap(({ state }) => (state.key.startsWith(`${table}/`) ? state : []));
    const row = rows('payment').at(-1);
    const payment = row && paymentIn(row);
    if (!row || !payment) return [];
    const named = (name: string): RunOperation[] => commands.get(payment.id)?.filter((one) => one.name === name) ?? [];
    const [updates, calls] = [rows('orders').filter(({ cause }) => cause !== 'insert'), named(notifyCall)];
    const last = updates.at(-1);
    return {
      ...payment,
      customer: (JSON.parse(String(row.value)) as Payment).customer,
      row,
      updates,
      recorded: (last && orderIn(last)?.status) ?? 'placed',
      shipments: rows('shipment'),
      stored: rows('notification'),
      calls,
      attempts: attemptsOf(calls, payment.id, payment.status),
      queries: named('call payment'),
      appliedBy: last && operationOf(model.operations, last),
    };
  });
  return payments.sort((a, b) => a.row.index - b.row.index);
}

/** Describes why a call was not acknowledged. */
export function failureOf(run: CheckedRun, call: Operation): Claim {
  const { invoke, completion } = call;
  const during = [invoke.time, completion?.time] as const;
  const outgoing = run.model.faults.filter(({ target, kind }) => target === link || kind === 'kill');
  const fault = faultOn(run.model.faults, receiver, ...during) ?? faultOn(outgoing, sender, ...during);
  const handler = run.model.childrenOf(call)[0];
  if (handler && succeeded(handler) && fault?.target === link)
    return claim(
      text(
        `${receiver} processed the notification, but its response was lost.`,
        `${receiver} 处理了通知，响应却丢了。`,
      ),
      fault,
    );
  const result =
    completion?.type === 'fail' ? text('failed', '通知失败了') : text('got no response', '通知没有得到响应');
  // A pause can delay a response, but does not explain an error.
  if (!fault || (completion?.type === 'fail' && ['stop', 'freeze'].includes(fault.fault)))
    return claim(text(`The notification ${result.en}.`, `${result['zh-cn']}。`), fault);
  const clause = faultClause(fault);
  return claim(
    text(`${clause.en}, so the notification ${result.en}.`, `${clause['zh-cn']}，${result['zh-cn']}。`),
    fault,
  );
}
