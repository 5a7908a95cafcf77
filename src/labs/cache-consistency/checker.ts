/** Checks that reads are fresh once an update has settled, and that the cache keeps reads away from the database. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { text } from '../../common/text/text.ts';
import { blameCommands, blameOperation } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { firstMismatch } from '../../engine/checkers/core/model/check-model.ts';
import { withTimeSkips } from '../../engine/time/checked-history.ts';
import { priceModel } from './model.ts';
import { endOf, isolatedCalls, type Prices, pricesOf, type Read, type Update } from './price-history.ts';

/** How long a price must stay cached, and how long the cache may take to recover, in nanoseconds. */
const minute = 60e9;
/** How long a reader must wait for another reader's rebuild, in nanoseconds. */
const rebuildWait = 1e9;

export function checkPrices(events: readonly HistoryEvent[]): CheckResult {
  const prices = pricesOf(withTimeSkips(events));
  const violation = checkUpdates(prices) ?? checkReads(prices) ?? checkHits(prices);
  if (violation) return violation;
  const last = prices.reads.at(-1);
  if (!last || prices.updates.some(({ settled }) => settled > last.call.from))
    return inconclusive('nobody-answered', text('The final price was never read.', '最终的价格没有被读取过。'));
  return passed('cache-fresh', text('No old price remained in the cache.', '缓存里没有残留旧价格。'));
}

/** Also checks that the first load of a run is not repeated by an instance that should have waited for it. */
export function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const result = checkPrices(events);
  const { model, reads, updates } = pricesOf(withTimeSkips(events));
  const [first, second] = reads.filter(({ query, product }) => query && product === reads[0]?.product);
  if (result.outcome === 'violated' || !first?.query || !second?.query) return result;
  const [a, b] = [first.call, second.call];
  const interruptions = [...model.faults.filter(({ kind }) => kind !== 'stop'), ...updates.map(({ call }) => call)];
  const due = Math.min(a.from + rebuildWait, endOf(model, a), ...interruptions.map(({ from }) => from));
  if (a.process === b.process || b.from < first.query.from || second.query.from >= due) return result;
  const sentence = text(
    `${b.process} queried Postgres after waiting less than 1 s for the price that ${a.process} was loading.`,
    `${a.process} 正在加载价格，${b.process} 等了不到 1 s 就自己查询了 Postgres。`,
  );
  return violated('cache-stampede', sentence, blameCommands(model, first.query, second.query));
}

/** Checks a run that consists of concurrent reads of one missing entry. */
export function checkRebuild(events: readonly HistoryEvent[]): CheckResult {
  const result = checkPrices(events);
  if (result.outcome !== 'holds') return result;
  const { model, reads } = pricesOf(events);
  const loads = reads.filter(({ query }) => query);
  const sentence = text(
    `${loads.length} of ${reads.length} readers queried Postgres for the same missing price.`,
    `${reads.length} 个读请求中，有 ${loads.length} 个为同一个缺失的价格查询了 Postgres。`,
  );
  if (loads.length <= 1) return passed('rebuilt-once', sentence);
  const early = loads.slice(1).find(({ call, query }) => query && query.from - call.from < rebuildWait);
  if (!early) {
    const slow = text(
      'The rebuild took longer than the other readers have to wait.',
      '重建耗时超过了其他读请求必须等待的时间。',
    );
    return inconclusive('still-under-way', slow);
  }
  const [first, second] = [loads[0]?.call.process, early.call.process];
  const cause = text(
    `${second} sent its own query instead of using the result of the query from ${first}.`,
    `${second} 没有使用 ${first} 的查询结果，而是自己又查了一次。`,
  );
  return violated('cache-stampede', sentence, { cause, ...blameCommands(model, loads[0]?.query, early.query) });
}

function checkUpdates({ model, updates }: Prices): CheckResult | undefined {
  const lost = updates.find(({ call, row }) => call.outcome === 'ok' && !row);
  if (!lost) return undefined;
  const sentence = text(
    `${lost.call.process} confirmed the price ${lost.price}, but did not commit it.`,
    `${lost.call.process} 确认了价格 ${lost.price}，却没有提交它。`,
  );
  return violated('false-success', sentence, blameOperation(model, lost.call.op));
}

/** Finds a read that the model does not allow and, if the price was too old, the update that had replaced it. */
export function findWrongRead(prices: Prices): { read: Read; update: Update | undefined } | undefined {
  const operation = firstMismatch(priceModel, prices.model)?.call?.operation;
  const read = prices.reads.find(({ call }) => call === operation);
  if (!read) return undefined;
  const old = prices.committed(read.product).indexOf(read.price);
  const update = prices.updates.findLast(
    ({ product, position, settled }) => product === read.product && settled < read.call.from && position > old,
  );
  return { read, update: old < 0 ? undefined : update };
}

function checkReads(prices: Prices): CheckResult | undefined {
  const { read, update } = findWrongRead(prices) ?? {};
  if (!read) return undefined;
  if (!update) {
    const result = JSON.stringify(read.call.reply ?? null);
    const sentence = text(
      `${read.call.process} returned ${result}, but 'price' must be a number that had been committed for the ${read.product}.`,
      `${read.call.process} 返回了 ${result}，但 price 必须是 ${read.product} 已经提交过的价格，且类型为数字。`,
    );
    return violated('uncommitted-price', sentence, blameOperation(prices.model, read.call.op));
  }
  const sentence = text(
    `The price of the ${read.product} changed to ${update.price}, but a later read still returned ${read.price}.`,
    `${read.product} 的价格已改为 ${update.price}，之后的读取却仍然返回 ${read.price}。`,
  );
  return violated('stale-cache', sentence, { operations: [update.call.op, read.call.op] });
}

/** Finds a price that was loaded twice within a minute, although nothing could have disturbed its entry. */
function checkHits({ model, reads, updates }: Prices): CheckResult | undefined {
  const skips = model.faultsOf('time-skip');
  const elapsed = (from: number, to: number): number =>
    skips.reduce((sum, skip) => sum + (skip.to > from && skip.from < to ? (skip.length ?? 0) : 0), to - from);
  const disturbances = [
    ...model.faults.filter(({ kind }) => kind !== 'time-skip'),
    ...updates.map(({ call, settled }) => ({ from: call.from, to: settled })),
  ];
  // A pooled connection can fail long after the fault that broke it.
  const loads = reads.filter(
    ({ call, query }) => query && model.childrenOf(call).every(({ outcome }) => outcome === 'ok'),
  );
  const isolated = new Set(isolatedCalls(model, 'get'));
  const latest = new Map<string, Read>();
  for (const load of loads) {
    const { call, product, query } = load;
    const previous = latest.get(product);
    latest.set(product, load);
    const end = endOf(model, call);
    if (!previous?.query || !isolated.has(previous.call)) continue;
    // The entry was due at the first lookup, however long the read then waited for it.
    const age = elapsed(previous.query.from, model.childrenOf(call)[0]?.to ?? end);
    if (age >= minute || disturbances.some(({ from, to }) => from < end && elapsed(to, previous.call.from) < minute))
      continue;
    const seconds = Math.ceil(age / 1e9);
    const sentence = text(
      `The unchanged price of the ${product} was not served from the cache ${seconds} s after it was loaded, but must stay cached for 60 s.`,
      `${product} 的价格没有变化，加载 ${seconds} s 后的读取却没有命中缓存，而它至少应缓存 60 s。`,
    );
    return violated('not-cached', sentence, blameCommands(model, previous.query, query));
  }
  return undefined;
}
