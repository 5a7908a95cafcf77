/** Summarizes whether Ann's cart reflects her latest change. */

import { formatDuration } from '../../common/text/duration.ts';
import { text } from '../../common/text/text.ts';
import type { CheckedRun, Explanation, Summarizer } from '../../course/summarize-run.ts';
import { type Cell, compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { lineIn } from './cart.ts';
import { pairOf } from './change-pair.ts';
import { consequenceOf, type SentChange, sentChanges } from './checker.ts';
import { explainOverwrite, explainProtection } from './ordering-explanations.ts';

export const summarize: Summarizer = (run) => {
  const { model, verdict } = run;
  const items = [...sentChanges(model.operations).values()];
  if (verdict.figures?.changeCommands !== undefined) return summarizeCost(run, items);
  const changes =
    verdict.outcome === 'violated'
      ? items.find((item) => item.some(({ sending }) => sending && verdict.operations.includes(sending.invoke.op)))
      : items.find((item) => item.length > 1);
  return changes && summarizeItem(run, changes);
};

function summarizeItem(run: CheckedRun, changes: readonly SentChange[]): Explanation | undefined {
  const { model, verdict } = run;
  const latest = changes.findLast(({ sending }) => sending);
  if (!latest) return undefined;
  const { key, version, quantity } = latest.change;
  const row = model.statesOf(`entry/${key}`).at(-1);
  const actual = (row && lineIn(row)?.quantity) ?? null;
  const failed = verdict.outcome === 'violated';
  if (failed === (actual === quantity)) return undefined;
  const older = changes.findLast(({ change }) => change.version < version && (!failed || change.quantity === actual));
  const pair = older && pairOf(run, older.change, latest.change);
  const explanation = pair && (failed ? explainOverwrite(pair) : explainProtection(pair));
  const consequence = consequenceOf(latest.change, actual);
  const label = text(`Quantity of '${key}'`, `${key} 的数量`);
  const quantityRow = compared(label, quantityCell(null), quantityCell(actual), quantityCell(quantity), failed);
  if (!pair || !explanation)
    return {
      consequence,
      reason: failed ? undefined : verdict.sentence,
      decisive: latest.sending?.completion,
      values: [quantityRow],
    };
  const inEffect = failed ? pair.older : pair.newer;
  const changeRow = compared(text('Change in effect', '生效的变更'), none, inEffect.name, pair.newer.name);
  return { ...explanation, consequence, values: [quantityRow, changeRow] };
}

function quantityCell(quantity: unknown): Cell {
  return quantity === null ? text('not in cart', '不在购物车里') : JSON.stringify(quantity);
}

function summarizeCost({ verdict }: CheckedRun, items: readonly (readonly SentChange[])[]): Explanation {
  const { changeCommands = 0, writtenP50 = 0, changeRate = 0 } = verdict.figures ?? {};
  const [requests, latency, rate] = [changeCommands.toFixed(1), formatDuration(writtenP50), changeRate.toFixed(0)];
  const { length } = items;
  const sentence = text(
    `Each item's changes were sent one at a time, so this run measures cost and does not test ordering. The median write took ${latency}, at ${rate} changes per second.`,
    `每件商品的变更都是逐个发送的，所以这次运行只测量开销，不考验顺序。写入延迟的中位数是 ${latency}，每秒 ${rate} 次变更。`,
  );
  return {
    consequence: text(
      `All ${length} cart items are correct, at a cost of ${requests} requests per change.`,
      `购物车里 ${length} 件商品全部正确，每次变更平均用了 ${requests} 个请求。`,
    ),
    reason: sentence,
    decisive: undefined,
    values: [
      compared(text('Items up to date', '已更新到最新的商品'), 0, length, length),
      compared(text('Requests per change', '每次变更的请求数'), none, requests, text('no limit', '不限'), false),
    ],
  };
}
