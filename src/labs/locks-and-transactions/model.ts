/** The task: for each product, the purchases behave as if they had run one at a time. */
import { counted, text } from '../../common/text/text.ts';
import { callOf, type Model } from '../../engine/checkers/core/model/model.ts';
import { isPaused, pauseFor, type Situation } from '../../engine/search/workload/situations.ts';
import type { Purchase } from './purchase.ts';
import { salesOf } from './sales-history.ts';

export interface State {
  readonly stock: number;
}

export const salesModel: Model<State, Purchase> = {
  outcomes({ stock }, { customer, quantity }) {
    if (stock < quantity) return [{ result: { status: 'sold-out' }, state: { stock } }];
    return customer === '' ? [] : [{ result: { status: 'sold' }, state: { stock: stock - quantity } }];
  },
  describeOperation: ({ product, quantity }) =>
    text(`purchase of ${counted(quantity, product)}`, `购买 ${quantity} 件 ${product}`),
  describeState: ({ stock }) => text(`a stock of ${stock}`, `库存为 ${stock}`),
  read(run) {
    const { products, orders, requests } = salesOf(run.received);
    // Only an order's last attempt can have stored it, because the customer does not retry a stored order.
    const last = new Map(requests.map(({ purchase, invoke }) => [purchase.order, invoke.op]));
    const calls = run.named('buy').flatMap((one) => {
      const purchase = one.args as Purchase;
      const tookEffect = orders.has(purchase.order) && last.get(purchase.order) === one.op;
      return one.outcome === 'ok' || tookEffect ? { ...callOf(one, purchase), tookEffect } : [];
    });
    return products.map(({ id, initial, stock }) => ({
      id,
      initial: { stock: initial },
      calls: calls.filter(({ request }) => request.product === id),
      final: { stock },
    }));
  },
};

/** @param change Receives the stock of books. */
const buying = (en: string, zh: string, change: (stock: number) => Partial<Purchase>) => ({
  description: text(en, zh),
  generate: (n: number, _: unknown, state: (product: string) => State): Purchase => ({
    order: `order-${n}`,
    customer: n % 2 === 1 ? 'ann' : 'bob',
    product: 'book',
    quantity: 1 + (n % 3),
    ...change(state('book').stock),
  }),
});

const poster = { product: 'poster', quantity: 1 };

export const inputs = {
  ordinary: buying('a purchase', '一次购买', () => ({})),
  scarce: buying('a purchase of the last poster', '购买最后一张海报的请求', () => poster),
  excessive: buying('a purchase that exceeds the stock', '数量超过库存的购买请求', (stock) => ({
    quantity: stock + 1,
  })),
  invalid: buying('a purchase without a customer', '缺少顾客的购买请求', () => ({ customer: '' })),
};

export const boundaryInputs = {
  rest: buying('a purchase of the whole stock', '买下全部库存的请求', (stock) => ({ quantity: Math.max(1, stock) })),
  failing: buying('a purchase of the last poster without a customer', '购买最后一张海报但缺少顾客的请求', () => ({
    ...poster,
    customer: '',
  })),
  count: { description: text('a stock count', '一次盘点'), generate: () => 'count' as const },
};

export const situations: Record<string, Situation<State, Purchase>> = {
  'last-items': {
    description: text('A fault occurs while the last items are being sold.', '正在出售最后的库存时发生故障。'),
    before: [['failing'], ['scarce']],
    during: [['rest']],
    after: [['ordinary']],
    // Any lease expires before the next purchase arrives.
    faults: ['kill', 'hold:discard-once', pauseFor('time', 'another')],
    at: ({ side, effect }) => side === 'after' && effect !== 'none',
    occurs: ({ request, state, faults }) => request.quantity === state.stock && faults.length > 0,
  },
  queue: {
    description: text('Purchases arrive while the product is locked.', '商品被锁住期间，有多个购买请求到达。'),
    during: [['count']],
    process: 'stocktaker',
    faults: [pauseFor('others')],
    at: ({ command }) => command.startsWith('SELECT'),
    others: ['ordinary', 'ordinary', 'rest'],
    occurs: ({ from }, run) => isPaused(run, from, 'stocktaker'),
  },
};
