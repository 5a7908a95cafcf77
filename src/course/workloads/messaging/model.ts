/**
 * The task of the labs in which an order's message deducts stock. Only the order itself is atomic. Its withdrawal can
 * follow at any later time, and `checkWithdrawals` requires it once the system has settled.
 */
import { text } from '../../../common/text/text.ts';
import type { Model } from '../../../engine/checkers/core/model/model.ts';
import { serverErrorCases } from '../../../engine/search/server-error-cases.ts';
import { hasFaultAfter, type Situation } from '../../../engine/search/workload/situations.ts';
import type { Input } from '../../../engine/search/workload/workload.ts';
import { type Asked, ordersIn } from './order-calls.ts';
import { explainUnsaved } from './saved-changes.ts';
import { type Order, order } from './stock-withdrawals.ts';

/** One order, with the values of its rows. */
export interface State {
  readonly order: readonly unknown[] | null;
  readonly withdrawal: readonly unknown[] | null;
  /** Whether a status check has discarded the order's only message. */
  readonly isRolledBack: boolean;
}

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
  describeOperation: ({ name }, id) =>
    name === 'order' ? text(`request for ${id}`, `提交 ${id}`) : text(`status check of ${id}`, `回查 ${id}`),
  describeState({ order, withdrawal }) {
    const [row, taken] = [order, withdrawal].map((values) => values && `(${values.join(', ')})`);
    return text(
      `${row ? `the order row ${row}` : 'no order row'} and ${taken ? `the withdrawal ${taken}` : 'no withdrawal'}`,
      `${row ? `订单记录为 ${row}` : '没有订单记录'}，${taken ? `出库记录为 ${taken}` : '没有出库记录'}`,
    );
  },
  explain: explainUnsaved,
  read: (run) =>
    ordersIn(run).map(({ id, calls, row, withdrawal }) => ({
      id,
      initial: { order: null, withdrawal: null, isRolledBack: false },
      calls,
      final: { order: row ? valuesOf(row) : null, withdrawal: withdrawal ? takenFor({ ...withdrawal, id }) : null },
    })),
};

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

/** The first and last orders show which parts of a successful response vary. */
export const laterOrder: Situation<State, Asked> = {
  description: text(
    'A fault occurs during an order that follows a completed one.',
    '一笔订单完成后，下一笔订单遇到故障。',
  ),
  before: [['ordinary'], 'settle'],
  during: [['ordinary'], ['ordinary'], 'settle'],
  faults: ['kill', ...serverErrorCases(['order-service>orders'])],
  occurs: faultAfter('ann', 2),
};
