import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent, Invoke } from '../../../protocol/history.ts';
import { serverName } from '../../../protocol/server-kinds.ts';
import { type Text, text } from '../../../protocol/text.ts';
import { sourceLinesOf } from '../../core/blame.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { operationsOf, statesOf } from '../../core/operations.ts';

/**
 * Whether somebody was left waiting: at the end of the run, no client had done anything for a long time, no fault stood
 * in the way, and yet an acquire or a release of a living client had not come to its end.
 * @param quiet how long nothing must have happened, ms: more than a lease and a waiter's longest pause between two tries
 */
export function checkLiveness(events: readonly HistoryEvent[], key: string, quiet: number): CheckResult | undefined {
  const end = events.reduce((latest, { time }) => Math.max(latest, time), 0);
  const last = events.findLast(isProgress)?.time ?? 0;
  if (end - last < quiet * 1e6) return undefined;
  const operations = operationsOf(events);
  const pending = [...operations.values()].find(
    ({ invoke, completion }) =>
      completion === undefined &&
      invoke.parent === undefined &&
      invoke.key === key &&
      (invoke.operation === 'acquire' || invoke.operation === 'release'),
  );
  if (!pending) return undefined;
  const { op, operation } = pending.invoke;
  return {
    outcome: 'violated',
    name: operation === 'release' ? 'release-without-end' : 'waited-in-vain',
    sentence: sentence(pending.invoke, key, end - last),
    cause: cause(events, key, pending.invoke),
    operations: [op],
    guilty: op,
    line: sourceLinesOf(events, [op])[0]?.line,
    interval: { from: last, to: end },
  };
}

/** Something that a client or the scene did, other than sending commands: a fault is over, an operation has begun or ended. */
function isProgress(event: HistoryEvent): boolean {
  if (event.type === 'fault' || event.type === 'life') return true;
  return 'op' in event && event.parent === undefined;
}

function sentence({ process, operation }: Invoke, key: string, ns: number): Text {
  const length = formatDuration(ns);
  if (operation === 'release') {
    return text(
      `${process}'s release of ${key} did not come to its end in ${length}, though nothing stood in its way.`,
      `没有任何故障，${process} 释放 ${key} 却过了 ${length} 还没有结束。`,
    );
  }
  return text(
    `${process} waited for ${key} for ${length} in vain: nobody worked under it, and nothing stood in the way.`,
    `${process} 白等了 ${key} ${length}：没有人在使用它，也没有任何故障。`,
  );
}

/** What the server says of the key at the end. */
function cause(events: readonly HistoryEvent[], key: string, { process, operation }: Invoke): Text | undefined {
  const last = statesOf(events, key).at(-1);
  if (!last) return undefined;
  const name = serverName(last.service);
  if (last.value === null) return text(`${name} says that ${key} is free.`, `${name} 说 ${key} 是空闲的。`);
  const owner = last.owner ?? last.value;
  if (owner === process && operation === 'acquire') {
    return text(
      `${name} has given ${key} to ${owner}, who has not noticed.`,
      `${name} 已经把 ${key} 给了 ${owner}，${owner} 却没发现。`,
    );
  }
  const acquire = events.findLast(
    (event): event is Invoke => event.type === 'invoke' && event.process === owner && event.operation === 'acquire',
  );
  const lease = Number(acquire?.value) * 1e6;
  if (last.left !== null && last.left > 2 * lease) {
    const [left, asked] = [last.left, lease].map(formatDuration);
    return text(
      `${name} keeps ${key} for ${owner} for another ${left}, though a lease of ${asked} was asked for.`,
      `租约本该只有 ${asked}，可 ${owner} 的 ${key} 还要过 ${left} 才会在 ${name} 里过期。`,
    );
  }
  return last.left === null
    ? text(
        `${name} keeps ${key} for ${owner}, and without a lease.`,
        `${name} 一直为 ${owner} 保留着 ${key}，而且没有租约。`,
      )
    : text(
        `${name} keeps ${key} for ${owner}: its lease is made longer again and again.`,
        `${name} 一直为 ${owner} 保留着 ${key}：租约在不断续期。`,
      );
}
