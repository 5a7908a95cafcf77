/** How often the order service was told of one thing, and whether ever more rarely. */
import { blameCommands } from '../../checkers/core/blame.ts';
import { type CheckResult, passed } from '../../checkers/core/check-result.ts';
import { type Operation, operationsOf } from '../../checkers/core/operations.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { notifyCall, receiver, sender } from './harness.ts';
import type { Notice } from './naive.ts';
import { statusLabels } from './tables.ts';

/** Who gives up later than that does not, as far as a scene can tell. */
const mostTries = 10;
/** Fewer do not tell whether the pauses grow. */
const fewestTries = 5;
/** The later half of the pauses is longer by so much at least: doubled ones grow fourfold, less on a busy machine. */
const growth = 1.25;

/** The calls that told of an order that it was paid, or refunded. */
export function attemptsOf(operations: Iterable<Operation>, id: string, state: string): Operation[] {
  return [...operations].filter(({ invoke }) => {
    const said = JSON.stringify(invoke.value) ?? '';
    return isTry(invoke) && said.includes(`"${id}"`) && said.includes(`"${state}"`);
  });
}

function isTry({ process, operation }: Operation['invoke']): boolean {
  return process === sender && operation === notifyCall;
}

/** Judges whether the tries of each notice are bounded, and their pauses grow. */
export function checkRetries(events: readonly HistoryEvent[]): CheckResult {
  const operations = operationsOf(events);
  const tries = [...operations.values()].filter(({ invoke }) => isTry(invoke));
  const byNotice = Map.groupBy(tries, ({ invoke }) => JSON.stringify(invoke.value));
  const [longest = []] = [...byNotice.values()].toSorted((a, b) => b.length - a.length);
  const times = longest.map(({ invoke }) => invoke.time);
  const [from = 0, to = 0] = [times[0], times.at(-1)];
  const [count, length] = [longest.length, formatDuration(to - from)];
  const last = longest.at(-1)?.invoke;
  const { key = '?', body = 'paid' } = (last?.value ?? {}) as Partial<Notice>;
  const what = text(`that ${key} is ${body}`, `“${key} ${statusLabels[body]['zh-cn']}”`);
  const proof = { ...blameCommands(operations, longest.at(-1)), interval: { from, to } };
  if (count > mostTries) {
    const sentence = text(
      `Within ${length} ${sender} told ${receiver} ${count} times ${what.en}, and it would not stop.`,
      `${sender} 在 ${length} 里把${what['zh-cn']}通知了 ${receiver} ${count} 次，还不肯停。`,
    );
    return { outcome: 'violated', name: 'never-gives-up', sentence, ...proof };
  }
  // From the end of a try: how long one takes is not for the sender to say.
  const ends = longest.map(({ invoke, completion }) => completion?.time ?? invoke.time);
  const pauses = times.slice(1).map((time, i) => Math.max(0, time - (ends[i] ?? time)));
  const half = Math.floor(pauses.length / 2);
  const [early, late] = [pauses.slice(0, half), pauses.slice(-half)].map((some) => some.reduce((a, b) => a + b, 0));
  if (count >= fewestTries && early !== undefined && late !== undefined && late < growth * early) {
    const words = pauses.map(formatDuration).join(', ');
    const sentence = text(
      `${sender} told ${receiver} ${count} times ${what.en}, but its pauses do not grow: ${words}.`,
      `${sender} 把${what['zh-cn']}通知了 ${receiver} ${count} 次，间隔却没有越来越长：${words}。`,
    );
    return { outcome: 'violated', name: 'no-backoff', sentence, ...proof };
  }
  const sentence =
    count === 1
      ? text('Each notice was sent once.', '每条通知只发了一次。')
      : text(
          `A notice took ${count} tries at the most, within ${length}.`,
          `每条通知最多发了 ${count} 次，历时 ${length}。`,
        );
  return passed('tries-bounded', sentence);
}
