/** Summarizes what the shop sold, and why the stock does or does not match. */

import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { counted, joinSentences, type Text, text } from '../../common/text/text.ts';
import { claim, type Summarizer } from '../../course/summarize-run.ts';
import { compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { findViolation } from './checker.ts';
import { explainPass } from './protections.ts';
import { type Product, type Request, salesOf } from './sales-history.ts';

export const summarize: Summarizer = ({ events, verdict }) => {
  const sales = salesOf(events);
  const products = sales.products.filter(({ id }) => sales.requests.some(({ purchase }) => purchase.product === id));
  const values = products.flatMap(stockRows);
  if (verdict.outcome === 'holds')
    return { consequence: joinSentences(products.map(describeSales)), ...explainPass(sales), values };
  const violation = findViolation(sales);
  if (!violation?.cause || violation.name !== verdict.name) return undefined;
  const { cause, request } = violation;
  return {
    reason: claim(cause.text, ...cause.evidence),
    decisive: cause.command?.invoke ?? cause.evidence.at(-1),
    values: [...values, request && responseRow(request)],
  };
};

function describeSales({ id, initial, sold, stock }: Product): Text {
  return text(
    `The shop sold ${counted(sold, id)}, and the stock went from ${initial} to ${stock}.`,
    `${id} 卖出 ${sold} 件，库存从 ${initial} 变为 ${stock}。`,
  );
}

function stockRows({ id, initial, stock, sold }: Product): ComparedValue[] {
  const limit = text(`at most ${initial}`, `最多 ${initial}`);
  return [
    compared(text(`Stock (${id})`, `${id} 的库存`), initial, stock, Math.max(0, initial - sold)),
    compared(text(`Quantity sold (${id})`, `${id} 的销量`), 0, sold, limit, sold > initial),
  ];
}

/** Describes a request that was blocked or wrongly rejected. */
function responseRow({ purchase: { order, customer }, status }: Request): ComparedValue {
  const actual = status === undefined ? text('still waiting', '仍在等待') : String(status);
  const expected = customer === '' ? text('an error', '报错') : 'sold';
  return compared(text(`Response to ${order}`, `${order} 的响应`), none, actual, expected);
}
