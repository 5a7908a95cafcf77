import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { formatInstant } from '../../../common/text/run-times.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { blameOperation } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../core/check-result.ts';
import {
  blameEffects,
  confirmingOperation,
  type EffectReader,
  type ExpectationReader,
  type ExpectedEffect,
  effectsOf,
  type ObservedEffect,
} from './message-effects.ts';

/** Options for checking that each message or request takes effect exactly once. */
export interface ExactlyOnceOptions {
  readonly effect: EffectReader;
  readonly wanted: ExpectationReader;
}

/** A message or request that took effect the wrong number of times. */
export type Miscount =
  | { readonly kind: 'twice'; readonly first: ObservedEffect; readonly second: ObservedEffect }
  | { readonly kind: 'unwanted'; readonly found: ObservedEffect }
  | { readonly kind: 'never'; readonly wanted: ExpectedEffect };

/** Returns the first duplicate, unexpected or missing effect, in that order of priority. */
export function findMiscount(
  found: readonly ObservedEffect[],
  wanted: readonly ExpectedEffect[],
): Miscount | undefined {
  const first = new Map<string, ObservedEffect>();
  for (const second of found) {
    const before = first.get(second.id);
    if (before) return { kind: 'twice', first: before, second };
    first.set(second.id, second);
  }
  const ids = new Set(wanted.map(({ id }) => id));
  const unwanted = found.find(({ id }) => !ids.has(id));
  if (unwanted) return { kind: 'unwanted', found: unwanted };
  const never = wanted.find(({ id, certain }) => certain && !first.has(id));
  return never && { kind: 'never', wanted: never };
}

/**
 * Checks that every confirmed message or request took effect exactly once. A request with an unknown outcome may take
 * effect at most once. Other unconfirmed messages and requests must have no effect. Duplicate deliveries are allowed,
 * because exactly-once processing combines at-least-once delivery with deduplication. The result is inconclusive if no
 * effects were expected.
 */
export function checkExactlyOnce(events: readonly HistoryEvent[], options: ExactlyOnceOptions): CheckResult {
  const found = effectsOf(events, options.effect);
  const wanted = options.wanted(events);
  const miscount = findMiscount(found, wanted);
  const run = runModelOf(events);
  switch (miscount?.kind) {
    case 'twice': {
      const { first, second } = miscount;
      return violated('duplicate-effect', twice(first, second), blameEffects(run, first, second));
    }
    case 'unwanted':
      return violated('unconfirmed-effect', unwanted(miscount.found), blameEffects(run, miscount.found));
    case 'never': {
      const { id, time } = miscount.wanted;
      const op = confirmingOperation(run.operations, miscount.wanted);
      return violated('missing-effect', never(miscount.wanted), {
        ...(op !== undefined && blameOperation(run, op)),
        ids: [id],
        interval: { from: time, to: run.end },
      });
    }
    default:
      return wanted.length > 0
        ? passed('exactly-once', once(found, wanted))
        : inconclusive('nothing-due', once(found, wanted));
  }
}

function twice({ id, state: first }: ObservedEffect, { state: second }: ObservedEffect): Text {
  const [a, b] = [formatInstant(first.time), formatInstant(second.time)];
  return text(
    `${id} took effect twice: ${first.key} at ${a.en} and ${second.key} at ${b.en}.`,
    `${id} 生效了两次：先在${a['zh-cn']}写入 ${first.key}，又在${b['zh-cn']}写入 ${second.key}。`,
  );
}

function unwanted({ id, state }: ObservedEffect): Text {
  const at = formatInstant(state.time);
  return text(
    `${id} took effect at ${at.en} (${state.key}), even though it was never confirmed.`,
    `${id} 没有得到确认，却在${at['zh-cn']}生效了（${state.key}）。`,
  );
}

function never({ id, by, time }: ExpectedEffect): Text {
  const at = formatInstant(time);
  return text(
    `${by} confirmed ${id} at ${at.en}, but it never took effect.`,
    `${by} 在${at['zh-cn']}就确认了 ${id}，它却一直没有生效。`,
  );
}

function once(found: readonly ObservedEffect[], wanted: readonly ExpectedEffect[]): Text {
  if (wanted.length === 0)
    return text('No message or request was expected to take effect.', '没有需要生效的消息或请求。');
  const [one] = found;
  if (one && found.length === 1) return text(`${one.id} took effect exactly once.`, `${one.id} 恰好生效了一次。`);
  const all = found.length === 2 ? 'Both' : `All ${found.length}`;
  return found.length === 0
    ? text('Nothing was confirmed, and nothing took effect.', '没有确认过什么，也没有什么生效。')
    : text(`${all} operations took effect exactly once.`, `${found.length} 个操作全部生效，每个恰好一次。`);
}
