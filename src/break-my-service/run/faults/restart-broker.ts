/** Restarts the broker while a message is waiting in a queue. */

import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { until } from '../../../common/platform/timeouts.ts';
import { text } from '../../../common/text/text.ts';
import type { Execution } from '../execution.ts';
import { awaitsBroker } from '../message-log.ts';
import type { AppStage } from '../stage.ts';
import { type ServiceFault, when } from './fault.ts';

/** How long a restarting broker refuses connections, in milliseconds. */
const downtime = 1000;

/** Later requests start when the processes have reconnected, so that a run does not depend on how fast they do. */
async function restart(stage: AppStage, step: Execution): Promise<void> {
  const { processes, subscriptions, sandbox } = stage.deployment;
  const { broker, signal } = sandbox;
  // A publisher that misses its confirmation would send the message again, and hide the loss.
  await until(() => !stage.trace.steps.some(awaitsBroker), { pause: 1, limit: 1000 });
  // The relay forwards a confirmation after it has recorded it.
  await nextTurn();
  // A helper gets no faults, and a spare stands for a process that starts later.
  const spared = processes.flatMap(({ service, gateway }) => (service?.helper ? gateway.channels : []));
  const relays = [...(broker?.queues.relays ?? [])].filter(
    (one) => one.isConnected && !one.handler.isStandby() && !spared.some(({ relay }) => relay === one),
  );
  stage.trace.fault('restart-broker', 'rabbitmq', step)();
  stage.isDamaged = true;
  const upAt = performance.now() + downtime;
  for (const { service, gateway } of processes) if (!service?.helper) gateway.brokerDownUntil = upAt;
  stage.losses = await broker?.restart(relays);
  await delay(Math.max(0, upAt - performance.now()));
  await Promise.all(
    processes.map(
      async (one) => (await subscriptions.untilResumed(one, signal)) && subscriptions.untilReconnected(one, signal),
    ),
  );
  stage.heldAt = stage.trace.now();
  stage.resetProgress();
}

export const restartBroker: ServiceFault = {
  case: () => 'restart-broker',
  before: ({ command, handling }) => when(command.arrival && handling && !handling.previous),
  after: (step, { trace }) => when(trace.messages.wasRerouted(step)),
  inject(stage, { step }) {
    const restarted = stage.apply(() => restart(stage, step));
    // A delivery waits for the restart, and returns to its queue.
    return step.command.arrival && restarted;
  },
  describe: ({ queue }) =>
    text(
      `RabbitMQ restarts while a message for ${queue} is waiting.`,
      `发往 ${queue} 的一条消息还在等待时，RabbitMQ 重启。`,
    ),
};
