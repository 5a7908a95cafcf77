/** Describes the faults that a history records. */

import { faultBehavior } from '../../common/faults/faults.ts';
import type { FaultInterval } from '../../common/run-model/model-types.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { clientsOf } from '../../common/run-model/run-queries.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { formatTimes } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import { phrase, quote, sentences } from './phrases.ts';
import { nameOf } from './trace.ts';

const maxSentences = 5;

/** @param until Later time skips are omitted. Every run of a search ends with some, whether or not its failure needs them. */
export function describeFaults(run: RunModel, until: number): Text {
  const { faults } = run;
  const clients = clientsOf(run);
  const shown = faults.filter(
    (fault) => !isTrigger(fault, faults) && (fault.kind !== 'time-skip' || fault.from <= until),
  );
  if (shown.length === 0) return text('No fault was injected.', '没有注入故障。');
  const groups = Map.groupBy(
    shown,
    ({ kind, target, error }) => `${kind} ${error} ${clients.has(target) ? target : target.replace(/[^>]*$/, '')}`,
  );
  const all = [...groups.values()].flatMap((group) => {
    // Of several time skips, the longest matters most.
    const [first] = group.toSorted((a, b) => (b.length ?? 0) - (a.length ?? 0));
    if (!first) return [];
    const [from = '', to] = first.target.split('>');
    const targets = [...new Set(group.map(({ target }) => serverName(target.replace(/.*>/, ''))))];
    const behavior = faultBehavior(first.kind, to ? 'link' : clients.has(from) ? 'client' : 'server');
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
export function isTrigger(stop: FaultInterval, faults: readonly FaultInterval[]): boolean {
  return faults.some((fault) => triggers(stop, fault));
}

function triggers(stop: FaultInterval, { kind, target, from }: FaultInterval): boolean {
  const isDuring = stop.from <= from && from <= stop.to;
  return stop.kind === 'stop' && kind !== 'stop' && target.split('>')[0] === stop.target && isDuring;
}

function detailOf(fault: FaultInterval, faults: readonly FaultInterval[]): Text | undefined {
  const at = fault.at ?? faults.find((stop) => triggers(stop, fault))?.at;
  if (at) {
    const name = quote(nameOf({ operation: at.operation, value: [at.words] }));
    if (at.side === 'after') return phrase('after {0}', '在 {0} 之后', name);
    return fault.target.includes('>')
      ? phrase('at {0}', '发送 {0} 时', name)
      : phrase('before {0}', '在 {0} 之前', name);
  }
  if (fault.kind !== 'freeze' || !Number.isFinite(fault.to)) return undefined;
  return phrase('for {0}', '持续 {0}', formatDuration(fault.to - fault.from));
}
