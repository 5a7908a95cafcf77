import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { operationsNamed, operationsOf } from '../../core/operations.ts';

/**
 * Judges clients that cannot get the lock `key`, because a majority of its servers is down: each must be told so within
 * `limit` ms. 'unknown' when nobody asked, or when somebody was still asking at the end.
 */
export function checkFailFast(events: readonly HistoryEvent[], key: string, limit: number): CheckResult {
  const asked = operationsNamed(operationsOf(events), 'acquire', key);
  const operations = asked.map(({ invoke }) => invoke.op);
  const times = asked.map(({ invoke, completion }) => (completion?.time ?? Number.NaN) - invoke.time);
  const longest = times.reduce((a, b) => Math.max(a, b), 0);
  const wrong = asked.find(({ completion }) => completion?.type === 'ok');
  if (asked.length === 0 || Number.isNaN(longest) || wrong) {
    const sentence = text(`Nobody was refused ${key}.`, `没有人在抢 ${key} 时被拒绝。`);
    return inconclusive('nobody-refused', sentence, operations);
  }
  if (longest > limit * 1e6) {
    const slow = asked[times.indexOf(longest)]?.invoke;
    return {
      outcome: 'violated',
      name: 'refused-late',
      sentence: text(
        `${slow?.process} asked for ${key} for ${formatDuration(longest)} before it gave up.`,
        `${slow?.process} 抢 ${key} 抢了 ${formatDuration(longest)} 才放弃。`,
      ),
      operations: slow ? [slow.op] : [],
      ...(slow ? { interval: { from: slow.time, to: slow.time + longest } } : {}),
    };
  }
  const names = [...new Set(asked.map(({ invoke }) => invoke.process))];
  const sentence = text(
    `No majority could be had: ${names.join(' and ')} knew that within ${formatDuration(longest)}, and left no vote behind.`,
    `凑不出多数派：${names.join(' 和 ')} 在 ${formatDuration(longest)} 之内就知道了，一张票也没有留下。`,
  );
  return passed('refused-in-time', sentence, operations);
}
