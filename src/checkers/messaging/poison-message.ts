import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { blameCommands } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../core/check-result.ts';
import { formatList } from '../core/message-formatting.ts';
import { type Operation, operationsOf } from '../core/operations.ts';
import { commandOf } from '../core/row-changes.ts';
import { type EffectReader, effectsOf } from './message-effects.ts';

export interface PoisonOptions {
  readonly effect: EffectReader;
  /** The message that cannot be handled. */
  readonly poison: string;
  /** Messages of its key that come after it: they have to wait. */
  readonly behind: readonly string[];
  /** Messages of other keys: they have nothing to do with it. */
  readonly others: readonly string[];
  /** The message that a row says is parked, with how often it was tried. */
  parked(state: ServerState): { readonly id: string; readonly tries: number } | undefined;
}

/**
 * Judges what becomes of a message that fails each time: it keeps no other key waiting, the later ones of its own key do not
 * overtake it, and at the end a row says that it is parked, so that somebody can hear of it. 'unknown' when it was never seen
 * to fail.
 */
export function checkPoisonMessage(events: readonly HistoryEvent[], options: PoisonOptions): CheckResult {
  const { poison, behind, others, effect, parked } = options;
  const found = effectsOf(events, effect);
  const isPoison = ({ id }: { readonly id: string }): boolean => id === poison;
  const operations = operationsOf(events);
  const failed = [...operations.values()].filter((command) => hasFailed(command, poison));
  const last = failed.at(-1);
  const row = events.flatMap((event) => (event.type === 'state' ? (parked(event) ?? []) : [])).findLast(isPoison);
  if (!last && !row) {
    const never = text(`${poison} never failed.`, `${poison} 从未失败过。`);
    return inconclusive('nothing-failed', never);
  }
  const from = failed[0]?.invoke.time ?? 0;
  const end = events.at(-1)?.time ?? from;
  const blamed = blameCommands(operations, last);
  const times = failed.length;

  const waiting = others.filter((id) => !found.some((one) => one.id === id));
  if (waiting.length > 0) {
    const [names, plural] = [formatList(waiting), waiting.length > 1];
    return {
      outcome: 'violated',
      name: 'poison-blocks-others',
      sentence: text(
        `${poison} failed ${times} times, and ${names.en}, which ${plural ? 'have' : 'has'} nothing to do with it, ${plural ? 'wait' : 'waits'} behind it.`,
        `${poison} 失败了 ${times} 次，把不相干的 ${names['zh-cn']} 也堵在了后面。`,
      ),
      ...blamed,
      interval: { from, to: end },
    };
  }

  const early = found.find(({ id }) => behind.includes(id));
  if (early) {
    const at = formatDuration(early.state.time);
    return {
      outcome: 'violated',
      name: 'poison-overtaken',
      sentence: text(
        `${early.id} took effect at ${at}, though ${poison} comes before it, has the same key, and was never handled.`,
        `${early.id} 在 ${at} 抢先生效了：同一个 key 里，排在它前面的 ${poison} 还没有处理。`,
      ),
      ...blameCommands(operations, commandOf(operations, early.state)),
      interval: { from, to: early.state.time },
    };
  }

  if (!row) {
    return {
      outcome: 'violated',
      name: 'poison-dropped',
      sentence: text(
        `${poison} failed ${times === 1 ? 'once' : `${times} times`} and was dropped: no row says so, and nobody will hear of it.`,
        `${poison} 失败了 ${times} 次，却没有转入死信：再也不会有人知道它。`,
      ),
      ...blamed,
      interval: { from, to: end },
    };
  }
  const [names, rest] = [formatList(behind), formatList(others)];
  const sentence = text(
    `${poison} became a dead letter after ${row.tries === 1 ? 'one try' : `${row.tries} tries`}. ${names.en}, with the same key, waits behind it; ${rest.en} went on.`,
    `${poison} 试了 ${row.tries} 次后转入死信；同一个 key 的 ${names['zh-cn']} 在后面等着，${rest['zh-cn']} 照常处理。`,
  );
  return passed('poison-parked', sentence);
}

/** Whether it was a statement about the message that a server has refused. */
function hasFailed({ invoke, completion }: Operation, poison: string): boolean {
  return (
    completion?.type === 'fail' &&
    invoke.operation === 'postgres.query' &&
    // It may be named within a payload, where quotes are escaped.
    JSON.stringify(invoke.value).replaceAll('\\', '').includes(`"${poison}"`)
  );
}
