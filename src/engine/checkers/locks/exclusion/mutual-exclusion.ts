import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { formatTimes } from '../../../../common/text/formatting.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { counted, type Text, text } from '../../../../common/text/text.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';
import { analyzeHolds, type Exclusion } from '../model/hold-intervals.ts';
import { explainExclusion } from './explain-overlap.ts';

/**
 * Checks that at most one process held `key` at a time, and gives the evidence and cause for a violation. The result is
 * inconclusive only if the lock was never acquired.
 */
export function checkExclusion(events: readonly HistoryEvent[], key: string): CheckResult {
  const exclusion = analyzeHolds(events, key);
  const sentence = exclusionSentence(exclusion);
  const { violation } = exclusion;
  if (violation === undefined) {
    return exclusion.acquisitions > 0 ? passed('held-by-one', sentence) : inconclusive('never-held', sentence);
  }
  return violated('held-by-two', sentence, {
    operations: [violation.first.op, violation.second.op],
    interval: { from: violation.from, to: violation.to },
    ...explainExclusion(events, key, violation),
  });
}

/** Returns the verdict sentence for a mutual exclusion analysis. */
function exclusionSentence({ key, violation, acquisitions, unknown }: Exclusion): Text {
  if (violation !== undefined) {
    const { first, second } = violation;
    const length = formatElapsed('for …', violation.from, violation.to);
    return text(
      `${first.process} and ${second.process} both held ${key} ${length.en}.`,
      `${first.process} 和 ${second.process} 同时持有 ${key}，${length['zh-cn']}。`,
    );
  }
  if (acquisitions === 0) return text(`No client ever acquired ${key}.`, `从头到尾没有人拿到过 ${key}。`);
  const extra =
    unknown === 0
      ? text('', '')
      : text(` The outcome of ${counted(unknown, 'other attempt')} is unknown.`, `（另有 ${unknown} 次结果未知）`);
  return text(
    `${key} was acquired ${formatTimes(acquisitions)} and never had more than one holder.${extra.en}`,
    `${key} 从未被两个客户端同时持有：加锁成功 ${acquisitions} 次${acquisitions === 1 ? '' : '，一次一个'}${extra['zh-cn']}。`,
  );
}
