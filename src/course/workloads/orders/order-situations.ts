/** The orders at the limits of a balance and of the stock, and the situations that send them. */
import { type Text, text } from '../../../common/text/text.ts';
import type { Moment, Situation } from '../../../engine/search/workload/situations.ts';
import type { Input } from '../../../engine/search/workload/workload.ts';
import type { Shop } from './model.ts';
import { type ShopOrder, withFullStock } from './order-inputs.ts';

const maps = 3;

/** Adds a customer and an item that can run out, so that Ann's ordinary orders stay valid. */
export const withScarceData = (content: string): string =>
  withFullStock(content).replace(`('ann', `, `('bob', 3001), $&`).replace(`('book', `, `('map', ${maps}), $&`);

/** @param amount Receives Bob's available balance. */
const byBob = (description: Text, amount: (balance: number) => number, quantity?: number): Input<ShopOrder, Shop> => ({
  description,
  generate: (n, _, state) => ({
    id: `order-${n}`,
    customer: 'bob',
    ...(quantity ? { item: 'map', quantity } : { item: 'book', quantity: 2 }),
    amount: Math.max(1, Math.floor(amount(state().totals['account/bob'] ?? 0))),
  }),
});

export const boundaryInputs = {
  half: byBob(text("an order for half of Bob's balance", '一笔用掉 Bob 一半余额的订单'), (all) => all / 2),
  whole: byBob(text("an order for Bob's whole balance", '一笔用掉 Bob 全部余额的订单'), (all) => all),
  excess: byBob(text('an order for one cent more than Bob has', '一笔比 Bob 的余额多一分钱的订单'), (all) => all + 1),
  last: byBob(
    text("an order for all maps and Bob's whole balance", '一笔用 Bob 全部余额买下所有地图的订单'),
    (all) => all,
    maps,
  ),
  tooMany: byBob(text('an order for one map too many', '一笔比库存多一张地图的订单'), (all) => all / 2, maps + 1),
};

type Payment = Pick<ShopOrder, 'customer' | 'amount'>;

export const takesAll = ({ request, state }: Moment<Shop, Payment>): boolean =>
  request.amount === state.totals[`account/${request.customer}`];

export const limits: Situation<Shop, Payment> = {
  description: text('Two orders compete for all that is left.', '两笔订单争夺剩余的全部余额或库存。'),
  during: [['half'], ['excess'], ['tooMany'], ['excess'], ['last', 'last'], ['whole']],
  occurs: takesAll,
};

export const sellingOut: Situation<Shop, Payment> = {
  description: text('A fault occurs while an order takes all that is left.', '一笔订单用尽余额或库存时发生故障。'),
  during: [['last']],
  after: [['last']],
  faults: ['hold:discard-once', 'kill', 'stop'],
  others: ['last'],
  occurs: (one) => takesAll(one) && one.faults.length > 0,
};
