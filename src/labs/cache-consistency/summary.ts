/** Summarizes which price the readers saw, or how many of them reached the database. */

import { text } from '../../common/text/text.ts';
import type { CheckedRun, Explanation, Summarizer } from '../../course/summarize-run.ts';
import { compared } from '../../course/workloads/summaries/compared-values.ts';
import { explainFreshRead, explainStaleRead } from './causes.ts';
import { findWrongRead } from './checker.ts';
import { isCacheWrite, type Prices, pricesOf } from './price-history.ts';

export const summarize: Summarizer = (run) => {
  const prices = pricesOf(run.events);
  const { name, outcome } = run.verdict;
  if (name === 'rebuilt-once' || name === 'cache-stampede') return summarizeRebuild(run, prices);
  const stale = name === 'stale-cache' ? findWrongRead(prices) : undefined;
  const update = outcome === 'holds' ? prices.updates.at(-1) : stale?.update;
  const read = stale?.read ?? prices.reads.findLast(({ product }) => product === update?.product);
  if (!update || !read) return undefined;
  const committed = prices.committed(read.product);
  const [initial, current] = [String(committed[0]), String(stale ? update.price : committed.at(-1))];
  const values = [
    compared(text('Price in Postgres', 'Postgres 中的价格'), initial, current, current),
    compared(text('Price that readers get', '读到的价格'), initial, String(read.price), current),
  ];
  if (stale) {
    const explanation = explainStaleRead(prices, read, update);
    return { ...explanation, culprit: explanation.decisive, values };
  }
  const consequence = text(
    `The last read returned the current price, ${current}.`,
    `最后一次读取返回了当前价格 ${current}。`,
  );
  return { consequence, ...explainFreshRead(prices, read, update), values };
};

function summarizeRebuild(run: CheckedRun, { model, reads }: Prices): Explanation {
  const queries = reads.flatMap(({ query, product }) => (query && product === reads[0]?.product ? query : []));
  const values = [compared(text('Readers that queried Postgres', '查询 Postgres 的读请求数'), 0, queries.length, 1)];
  if (run.verdict.outcome === 'violated')
    return {
      decisive: model.operations.get(run.verdict.guilty ?? -1),
      evidence: queries,
      values,
    };
  const loader = queries[0]?.process;
  return {
    reason: text(
      `${loader} rebuilt the entry, and the other readers got its result from the cache.`,
      `${loader} 重建了缓存，其他读请求从缓存中拿到了它的结果。`,
    ),
    decisive: model.commands.find(isCacheWrite),
    evidence: [...queries, ...reads.map(({ call }) => model.childrenOf(call).at(-1))],
    values,
  };
}
