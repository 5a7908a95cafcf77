/** Reads each order's request, withdrawal and status checks from a history, as the calls that the model judges. */
import type { RunOperation } from '../../../common/run-model/model-types.ts';
import type { RunModel } from '../../../common/run-model/run-model.ts';
import { type Call, callOf } from '../../../engine/checkers/core/model/model.ts';
import { rowOf } from '../services/table-rows.ts';
import type { Saving } from './saved-changes.ts';
import type { Order } from './stock-withdrawals.ts';

/** A 'redundant-check' cannot affect the order, because its message is delivered or has a replacement. */
export type Asked = Saving & ({ name: 'order' | 'withdraw'; order: Order } | { name: 'check' | 'redundant-check' });

interface OrderCalls {
  readonly id: string;
  readonly calls: readonly Call<Asked>[];
  readonly row: Order | undefined;
  readonly withdrawal: Order | undefined;
}

export function ordersIn(run: RunModel): OrderCalls[] {
  const rows = run.states.flatMap((state) => rowOf<Order & { order_id: string }>('withdrawal', state) ?? []);
  const [withdrawals, checks] = [new Map(rows.map((row) => [row.order_id, row])), checksOf(run)];
  // The task does not prescribe a response, so success is whatever undisturbed orders return, unless that is nothing.
  const usual = run
    .named('order')
    .filter(
      (one) =>
        one.reply != null && rowFor(run, one) && [one, ...run.childrenOf(one)].every(({ outcome }) => outcome === 'ok'),
    )
    .slice(-2)
    .map(tokensOf);
  return run.named('order').map((operation) => {
    const [order, row] = [operation.args as Order, rowFor(run, operation)];
    const withdrawal = withdrawals.get(order.id);
    const isSuccess = operation.outcome === 'ok' && resembles(tokensOf(operation), usual);
    const ordering = callOf<Asked>(operation, { name: 'order', order, isUnsaved: isSuccess && !row });
    const later = { ...ordering, response: undefined, to: Infinity };
    return {
      id: order.id,
      calls: [
        isSuccess ? ordering : { ...later, tookEffect: row !== undefined },
        ...(withdrawal ? [{ ...later, request: { name: 'withdraw', order } as const, tookEffect: true }] : []),
        ...(checks.get(order.id) ?? []),
      ],
      row,
      withdrawal,
    };
  });
}

const idOf = ({ args }: RunOperation): string => (args as Order).id;
const responseOf = (one: RunOperation): string => JSON.stringify(one.reply ?? null).replaceAll(idOf(one), '');
const tokensOf = (one: RunOperation): string[] => responseOf(one).split(/([\w.-]+)/);

/** Where the usual responses have different counters, times or IDs, any such value fits. */
function resembles(tokens: readonly string[], usual: readonly (readonly string[])[]): boolean {
  const [last, previous = last] = usual.toReversed();
  const varies = (i: number): boolean =>
    last?.[i] !== previous?.[i] && [tokens, ...usual].every((one) => /^(?!-).*[1-9]/.test(one[i] ?? ''));
  return tokens.length === last?.length && tokens.every((token, i) => token === last[i] || varies(i));
}

/** Returns the row that an order request committed. */
function rowFor(run: RunModel, request: RunOperation): Order | undefined {
  return run.statesOf(`orders/${idOf(request)}`).flatMap((state) => rowOf<Order>('orders', state) ?? [])[0];
}

/** Returns the answered status checks by order ID, except those that return 'unknown', which is always allowed. */
function checksOf(run: RunModel): Map<unknown, Call<Asked>[]> {
  const keyOf = ({ args }: RunOperation): unknown => Object(args).transaction ?? Object(args).key;
  const messages = Map.groupBy([...run.named('prepare'), ...run.named('send')], keyOf);
  const commits = Map.groupBy(run.named('commit'), ({ args }) => Object(args).half);
  const checks = run.named('check').filter((one) => one.outcome === 'ok' && Object(one.reply).state !== 'unknown');
  const calls = checks.map((check) => {
    const [first, second] = messages.get(keyOf(check)) ?? [];
    const isDelivered = commits.get(Object(first?.reply).half)?.some(({ from }) => from < (check.to ?? 0));
    return callOf<Asked>(check, { name: second || isDelivered ? 'redundant-check' : 'check' });
  });
  return Map.groupBy(calls, ({ operation }) => keyOf(operation));
}
