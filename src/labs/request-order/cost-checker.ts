/** Measures the cost of keeping changes in order: commands per change, write latency and throughput. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { changesOf, writtenAt } from '../../common/run-model/row-changes.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { text } from '../../common/text/text.ts';
import { type CheckResult, passed } from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import { quantile } from '../../engine/checkers/locks/waiting/polling-cost.ts';
import { lineIn } from './cart.ts';
import { checkCart, sentChanges } from './checker.ts';

/**
 * Checks the cart and measures the cost of its changes. Only keys with the prefix `measured` are included in the
 * measurement. Changes to other keys warm up the services, giving them time to open sessions and claim partitions. Each
 * change to an item must set a different quantity.
 */
export function checkWithCost(events: readonly HistoryEvent[], measured: string): CheckResult {
  const made = new Map<string, number>();
  for (const { state } of changesOf(events)) {
    const line = lineIn(state);
    if (line) made.set(`${state.key} ${line.quantity}`, writtenAt(state));
  }
  const run = runModelOf(events);
  const changes = [...sentChanges(run.operations)].flatMap(([key, sent]) =>
    key.startsWith(measured)
      ? sent.flatMap(({ change, sending }) => {
          const at = made.get(`entry/${key} ${change.quantity}`);
          return sending && at !== undefined
            ? [{ asked: sending.invoke.time, took: at - sending.invoke.time, at }]
            : [];
        })
      : [],
  );
  const result = checkCart(events);
  if (result.outcome !== 'holds' || changes.length === 0) return result;
  const began = changes.map(({ asked }) => asked).reduce((a, b) => Math.min(a, b));
  const length = changes.map(({ at }) => at).reduce((a, b) => Math.max(a, b)) - began;
  const sent = run.commands.filter(({ from }) => from >= began);
  const took = changes.map((change) => Math.max(0, change.took)).toSorted((a, b) => a - b);
  const [p50, p99] = [quantile(took, 0.5) ?? 0, quantile(took, 0.99) ?? 0];
  const commands = sent.length / changes.length;
  const rate = (changes.length / length) * 1e9;
  const [each, half, most, second] = [commands.toFixed(1), formatDuration(p50), formatDuration(p99), rate.toFixed(0)];
  const sentence = text(
    `The ${changes.length} measured changes averaged ${each} requests each (commands plus service calls). Write latency was ${half} (p50) and ${most} (p99), at ${second} changes per second.`,
    `测量了 ${changes.length} 次变更：平均每次 ${each} 条命令和调用，写入延迟 ${half}（p50）、${most}（p99）；每秒 ${second} 次变更。`,
  );
  const figures = { changeCommands: commands, writtenP50: p50, writtenP99: p99, changeRate: rate };
  return allOf(result, { ...passed('cost-measured', sentence), figures });
}
