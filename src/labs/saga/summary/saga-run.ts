/** Reads the steps and compensations of each saga from a history. */

import type { ServerState } from '../../../common/protocol/history.ts';
import { type Text, text } from '../../../common/protocol/text.ts';
import type { Operation } from '../../../common/run-model/operations.ts';
import type { CheckedRun } from '../../../course/summarize-run.ts';
import { type Order, type OrderRun, readOrderRun } from '../../../course/workloads/orders/summary/order-run.ts';
import { resultField } from '../../../engine/checkers/core/contract.ts';
import { transactions } from '../checker.ts';

export interface Step {
  readonly name: string;
  readonly database: string;
  /** The calls that block the step if it has not run yet. The first one also undoes a completed step. */
  readonly compensations: readonly [string, ...string[]];
  /** Returns the key of the row that the step changes. */
  row(order: Order): string;
}

export const charge: Step = {
  name: 'charge',
  database: 'accounts',
  compensations: ['refund', 'prevent'],
  row: ({ customer }) => `account/${customer}`,
};
export const reserve: Step = {
  name: 'reserve',
  database: 'inventory',
  compensations: ['unreserve'],
  row: ({ item }) => `stock/${item}`,
};
export const open: Step = {
  name: 'open',
  database: 'orders',
  compensations: ['reject'],
  row: ({ id }) => `orders/${id}`,
};
export const steps: readonly Step[] = [charge, reserve, open];

export interface SagaRun extends OrderRun {
  /** The calls to the services, by order ID. */
  readonly calls: ReadonlyMap<unknown, readonly Operation[]>;
}

export function readSagaRun(checked: CheckedRun): SagaRun {
  const run = readOrderRun(checked, transactions);
  const calls = [...run.operations.values()].filter(({ invoke }) => invoke.operation.startsWith('call '));
  return { ...run, calls: Map.groupBy(calls, ({ invoke }) => (invoke.value as { id?: unknown } | undefined)?.id) };
}

export const nameOf = ({ invoke }: Operation): string => invoke.operation.replace('call ', '');

/** Returns an order's calls, optionally only those with the given names. */
export function callsOf({ calls }: SagaRun, { id }: Order, ...names: readonly string[]): Operation[] {
  return (calls.get(id) ?? []).filter((call) => names.length === 0 || names.includes(nameOf(call)));
}

/** Returns the record that a service wrote when a step reached `state`. */
export function recordOf(
  run: SagaRun,
  order: Order,
  step: Step,
  state: 'done' | 'compensated',
): ServerState | undefined {
  return run.states
    .get(`saga_step/${order.id},0`)
    ?.find(({ service, value }) => service === step.database && JSON.parse(value ?? '{}').state === state);
}

/** Returns the row change that a step or its compensation committed. */
export function effectOf(
  run: SagaRun,
  order: Order,
  step: Step,
  state: 'done' | 'compensated',
): ServerState | undefined {
  const id = recordOf(run, order, step, state)?.transaction;
  return id === undefined ? undefined : run.states.get(step.row(order))?.find(({ transaction }) => transaction === id);
}

/** Finds the step that a service refused, and describes it in a sentence. */
export function refusalOf(
  run: SagaRun,
  order: Order,
): { readonly call: Operation; readonly sentence: Text } | undefined {
  const call = callsOf(run, order, charge.name, reserve.name).find((one) => resultField(one, 'state') === 'refused');
  if (!call) return undefined;
  const name = nameOf(call);
  const reason = name === charge.name ? text('insufficient funds', '余额不足') : text('sold out', '库存不足');
  return {
    call,
    sentence: text(
      `The \`${name}\` step of ${order.id} was refused (${reason.en}).`,
      `${order.id} 的 \`${name}\` 因${reason['zh-cn']}被拒绝。`,
    ),
  };
}

/** Describes how an unsuccessful call ended. */
export function failureOf({ completion }: Operation): Text {
  if (completion?.type === 'fail') return text('failed', '失败');
  return completion?.error?.includes('no reply within')
    ? text('timed out', '超时')
    : text('got no response', '没有收到响应');
}
