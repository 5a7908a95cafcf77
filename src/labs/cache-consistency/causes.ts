/** Explains from the order of commands why an old price did or did not remain in the cache. */

import type { RunOperation } from '../../common/run-model/model-types.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Explanation } from '../../course/summarize-run.ts';
import { isCacheWrite, type Prices, queryOf, type Read, type Update } from './price-history.ts';

interface Cause extends Explanation {
  readonly reason: Text;
  readonly decisive: RunOperation | undefined;
}

/** The commands that decide whether an update reaches the cache. */
interface Commands {
  readonly commit: RunOperation;
  /** The writes to Redis by `update` and `relay` since the update began. */
  readonly invalidations: readonly RunOperation[];
  /** The attempts to cache the old price. */
  readonly fills: readonly RunOperation[];
}

function commandsOf(model: RunModel, { call, row, product }: Update, old: unknown, until: number): Commands {
  const writes = model.commands.filter(
    (one) => isCacheWrite(one) && one.from < until && String(one.args).includes(product),
  );
  const isFromRead = (command: RunOperation): boolean => model.parentOf(command)?.name === 'get';
  const hasOldPrice = new RegExp(`(?<![\\w-])${old}(?![\\w-])`);
  return {
    commit: (row && model.causeOf(row)?.command) ?? call,
    invalidations: writes.filter((one) => !isFromRead(one) && one.outcome === 'ok' && one.from > call.from),
    fills: writes.filter((one) => isFromRead(one) && hasOldPrice.test(String(one.args))),
  };
}

const isRejected = ({ name, reply }: RunOperation): boolean => name.startsWith('redis.eval') && reply === 0;

export function explainStaleRead({ model }: Prices, read: Read, update: Update): Cause {
  const { commit, invalidations, fills } = commandsOf(model, update, read.price, read.call.from);
  const [last, fill] = [invalidations.at(-1), fills.findLast((one) => !isRejected(one))];
  const query = queryOf(model, model.parentOf(fill));
  const hit = model.childrenOf(read.call).at(-1);
  const evidence = [query, fill, commit, ...invalidations, hit];
  const [writer, old, price] = [update.call.process, read.price, update.price];
  if (!last) {
    const exit = update.call.outcome === 'ok' ? undefined : model.exitAfter(update.call.invoke);
    const reason = text(
      `${writer} committed ${price}${exit ? ' and crashed' : ''}. Neither update() nor relay() invalidated the entry, so the cache kept ${old}.`,
      `${writer} 提交了 ${price}${exit ? '，随后宕机' : ''}。update() 和 relay() 都没有让缓存失效，缓存里一直是 ${old}。`,
    );
    const advice = text(
      'Store the invalidation in the transaction that changes the price, and let relay() complete it.',
      '请在修改价格的事务里保存失效记录，再由 relay() 完成失效。',
    );
    const hasRelay = model.named('relay').some((relay) => model.childrenOf(relay).length > 0);
    return { reason, advice: exit && !hasRelay ? advice : undefined, decisive: commit, evidence };
  }
  if (fill && last.from < fill.from && fill.from < commit.from) {
    const reason = text(
      `${last.process} invalidated the entry before ${price} was committed. In between, ${fill.process} cached ${old} again.`,
      `${last.process} 在 ${price} 提交之前就让缓存失效了。在这两步之间，${fill.process} 又把 ${old} 写回了缓存。`,
    );
    return { reason, decisive: last, evidence };
  }
  if (fill && query && last.from < fill.from) {
    const reason = text(
      `${fill.process} read ${old} before ${writer} committed ${price}, but cached it after the last invalidation, which ${last.process} sent.`,
      `${fill.process} 在 ${writer} 提交 ${price} 之前读到 ${old}，却在 ${last.process} 最后一次让缓存失效之后才回填。`,
    );
    return { reason, decisive: fill, evidence };
  }
  const reason = text(
    `${last.process} wrote to Redis, but that did not stop ${read.call.process} from returning ${old}.`,
    `${last.process} 写过 Redis，但没能阻止 ${read.call.process} 返回 ${old}。`,
  );
  return { reason, decisive: hit ?? read.call, evidence };
}

export function explainFreshRead({ model, committed }: Prices, read: Read, update: Update): Cause {
  const { call, price, product } = update;
  if (!update.row) {
    const reason = text('The update did not commit, so the price did not change.', '更新没有提交，所以价格没有变化。');
    return { reason, decisive: model.childrenOf(call).at(-1) ?? call };
  }
  const old = committed(product)[committed(product).indexOf(price) - 1];
  const { commit, invalidations, fills } = commandsOf(model, update, old, read.call.from);
  const fill = fills.at(-1);
  const query = queryOf(model, model.parentOf(fill));
  const overtaking = fill && query && invalidations.find(({ from }) => from > query.from && from < fill.from);
  const removal = invalidations.find(({ from }) => from > Math.max(commit.from, fill?.from ?? 0));
  const evidence = [query, fill, commit, overtaking, read.query];
  if (overtaking && isRejected(fill)) {
    const reason = text(
      `${overtaking.process} invalidated the entry after ${fill.process} had read ${old}, so the script refused to cache that price.`,
      `${fill.process} 读到 ${old} 之后，${overtaking.process} 让缓存失效了，所以脚本拒绝回填这个价格。`,
    );
    return { reason, decisive: fill, evidence };
  }
  if (overtaking && removal?.name === 'redis.del' && removal.key === fill.key && fill.name === 'redis.set') {
    const reason = text(
      `${fill.process} cached the old price ${old}, but ${removal.process} happened to invalidate the entry afterward. A later refill would have remained.`,
      `${fill.process} 回填了旧价格 ${old}，只是 ${removal.process} 恰好随后又让缓存失效。回填再晚一些，旧价格就会留下。`,
    );
    return { reason, decisive: removal, evidence, lucky: true };
  }
  if (removal && !overtaking) {
    const reason =
      model.parentOf(removal)?.name === 'relay'
        ? text(
            `${call.process} committed ${price} without invalidating the entry afterward, but relay() completed the invalidation.`,
            `${call.process} 提交 ${price} 之后没有让缓存失效，但 relay() 补上了这一步。`,
          )
        : text(
            `${removal.process} invalidated the entry after the commit, and no reader cached ${old} after that.`,
            `${removal.process} 在提交之后让缓存失效，此后没有读请求回填 ${old}。`,
          );
    return { reason, decisive: removal, evidence };
  }
  if (invalidations.length > 0 && invalidations.every(({ name, from }) => name === 'redis.del' && from < commit.from)) {
    const reason = text(
      'The entry was deleted only before the commit, and no reader happened to refill it in between.',
      '缓存只在提交之前删除过，只是这期间恰好没有读请求回填。',
    );
    return { reason, decisive: invalidations.at(-1), evidence, lucky: true };
  }
  const reason = text(
    `The cache no longer served ${old} after relay() had returned.`,
    `relay() 返回之后，缓存不再提供 ${old}。`,
  );
  return { reason, decisive: read.query ?? read.call, evidence };
}
