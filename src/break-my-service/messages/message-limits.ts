/** States what became of the messages that no consumer handled, and which faults at messages a search left out. */
import { type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import type { Execution } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';
import { isPublish, isSameMessage } from './message-log.ts';

/** Returns a duration as the service file writes it. */
function asDuration(ms: number): string {
  const [unit, length] = Object.entries({ h: 3600e3, m: 60e3, s: 1000 }).find(([, one]) => ms % one === 0) ?? ['ms', 1];
  return `${ms / length}${unit}`;
}

/** These apply to a finding too, because the missing work can be what violates an invariant. */
export function unhandledMessages(runs: readonly CaseRun[]): Text[] {
  return [...unroutedMessages(runs), ...waitingMessages(runs)];
}

/** The broker drops such a message silently. It is recognized only if no message is left in a queue. */
function unroutedMessages(runs: readonly CaseRun[]): Text[] {
  const labels = runs.flatMap(({ stage: { trace, unhandled } }) => {
    const delivered = trace.messages.handlings.map(({ delivery }) => delivery.message);
    const isDropped = ({ command: { amqp } }: Execution): boolean =>
      unhandled.size === 0 && !delivered.some((one) => isSameMessage(one, amqp?.message));
    return trace.steps.flatMap((step) => (isPublish(step) && isDropped(step) ? step.command.statement.label : []));
  });
  return Array.from(new Set(labels), (label) =>
    text(
      `No queue received ${label}, so its handling was not tested. If the service has a separate consumer, list it in "workers" or "services".`,
      `没有队列收到 ${label}，因此没有测试对它的处理。如果服务有独立的消费者，请把它列入 "workers" 或 "services"。`,
    ),
  );
}

function waitingMessages(runs: readonly CaseRun[]): Text[] {
  return Array.from(new Map(runs.flatMap(({ stage }) => [...stage.unhandled])), ([queue, ttl]) =>
    ttl === undefined
      ? text(
          `Messages stayed in the queue ${queue}, so their handling was not tested. If the service has a separate consumer, list it in "workers" or "services".`,
          `有消息留在队列 ${queue} 中，因此没有测试对它们的处理。如果服务有独立的消费者，请把它列入 "workers" 或 "services"。`,
        )
      : text(
          `Messages were still waiting for their TTL in ${queue}, so what follows their expiry was not tested. To release them, add "skipTime": ["${asDuration(ttl)}"].`,
          `有消息仍在 ${queue} 中等待 TTL 到期，因此没有测试到期之后的处理。如需释放它们，请添加 "skipTime": ["${asDuration(ttl)}"]。`,
        ),
  );
}

const brokerFaults = text(
  'The broker itself did not fail, so it was not tested whether queues and messages survive its restart.',
  '消息代理本身没有出故障，因此没有测试队列和消息能否在它重启后保留。',
);

export function messageLimits(runs: readonly CaseRun[]): Text[] {
  if (!runs.some(({ stage }) => stage.trace.steps.some(({ command }) => command.amqp ?? command.arrival))) return [];
  const alone = runs.flatMap((run) =>
    run.stage.trace.messages.handlings.flatMap((one) =>
      // Another process would have its own queue if the name is generated.
      one.isReply || one.delivery.noAck || one.hasOtherConsumer || one.queue !== one.delivery.queue ? [] : one.queue,
    ),
  );
  const queues = formatList([...new Set(alone)]);
  const single = text(
    `Only one process consumes ${queues.en}, so no message was redelivered to another while its handler was running. If you run several consumers, list the command twice in "workers".`,
    `只有一个进程消费 ${queues['zh-cn']}，因此没有测试处理期间消息被重新投递给其他进程的情况。如果实际会运行多个消费者，请在 "workers" 中把该命令列出两次。`,
  );
  return [brokerFaults, ...(alone.length > 0 ? [single] : [])];
}
