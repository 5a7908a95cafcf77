import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { type Text, text } from '../../../protocol/text.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { analyzeHolds, type Exclusion } from '../model/hold-intervals.ts';
import { explainExclusion } from './explain-overlap.ts';

/**
 * Whether `key` was held by one process at a time, in a sentence, with its proof and its cause.
 * 'unknown' only when nobody ever got the lock: then there was nothing to judge.
 */
export function checkExclusion(events: readonly HistoryEvent[], key: string): CheckResult {
  const exclusion = analyzeHolds(events, key);
  const sentence = exclusionSentence(exclusion);
  const { violation } = exclusion;
  if (violation === undefined) {
    return exclusion.acquisitions > 0 ? passed('held-by-one', sentence) : inconclusive('never-held', sentence);
  }
  return {
    outcome: 'violated',
    name: 'held-by-two',
    sentence,
    operations: [violation.first.op, violation.second.op],
    interval: { from: violation.from, to: violation.to },
    ...explainExclusion(events, key, violation),
  };
}

/** The verdict on mutual exclusion, as a colleague would say it. */
export function exclusionSentence({ key, violation, acquisitions, unknown }: Exclusion): Text {
  if (violation !== undefined) {
    const { first, second } = violation;
    const length = formatDuration(violation.to - violation.from);
    return text(
      `${first.process} and ${second.process} both held ${key} for ${length}.`,
      `${first.process} 和 ${second.process} 同时持有 ${key}，长达 ${length}。`,
    );
  }
  if (acquisitions === 0) return text(`Nobody ever got ${key}.`, `从头到尾没有人拿到过 ${key}。`);
  const extra =
    unknown === 0
      ? text('', '')
      : text(` (the outcome of ${unknown} more is unknown)`, `（另有 ${unknown} 次结果未知）`);
  if (acquisitions === 1) {
    return text(
      `${key} had one holder at a time: it was taken once${extra.en}.`,
      `${key} 从未被两个人同时持有：加锁成功 1 次${extra['zh-cn']}。`,
    );
  }
  return text(
    `${key} had one holder at a time: it was taken ${acquisitions} times${extra.en}.`,
    `${key} 从未被两个人同时持有：加锁成功 ${acquisitions} 次，一次一个${extra['zh-cn']}。`,
  );
}
