/** Reads the steps and compensations of each saga from a history. */

import type { Completion, ServerState } from '../../../common/protocol/history.ts';
import { fieldOf } from '../../../common/run-model/json-rows.ts';
import { isCall, type Operation } from '../../../common/run-model/operations.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { type CheckedRun, type Claim, claim, type Rule } from '../../../course/summarize-run.ts';
import { type Order, type OrderRun, ordersOf } from '../../../course/workloads/orders/summary/order-run.ts';
import { resultField } from '../../../engine/checkers/core/contract.ts';
import { transactions } from '../checker.ts';

export interface SagaStep {
  readonly name: string;
  readonly database: string;
  /** The calls that block the step if it has not run yet. The first one also undoes a completed step. */
  readonly compensations: readonly [string, ...string[]];
  /** Returns the key of the row that the step changes. */
  row(order: Order): string;
}

export const charge: SagaStep = {
  name: 'charge',
  database: 'accounts',
  compensations: ['refund', 'prevent'],
  row: ({ customer }) => `account/${customer}`,
};
export const reserve: SagaStep = {
  name: 'reserve',
  database: 'inventory',
  compensations: ['unreserve'],
  row: ({ item }) => `stock/${item}`,
};
export const open: SagaStep = {
  name: 'open',
  database: 'orders',
  compensations: ['reject'],
  row: ({ id }) => `orders/${id}`,
};
export const steps: readonly SagaStep[] = [charge, reserve, open];

export interface SagaOrder extends Order {
  /** The calls to the services. */
  readonly calls: readonly Operation[];
  /** The step that a service refused, described in a sentence. */
  readonly refusal: (Claim & { readonly response: Completion }) | undefined;
}

export type SagaRun = OrderRun<SagaOrder>;
export type SagaRule = Rule<SagaRun, SagaOrder>;

export function sagaOrders(run: CheckedRun): SagaOrder[] {
  const byOrder = Map.groupBy(run.model.commands.filter(isCall), ({ args }) => fieldOf(args, 'id'));
  return ordersOf(run, transactions).map((order) => {
    const calls = byOrder.get(order.id) ?? [];
    return { ...order, calls, refusal: refusalOf(order, calls) };
  });
}

export const nameOf = ({ invoke }: Operation): string => invoke.operation.replace('call ', '');

/** Returns an order's calls that have one of the given names. */
export function callsOf({ calls }: SagaOrder, ...names: readonly string[]): Operation[] {
  return calls.filter((call) => names.includes(nameOf(call)));
}

type StepState = 'done' | 'compensated';

/** Returns the record that a service wrote when a step reached `state`. */
export function recordOf(run: SagaRun, order: Order, step: SagaStep, state: StepState): ServerState | undefined {
  return run.model
    .statesOf(`saga_step/${order.id},0`)
    .find(({ service, value }) => service === step.database && JSON.parse(value ?? '{}').state === state);
}

/** Returns the row change that a step or its compensation committed. */
export function effectOf(run: SagaRun, order: Order, step: SagaStep, state: StepState): ServerState | undefined {
  const id = recordOf(run, order, step, state)?.transaction;
  return run.model.statesOf(step.row(order)).find(({ transaction }) => id !== undefined && transaction === id);
}

function refusalOf(order: Order, calls: readonly Operation[]): SagaOrder['refusal'] {
  const call = calls.find(
    (one) => [charge.name, reserve.name].includes(nameOf(one)) && resultField(one, 'state') === 'refused',
  );
  if (!call?.completion) return undefined;
  const name = nameOf(call);
  const reason = name === charge.name ? text('insufficient funds', '余额不足') : text('sold out', '库存不足');
  const sentence = text(
    `The \`${name}\` step of ${order.id} was refused (${reason.en}).`,
    `${order.id} 的 \`${name}\` 因${reason['zh-cn']}被拒绝。`,
  );
  return { ...claim(sentence, call.completion), response: call.completion };
}

/** Describes how an unsuccessful call ended. */
export function failureOf({ completion }: Operation): Text {
  if (completion?.type === 'fail') return text('failed', '失败');
  return completion?.error?.includes('no reply within')
    ? text('timed out', '超时')
    : text('got no response', '没有收到响应');
}
