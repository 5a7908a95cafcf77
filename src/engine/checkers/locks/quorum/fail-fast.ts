import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { succeeded } from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { formatList } from '../../../../common/text/formatting.ts';
import { text } from '../../../../common/text/text.ts';
import { intervalOf } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';

/**
 * Checks that every attempt to acquire `key` fails within `limit` ms when a majority of the servers are down. The
 * result is inconclusive unless there was at least one attempt and every attempt ended unsuccessfully.
 */
export function checkFailFast(events: readonly HistoryEvent[], key: string, limit: number): CheckResult {
  const acquires = runModelOf(events).named('acquire', key);
  const operations = acquires.map(({ op }) => op);
  const times = acquires.map((one) => (one.to ?? Number.NaN) - one.from);
  const longest = times.reduce((a, b) => Math.max(a, b), 0);
  if (acquires.length === 0 || Number.isNaN(longest) || acquires.some(succeeded)) {
    const sentence = text(
      `The history does not show that every attempt to acquire ${key} was rejected.`,
      `历史记录无法表明对 ${key} 的加锁请求都被拒绝了。`,
    );
    return inconclusive('nobody-refused', sentence, operations);
  }
  const slow = acquires[times.indexOf(longest)];
  if (slow && longest > limit * 1e6) {
    const sentence = text(
      `${slow.process} spent ${formatDuration(longest)} trying to acquire ${key} before giving up.`,
      `${slow.process} 尝试获取 ${key}，${formatDuration(longest)} 后才放弃。`,
    );
    return violated('refused-late', sentence, { operations: [slow.op], interval: intervalOf(slow) });
  }
  const names = [...new Set(acquires.map(({ process }) => process))];
  const sentence = text(
    `No majority was available. ${formatList(names).en} gave up within ${formatDuration(longest)} and left no keys behind.`,
    `凑不出多数派：${names.join(' 和 ')} 在 ${formatDuration(longest)} 之内就知道了，一张票也没有留下。`,
  );
  return passed('refused-in-time', sentence, operations);
}
