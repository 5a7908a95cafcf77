/** Explains why a command of the checkout service failed, based on the recorded server state. */

import type { ServerState } from '../../common/protocol/history.ts';
import { activeFaults, statesByService } from '../../common/run-model/history-indexes.ts';
import type { Operation } from '../../common/run-model/model-types.ts';
import type { Text } from '../../common/text/text.ts';
import { text } from '../../common/text/text.ts';
import type { CheckedRun } from '../../course/summarize-run.ts';
import { isCall, isDuring, restartIn } from './checker.ts';

/** The reason that a command failed. */
export interface Failure {
  readonly kind: 'registry-unreachable' | 'stale-list' | 'expired-lease' | 'restarting' | 'no-response';
  readonly cause: Text;
  /** The server state that shows the cause. */
  readonly state?: ServerState | undefined;
}

export function failureOf({ events, model }: CheckedRun, failed: Operation): Failure {
  const { service = '', time } = failed.invoke;
  if (!isCall(failed))
    return {
      kind: 'registry-unreachable',
      cause: text(`checkout could not reach ${service}.`, `checkout 连不上 ${service}。`),
    };
  const [faultAt, restart] = [activeFaults(events), restartIn(model)];
  const stateOf = (server: string, key: string): ServerState | undefined =>
    statesByService(events, key)(server).findLast({ to: time });
  const has = (state: ServerState | undefined): boolean => state?.value?.includes(service) === true;
  const [peerList, overdue] = [stateOf('eureka-1', 'payments'), stateOf('eureka-2', 'overdue/payments')];
  if (faultAt('eureka-2', time) && has(stateOf('eureka-2', 'payments')) && !has(peerList)) {
    const cause = text(
      `${service} had deregistered, but eureka-2 was isolated and still listed it.`,
      `${service} 已经下线，可 eureka-2 被断开了，列表里还有它。`,
    );
    return { kind: 'stale-list', cause, state: peerList };
  }
  if (restart?.kill.target === service && isDuring(restart, failed)) {
    const state = stateOf('eureka-2', 'payments');
    const cause = has(state)
      ? text(
          `${service} was restarting, but eureka-2 still listed it.`,
          `${service} 正在重启，可 eureka-2 的列表里还有它。`,
        )
      : text(
          `checkout called ${service} during its restart, although eureka-2 no longer listed it.`,
          `${service} 正在重启，eureka-2 的列表里也没有它了，checkout 却仍然调用了它。`,
        );
    return { kind: 'restarting', cause, state };
  }
  if (!has(overdue))
    return { kind: 'no-response', cause: text(`${service} did not respond.`, `${service} 没有响应。`) };
  const cause = text(
    `${service} had crashed and its lease had expired, but Eureka still listed it.`,
    `${service} 已经宕机，租约也过期了，Eureka 却没有剔除它。`,
  );
  return { kind: 'expired-lease', cause, state: overdue };
}
