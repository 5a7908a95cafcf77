/** Checks that the stock matches the orders, that every response is true, and that no lock outlives its request. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { counted, type Text, text } from '../../common/text/text.ts';
import { blameCommands } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { checkModel, firstMismatch } from '../../engine/checkers/core/model/check-model.ts';
import { salesModel } from './model.ts';
import { type Request, type Sales, salesOf } from './sales-history.ts';
import { type Cause, explainRefusal, explainStock, findLeakedKey, findLeakedLock } from './violation-causes.ts';

export interface Violation {
  readonly name: string;
  readonly sentence: Text;
  readonly cause: Cause | undefined;
  /** The request that got a wrong response or none. Undefined if the stock is wrong. */
  readonly request?: Request;
}

export function checkSales(events: readonly HistoryEvent[]): CheckResult {
  const sales = salesOf(events);
  const violation = findViolation(sales);
  if (violation) {
    const { name, sentence, cause, request } = violation;
    const blamed = blameCommands(runModelOf(events), cause?.command ?? request?.commands.at(-1));
    const cited = request && { operations: [request.invoke.op], ids: [request.purchase.order] };
    return violated(name, sentence, { cause: cause?.text, ...blamed, ...cited });
  }
  const invalid = checkModel(salesModel, events);
  if (invalid) return invalid;
  if (!sales.requests.some(({ status }) => status !== undefined))
    return inconclusive('nobody-answered', text('No request received a response.', '没有任何请求得到响应。'));
  return passed(
    'stock-matches-orders',
    text('The stock matches the orders, and nothing was oversold.', '库存与订单一致，没有超卖。'),
  );
}

export function findViolation(sales: Sales): Violation | undefined {
  return checkStock(sales) ?? checkResponses(sales) ?? checkLocks(sales);
}

function checkStock(sales: Sales): Violation | undefined {
  const product = sales.products.find(({ initial, stock, sold }) => sold > initial || stock !== initial - sold);
  if (!product) return undefined;
  const { id, initial, stock, sold } = product;
  const cause = explainStock(sales, product);
  if (sold > initial) {
    const sentence = text(
      `The shop sold ${counted(sold, id)}, but had only ${initial}.`,
      `${id} 超卖了：库存只有 ${initial} 件，却卖出了 ${sold} 件。`,
    );
    return { name: 'oversold', sentence, cause };
  }
  const sentence = text(
    `The shop sold ${sold} of ${counted(initial, id)}, but the stock is ${stock} instead of ${initial - sold}.`,
    `${id} 原有 ${initial} 件，卖出 ${sold} 件后应剩 ${initial - sold} 件，库存却是 ${stock}。`,
  );
  return { name: 'stock-miscounted', sentence, cause };
}

function checkResponses({ events, requests, orders }: Sales): Violation | undefined {
  const mismatch = firstMismatch(salesModel, runModelOf(events));
  for (const request of requests) {
    const { order, customer, product, quantity } = request.purchase;
    const { process } = request.invoke;
    const stored = orders.get(order);
    const matches = stored?.customer === customer && stored.product === product && stored.quantity === quantity;
    if (request.status === 'sold' && !matches) {
      const sentence = text(
        `${process} confirmed ${order}, but the database has no matching order.`,
        `${process} 确认了 ${order}，数据库里却没有与之相符的订单。`,
      );
      return { name: 'false-success', sentence, cause: undefined, request };
    }
    if (request.status === 'sold-out' && (stored || mismatch?.call?.request === request.purchase)) {
      const stock = mismatch?.state.stock;
      const fact = stored
        ? text('the order was stored', '订单却已保存')
        : text(`the stock was still ${stock}`, `库存却还有 ${stock} 件`);
      const sentence = text(
        `${process} rejected ${order} as sold out, but ${fact.en}.`,
        `${process} 以售罄为由拒绝了 ${order}，${fact['zh-cn']}。`,
      );
      return { name: 'false-refusal', sentence, cause: explainRefusal(request), request };
    }
  }
  return undefined;
}

function checkLocks(sales: Sales): Violation | undefined {
  const leak = findLeakedLock(sales) ?? findLeakedKey(sales);
  if (!leak) return undefined;
  const { order } = leak.blocked.purchase;
  const sentence = text(
    `The purchase for ${order} is blocked by a lock that was never released.`,
    `${order} 被一把始终没有释放的锁阻塞，无法下单。`,
  );
  return { name: 'lock-leaked', sentence, cause: leak.cause, request: leak.blocked };
}
