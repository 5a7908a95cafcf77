/**
 * The task of a coordinator: an order takes its stock and money completely or not at all, and its result says which.
 * A refusal promises less than linearizability, because it needs no reason once something has interfered.
 */
import type { ServerState } from '../../../common/protocol/history.ts';
import type { FaultInterval, RunOperation } from '../../../common/run-model/model-types.ts';
import { lastStates } from '../../../common/run-model/row-changes.ts';
import type { RunModel } from '../../../common/run-model/run-model.ts';
import { formatMoney } from '../../../common/text/money.ts';
import { joinTexts, type Text, text } from '../../../common/text/text.ts';
import { type Call, callOf, type Model, matches } from '../../../engine/checkers/core/model/model.ts';
import {
  firstNonAtomic,
  type Transactions,
  transactionOutcomes,
} from '../../../engine/checkers/transactions/atomicity.ts';
import type { ShopOrder } from './order-inputs.ts';

export interface Shop {
  /** Each quantity and available balance by the key of its row, such as 'stock/book' or 'account/ann'. */
  readonly totals: Readonly<Record<string, number>>;
}

export interface Asked extends ShopOrder {
  readonly mayCommit: boolean;
  /** Whether the order may be refused even if the shop can fulfill it. */
  readonly mayRefuse: boolean;
}

/** How a lab's rows and results show the outcome of an order. */
export interface OrderTask {
  readonly transactions: Transactions;
  /** `unknown` is allowed only if something has interfered. */
  results(order: ShopOrder): { readonly done: object; readonly refused: object; readonly unknown?: object };
}

export function shopModel(task: OrderTask): Model<Shop, Asked> {
  return {
    outcomes(state, order) {
      const { customer, item, quantity, amount, mayCommit, mayRefuse } = order;
      const { done, refused } = task.results(order);
      const changes = { [`stock/${item}`]: -quantity, [`account/${customer}`]: -amount, 'account/shop': amount };
      const after = adding(state, changes);
      return [
        ...(after && mayCommit ? [{ result: done, state: after }] : []),
        ...(!after || mayRefuse ? [{ result: refused, state }] : []),
      ];
    },
    describeOperation: ({ id, amount }) =>
      text(`${id} for ${formatMoney(amount)}`, `金额为 ${formatMoney(amount)} 的 ${id}`),
    describeState: describeShop,
    read(run) {
      const outcomes = transactionOutcomes(run.received, task.transactions);
      const committed = new Set(outcomes.flatMap(({ transaction, undone }) => (undone.length > 0 ? [] : transaction)));
      const refusals = run.commands.filter(({ reply }) => Object(reply).state === 'refused');
      const disturbed = disturbedAt(run);
      const calls = run.named('order').map((operation): Call<Asked> => {
        const { args, outcome, reply, to = Infinity } = operation;
        const order = args as ShopOrder;
        const isDisturbed = disturbed <= to || run.named('recover').some((pass) => overlaps(pass, operation));
        const { unknown } = task.results(order);
        if (outcome !== 'ok' || (isDisturbed && unknown && matches(unknown, reply))) {
          const tookEffect = committed.has(order.id);
          const request = { ...order, mayCommit: tookEffect, mayRefuse: false };
          // Committed orders commute, so one that recovery finishes can count from the end of its request.
          return { ...callOf(operation, request), to, response: undefined, tookEffect };
        }
        // A saga's service also refuses what another order has taken and later gives back.
        const mayRefuse = isDisturbed || refusals.some((call) => Object(call.args).id === order.id);
        return callOf(operation, { ...order, mayCommit: true, mayRefuse });
      });
      // The totals are not final while an order is partly done.
      const final = firstNonAtomic(outcomes) ? undefined : shopIn(lastStates(run.received));
      return [{ initial: shopIn(run.states), calls, final }];
    },
  };
}

export function describeShop({ totals }: Shop): Text {
  const parts = Object.entries(totals).map(([key, total]) => {
    const shown = key.startsWith('stock/') ? total : formatMoney(total);
    return total !== undefined && text(`${key} at ${shown}`, `${key} 为 ${shown}`);
  });
  return joinTexts(parts, ', ', '，');
}

/** Returns undefined if a total would be negative. A row that the lab does not have, such as stock, sets no limit. */
export function adding<State extends Shop>(state: State, changes: Shop['totals']): State | undefined {
  const totals = Object.entries(state.totals).map(([key, total]) => [key, total + (changes[key] ?? 0)] as const);
  return totals.some(([, total]) => total < 0) ? undefined : { ...state, totals: Object.fromEntries(totals) };
}

/** Reads the first state of each row. */
export function shopIn(states: readonly ServerState[]): Shop {
  const rows = states.filter(({ key }) => /^(stock|account)\//.test(key)).toReversed();
  const totalIn = ({ quantity, balance }: Record<string, unknown>): number => Number(quantity ?? balance);
  return { totals: Object.fromEntries(rows.map(({ key, value }) => [key, totalIn(JSON.parse(value ?? '{}'))])) };
}

/** Returns the time of the first fault or timeout. A command can time out without a fault if the machine is busy. */
export function disturbedAt(run: RunModel, faults: readonly FaultInterval[] = run.faults): number {
  const timeouts = run.commands.flatMap(({ outcome, to = Infinity }) => (outcome === 'info' ? to : []));
  return Math.min(...timeouts, ...faults.flatMap(({ kind, from }) => (kind === 'time-skip' ? [] : from)));
}

function overlaps(a: RunOperation, b: RunOperation): boolean {
  return a.from <= (b.to ?? Infinity) && b.from <= (a.to ?? Infinity);
}
