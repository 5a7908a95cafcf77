/** States what became of the messages that no consumer handled. */
import { type Text, text } from '../../common/text/text.ts';
import type { Execution } from './execution.ts';
import { isSameMessage } from './message-log.ts';
import { isPublish } from './record/steps.ts';
import type { AppStage } from './stage.ts';

type Run = { readonly stage: AppStage };

/** Returns a duration as the service file writes it. */
function asDuration(ms: number): string {
  const [unit, length] = Object.entries({ h: 3600e3, m: 60e3, s: 1000 }).find(([, one]) => ms % one === 0) ?? ['ms', 1];
  return `${ms / length}${unit}`;
}

const otherwise = text(
  'If that is outside this test, add "allow": ["message-unhandled"].',
  '如果这不属于本测试的范围，请添加 "allow": ["message-unhandled"]。',
);

export function taskNotDue(queue: string): Text {
  return text(
    `A task in ${queue} never ran, because its "eta" is too late. Shorten its delay for the test. ${otherwise.en}`,
    `${queue} 中有任务的 "eta" 太晚，因此没有执行。请在测试时缩短它的延迟。${otherwise['zh-cn']}`,
  );
}

export function unhandledMessages(runs: readonly Run[]): Text[] {
  const all = [...unroutedMessages(runs), ...waitingMessages(runs)];
  return all.length > 0 ? [...all, otherwise] : [];
}

/** The broker drops such a message silently. It is recognized only if no message is left in a queue. */
function unroutedMessages(runs: readonly Run[]): Text[] {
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

function waitingMessages(runs: readonly Run[]): Text[] {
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
