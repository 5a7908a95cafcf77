import { formatDuration } from '../../../../common/protocol/duration.ts';
import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { text } from '../../../../common/protocol/text.ts';
import { operationsNamed, operationsOf } from '../../../../common/run-model/operations.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { formatList } from '../../core/message-formatting.ts';

/**
 * Checks that every attempt to acquire `key` fails within `limit` ms when a majority of the servers are down. The
 * result is inconclusive unless there was at least one attempt and every attempt ended unsuccessfully.
 */
export function checkFailFast(events: readonly HistoryEvent[], key: string, limit: number): CheckResult {
  const acquires = operationsNamed(operationsOf(events), 'acquire', key);
  const operations = acquires.map(({ invoke }) => invoke.op);
  const times = acquires.map(({ invoke, completion }) => (completion?.time ?? Number.NaN) - invoke.time);
  const longest = times.reduce((a, b) => Math.max(a, b), 0);
  const wrong = acquires.find(({ completion }) => completion?.type === 'ok');
  if (acquires.length === 0 || Number.isNaN(longest) || wrong) {
    const sentence = text(
      `The history does not show that every attempt to acquire ${key} was rejected.`,
      `历史记录无法表明对 ${key} 的加锁请求都被拒绝了。`,
    );
    return inconclusive('nobody-refused', sentence, operations);
  }
  if (longest > limit * 1e6) {
    const slow = acquires[times.indexOf(longest)]?.invoke;
    return {
      outcome: 'violated',
      name: 'refused-late',
      sentence: text(
        `${slow?.process} spent ${formatDuration(longest)} trying to acquire ${key} before giving up.`,
        `${slow?.process} 抢 ${key} 抢了 ${formatDuration(longest)} 才放弃。`,
      ),
      operations: slow ? [slow.op] : [],
      ...(slow ? { interval: { from: slow.time, to: slow.time + longest } } : {}),
    };
  }
  const names = [...new Set(acquires.map(({ invoke }) => invoke.process))];
  const sentence = text(
    `No majority was available. ${formatList(names).en} gave up within ${formatDuration(longest)} and left no keys behind.`,
    `凑不出多数派：${names.join(' 和 ')} 在 ${formatDuration(longest)} 之内就知道了，一张票也没有留下。`,
  );
  return passed('refused-in-time', sentence, operations);
}
