/** Determines whether a history can still be checked after an observer was disconnected. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { ServerSpec } from '../servers/server-spec.ts';

/** A period when changes on a server were not recorded. Times are in nanoseconds since the run began. */
export interface Gap {
  readonly service: string;
  /** The time of the earliest change that may have been missed. */
  readonly from: number;
  readonly lostAt: number;
  /** The time when the gap ended. Undefined if the observer was still disconnected at the end of the scene. */
  to?: number;
}

/**
 * Returns whether the observer may have missed events during a gap. Events may be missing if a key expired during the
 * gap. They may also be missing if a command was in flight to this server or another server in its cluster.
 */
export function mayHaveMissedEvents(
  { service, from, lostAt, to }: Gap,
  services: readonly Pick<ServerSpec, 'id' | 'group'>[],
  events: readonly HistoryEvent[],
): boolean {
  if (to === undefined) return true;
  const group = services.find(({ id }) => id === service)?.group;
  const related = services.filter((other) => (group === undefined ? other.id === service : other.group === group));
  const overlapping = new Set<number>();
  for (const event of events) {
    if (event.time > to) break;
    if (event.type === 'state' && event.service === service && event.value === null && event.time >= lostAt)
      return true;
    if (event.type === 'invoke' && related.some(({ id }) => id === event.service)) overlapping.add(event.op);
    // An 'info' event means that the outcome is unknown. Such a command may still reach the server, so it stays in the
    // set.
    if ((event.type === 'ok' || event.type === 'fail') && event.time < from) overlapping.delete(event.op);
  }
  return overlapping.size > 0;
}

export function disconnectionError({ service, lostAt }: Gap): HumanError {
  const ms = Math.round(lostAt / 1e6);
  return new HumanError(
    'observer-disconnected',
    text(
      `Distributed Lab lost its monitoring connection to ${service} at ${ms} ms and may have missed changes, so this run was aborted.`,
      `Distributed Lab 与 ${service} 的监控连接在 ${ms} ms 时中断，可能漏记了数据变更，因此这次运行无法判断代码的对错。`,
    ),
    text(
      'Run the scene again. If this keeps happening, check whether something is closing the server’s connections, or choose another runtime.',
      '请重新运行场景。如果反复出现，请检查是否有程序在关闭该服务器的连接，或换一种运行方式。',
    ),
  );
}
