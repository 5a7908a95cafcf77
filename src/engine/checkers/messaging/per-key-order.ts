/** Checks that messages with the same key take effect in the order they were sent. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { IntervalIndex } from '../../../common/run-model/interval-index.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { text } from '../../../common/text/text.ts';
import { blameWrites } from '../core/blame.ts';
import { type CheckResult, violated } from '../core/check-result.ts';
import { type EffectReader, effectsOf } from './message-effects.ts';

/**
 * Returns a violation if a message took effect out of order, or undefined otherwise.
 * @param sent IDs of messages with the same key, in the order they were sent
 */
export function checkKeyOrder(
  events: readonly HistoryEvent[],
  effect: EffectReader,
  sent: readonly string[],
): CheckResult | undefined {
  const ranks = new Map([...new Set(sent)].map((id, rank) => [id, rank]));
  const found = effectsOf(events, effect).flatMap((one) => {
    const rank = ranks.get(one.id);
    return rank === undefined ? [] : [{ ...one, rank }];
  });
  const byRank = new IntervalIndex(
    [...found.entries()],
    ([, { rank }]) => rank,
    ([position]) => position,
  );
  const run = runModelOf(events);
  for (const [i, early] of found.entries()) {
    // Find the first message that was sent before `early` but took effect after it.
    const late = byRank.find({ from: i, to: early.rank - 1 })?.[1];
    if (!late) continue;
    const sentence = text(
      `${early.id} took effect before ${late.id}, which has the same key and was sent first.`,
      `${early.id} 抢在 ${late.id} 前面生效了，可两条消息的 key 相同，先发的是 ${late.id}。`,
    );
    const cause = text(
      'The messages were processed concurrently. Finish each message before starting the next one with the same key.',
      '两条消息是并发处理的。同一个 key 的消息，要等上一条处理完，才能处理下一条。',
    );
    const interval = { from: early.state.time, to: late.state.time };
    const ids = [early.id, late.id];
    return violated('message-overtaken', sentence, { cause, ...blameWrites(run, early.state), ids, interval });
  }
  return undefined;
}
