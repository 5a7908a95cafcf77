/** Describes the faults that a history records. */

import { formatDuration } from '../../common/protocol/duration.ts';
import { faultBehavior } from '../../common/protocol/faults.ts';
import { serverName } from '../../common/protocol/server-kinds.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { formatTimes } from '../checkers/core/message-formatting.ts';
import type { Evidence, FaultSpan } from './evidence.ts';
import { phrase, quote, sentences } from './phrases.ts';
import { nameOf } from './trace.ts';

const maxSentences = 5;

export function describeFaults({ faults, events }: Evidence): Text {
  const clients = new Set(events.flatMap((event) => (event.type === 'invoke' ? [event.process] : [])));
  const shown = faults.filter((fault) => !isTrigger(fault, faults));
  if (shown.length === 0) return text('No fault was injected.', '没有注入故障。');
  const groups = Map.groupBy(
    shown,
    ({ fault, target, error }) => `${fault} ${error} ${clients.has(target) ? target : target.replace(/[^>]*$/, '')}`,
  );
  const all = [...groups.values()].flatMap((group) => {
    // Of several time skips, the longest matters most.
    const [first] = group.toSorted((a, b) => (b.length ?? 0) - (a.length ?? 0));
    if (!first) return [];
    const [from = '', to] = first.target.split('>');
    const targets = [...new Set(group.map(({ target }) => serverName(target.replace(/.*>/, ''))))];
    const behavior = faultBehavior(first.fault, to ? 'link' : clients.has(from) ? 'client' : 'server');
    const what = behavior.describe({
      ...first,
      who: to ? from : targets.join(', '),
      to: targets.join(', '),
      many: targets.length > 1,
    });
    const detail =
      group.length > targets.length && first.length === undefined
        ? text(formatTimes(group.length), `${group.length} 次`)
        : detailOf(first, faults);
    return detail ? phrase('{0} ({1}).', '{0}（{1}）。', what, detail) : phrase('{0}.', '{0}。', what);
  });
  return sentences(
    ...all.slice(0, maxSentences),
    all.length > maxSentences && text('The timeline shows the other faults.', '其余故障见时间线。'),
  );
}

/** Returns whether a process stopped at a crash point only so that another fault could be injected there. */
export function isTrigger(stop: FaultSpan, faults: readonly FaultSpan[]): boolean {
  return faults.some((fault) => triggers(stop, fault));
}

function triggers(stop: FaultSpan, { fault, target, time }: FaultSpan): boolean {
  return (
    stop.fault === 'stop' &&
    fault !== 'stop' &&
    target.split('>')[0] === stop.target &&
    stop.time <= time &&
    time <= stop.until
  );
}

function detailOf(fault: FaultSpan, faults: readonly FaultSpan[]): Text | undefined {
  const at = fault.at ?? faults.find((stop) => triggers(stop, fault))?.at;
  if (at) {
    const name = quote(nameOf({ operation: at.operation, value: [at.words] }));
    if (at.side === 'after') return phrase('after {0}', '在 {0} 之后', name);
    return fault.target.includes('>')
      ? phrase('at {0}', '发送 {0} 时', name)
      : phrase('before {0}', '在 {0} 之前', name);
  }
  if (fault.fault !== 'freeze' || !Number.isFinite(fault.until)) return undefined;
  return phrase('for {0}', '持续 {0}', formatDuration(fault.until - fault.time));
}
