/** Lists the faults of a service. Each has a module in this folder. */

import type { AppFault, AppFaultKind, AppPoint } from '../../../common/protocol/app/cases.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { Execution } from '../execution.ts';
import type { Injected } from '../stage.ts';
import { badGateway } from './bad-gateway.ts';
import { crash } from './crash.ts';
import { dropReply } from './drop-reply.ts';
import { dropRequest } from './drop-request.ts';
import { duplicate } from './duplicate.ts';
import type { ServiceFault, Situation } from './fault.ts';
import { lateMessage } from './late-message.ts';
import { lateRequest } from './late-request.ts';
import { longPause } from './long-pause.ts';
import { pause } from './pause.ts';
import { redeliver } from './redeliver.ts';
import { restartBroker } from './restart-broker.ts';
import { restartPeer } from './restart-peer.ts';
import { serverError } from './server-error.ts';
import { skipTime } from './skip-time.ts';
import { slowCallee } from './slow-callee.ts';
import { slowCommit } from './slow-commit.ts';
import { unavailable } from './unavailable.ts';

/** Results list the faults at one point in this order. */
export const serviceFaults: Readonly<Record<AppFaultKind, ServiceFault>> = {
  pause,
  'long-pause': longPause,
  'slow-commit': slowCommit,
  'drop-reply': dropReply,
  crash,
  'server-error': serverError,
  'drop-request': dropRequest,
  unavailable,
  duplicate,
  'bad-gateway': badGateway,
  'late-request': lateRequest,
  'slow-callee': slowCallee,
  'restart-peer': restartPeer,
  'skip-time': skipTime,
  redeliver,
  'late-message': lateMessage,
  'restart-broker': restartBroker,
};

/** Returns the faults that are worth injecting on one side of a step. */
export function faultsAt(step: Execution, side: AppPoint['side'], situation: Situation): AppFault[] {
  const point = step[side];
  if (!point) return [];
  return (Object.keys(serviceFaults) as AppFaultKind[]).flatMap((fault) =>
    (serviceFaults[fault][side]?.(step, situation) ?? []).map((variant) => ({ fault, ...variant, ...point })),
  );
}

export function describeFault({
  fault: { fault, side, occurrence, error, ms = 0, callee },
  step: { command, attempt, outlives, handling, invoke, within: delivery },
}: Injected): Text {
  const who = invoke?.process ?? command.connection.client.id;
  const name = command.statement.label + (occurrence > 1 ? ` #${occurrence}` : '');
  const request = (delivery ?? attempt ?? outlives)?.invoke.operation;
  const caller = delivery?.call.invoke?.process;
  const within = caller
    ? text(`while handling ${caller}'s ${request}`, `处理来自 ${caller} 的 ${request} 时`)
    : request
      ? text(`while handling ${request}`, `处理 ${request} 时`)
      : handling
        ? text(`while handling a message from ${handling.queue}`, `处理来自 ${handling.queue} 的消息时`)
        : text('in background work', '执行后台任务时');
  const where = text(
    `${side} ${name} ${within.en}`,
    `${within['zh-cn']}，在 ${name} ${side === 'before' ? '之前' : '之后'}`,
  );
  return serviceFaults[fault].describe({
    who,
    command: name,
    within,
    where,
    error,
    hitsCallee: callee === true,
    callee: command.call && command.connection.server,
    queue: command.arrival ? handling?.queue : command.amqp && command.key,
    length: ms * 1e6,
  });
}
