/**
 * The task of the labs in which an order's message deducts stock. Only the order itself is atomic. Its withdrawal can
 * follow at any later time, and `checkWithdrawals` requires it once the system has settled.
 */
import type { RunOperation } from '../../../common/run-model/model-types.ts';
import type { RunModel } from '../../../common/run-model/run-model.ts';
import { text } from '../../../common/text/text.ts';
import { type Call, callOf, type Model, type Subject } from '../../../engine/checkers/core/model/model.ts';
import { hasFaultAfter, type Situation } from '../../../engine/search/workload/situations.ts';
import type { Input } from '../../../engine/search/workload/workload.ts';
import { rowOf } from '../services/table-rows.ts';
import { explainUnsaved, type Saving } from './saved-changes.ts';
import { type Order, order } from './stock-withdrawals.ts';

/** One order, with the values of its rows. */
export interface State {
  readonly order: readonly unknown[] | null;
  readonly withdrawal: readonly unknown[] | null;
  /** Whether a status check has discarded the order's only message. */
  readonly isRolledBack: boolean;
}

/** A 'redundant-check' cannot affect the order, because its message is delivered or has a replacement. */
export type Asked = Saving & ({ name: 'order' | 'withdraw'; order: Order } | { name: 'check' | 'redundant-check' });

const valuesOf = ({ id, customer, item, quantity, amount }: Order): unknown[] => [id, customer, item, quantity, amount];
const takenFor = ({ id, item, quantity }: Order): unknown[] => [id, item, quantity];

export const messageModel: Model<State, Asked> = {
  outcomes(state, request) {
    const answer = (value: string, next = state) => ({ result: { state: value }, state: next });
    switch (request.name) {
      case 'order':
        return request.isUnsaved || state.isRolledBack ? [] : [{ state: { ...state, order: valuesOf(request.order) } }];
      case 'withdraw':
        return state.order ? [{ state: { ...state, withdrawal: takenFor(request.order) } }] : [];
      case 'check':
        return [
          state.order ? answer('committed') : answer('rolled-back', { ...state, isRolledBack: true }),
          answer('unknown'),
        ];
      case 'redundant-check':
        return ['committed', 'rolled-back', 'unknown'].map((value) => answer(value));
    }
  },
  explain: explainUnsaved,
  read(run) {
    const rows = run.states.flatMap((state) => rowOf<Order & { order_id: string }>('withdrawal', state) ?? []);
    const [withdrawals, checks] = [new Map(rows.map((row) => [row.order_id, row])), checksOf(run)];
    // The task does not prescribe a response, so success is whatever an undisturbed order returns.
    const usual = run
      .named('order')
      .findLast((one) => rowFor(run, one) && [one, ...run.childrenOf(one)].every(({ outcome }) => outcome === 'ok'));
    return run.named('order').map((operation): Subject<State, Asked> => {
      const [order, row] = [operation.args as Order, rowFor(run, operation)];
      const withdrawal = withdrawals.get(order.id);
      const isSuccess =
        operation.outcome === 'ok' && usual !== undefined && responseOf(usual) === responseOf(operation);
      const ordering = callOf<Asked>(operation, { name: 'order', order, isUnsaved: isSuccess && !row });
      const later = { ...ordering, response: undefined, to: Infinity };
      return {
        id: order.id,
        initial: { order: null, withdrawal: null, isRolledBack: false },
        calls: [
          isSuccess ? ordering : { ...later, tookEffect: row !== undefined },
          ...(withdrawal ? [{ ...later, request: { name: 'withdraw', order } as const, tookEffect: true }] : []),
          ...(checks.get(order.id) ?? []),
        ],
        final: {
          order: row ? valuesOf(row) : null,
          withdrawal: withdrawal ? takenFor({ ...withdrawal, id: order.id }) : null,
        },
      };
    });
  },
};

const idOf = ({ args }: RunOperation): string => (args as Order).id;
const responseOf = (one: RunOperation): string => JSON.stringify(one.reply ?? null).replaceAll(idOf(one), '');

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

/** Quantities differ, so that a withdrawal with another order's values is visible. */
export const orderOf = (n: number, customer?: string, item?: string): Order => ({
  ...order(n, customer, item),
  quantity: 1 + (n % 3),
});

export const ordinary: Input<Order> = { description: text('an order', '一笔订单'), generate: (n) => orderOf(n) };

/** Returns a test for a fault that begins after a customer's nth order was requested. */
export const faultAfter =
  (customer: string, nth: number): Situation<State, Asked>['occurs'] =>
  ({ operation }, run) =>
    operation === run.named('order').filter(({ args }) => (args as Order).customer === customer)[nth - 1] &&
    hasFaultAfter(run, operation.from);

export const laterOrder: Situation<State, Asked> = {
  description: text(
    'A fault occurs during an order that follows a completed one.',
    '一笔订单完成后，下一笔订单遇到故障。',
  ),
  before: [['ordinary'], 'settle'],
  during: [['ordinary'], ['ordinary'], 'settle'],
  faults: ['kill'],
  occurs: faultAfter('ann', 2),
};
