import type { HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { mentionsId } from '../../../common/run-model/run-queries.ts';
import { formatList, formatTimes } from '../../../common/text/formatting.ts';
import { formatInstant } from '../../../common/text/run-times.ts';
import { counted, text } from '../../../common/text/text.ts';
import { blameCommands, blameWrites } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../core/check-result.ts';
import { type EffectReader, effectsOf } from './message-effects.ts';

/** Options for checking that a poison message is dead-lettered without blocking other keys. */
export interface PoisonOptions {
  readonly effect: EffectReader;
  /** The message that always fails. */
  readonly poison: string;
  /** Later messages with the same key, which must wait. */
  readonly behind: readonly string[];
  /** Messages with other keys, which must not be affected. */
  readonly others: readonly string[];
  /** Returns the message ID and attempt count if the row records a dead letter. */
  parked(state: ServerState): { readonly id: string; readonly tries: number } | undefined;
}

/**
 * Checks the handling of a poison message, which fails on every attempt. Messages with other keys must not be blocked.
 * Later messages with the same key must not overtake the poison message. The poison message must be recorded as a dead
 * letter so that an operator can find it. The result is inconclusive if the message never failed.
 */
export function checkPoisonMessage(events: readonly HistoryEvent[], options: PoisonOptions): CheckResult {
  const { poison, behind, others, effect, parked } = options;
  const found = effectsOf(events, effect);
  const isPoison = ({ id }: { readonly id: string }): boolean => id === poison;
  const run = runModelOf(events);
  const failed = run.named('postgres.query').filter((one) => one.outcome === 'fail' && mentionsId(one, poison));
  const last = failed.at(-1);
  const row = run.states.flatMap((state) => parked(state) ?? []).findLast(isPoison);
  if (!last && !row) {
    const never = text(`${poison} never failed.`, `${poison} 从未失败过。`);
    return inconclusive('nothing-failed', never);
  }
  const from = failed[0]?.from ?? 0;
  const end = run.end;
  const proof = { ...blameCommands(run, last), ids: [poison], interval: { from, to: end } };
  const times = failed.length;

  const waiting = others.filter((id) => !found.some((one) => one.id === id));
  if (waiting.length > 0) {
    const [names, plural] = [formatList(waiting), waiting.length > 1];
    const sentence = text(
      `${poison} failed ${formatTimes(times)} and is blocking the unrelated ${plural ? 'messages' : 'message'} ${names.en}.`,
      `${poison} 失败了 ${times} 次，把不相干的 ${names['zh-cn']} 也堵在了后面。`,
    );
    return violated('poison-blocks-others', sentence, { ...proof, ids: [poison, ...waiting] });
  }

  const early = found.find(({ id }) => behind.includes(id));
  if (early) {
    const at = formatInstant(early.state.time);
    const sentence = text(
      `${early.id} took effect at ${at.en}, even though ${poison}, an earlier message with the same key, was never processed.`,
      `${early.id} 在${at['zh-cn']}抢先生效了：同一个 key 里，排在它前面的 ${poison} 还没有处理。`,
    );
    const interval = { from, to: early.state.time };
    return violated('poison-overtaken', sentence, {
      ...blameWrites(run, early.state),
      ids: [early.id, poison],
      interval,
    });
  }

  if (!row) {
    const sentence = text(
      `${poison} failed ${formatTimes(times)} and was silently dropped, with no dead-letter record.`,
      `${poison} 失败了 ${times} 次，却没有转入死信：再也不会有人知道它。`,
    );
    return violated('poison-dropped', sentence, proof);
  }
  const [names, rest] = [formatList(behind), formatList(others)];
  const sentence = text(
    `${poison} was dead-lettered after ${counted(row.tries, 'attempt')}. ${names.en} ${behind.length === 1 ? 'has the same key and is' : 'have the same key and are'} waiting behind it, while ${rest.en} ${others.length === 1 ? 'was' : 'were'} processed normally.`,
    `${poison} 试了 ${row.tries} 次后转入死信；同一个 key 的 ${names['zh-cn']} 在后面等着，${rest['zh-cn']} 照常处理。`,
  );
  return passed('poison-parked', sentence);
}
