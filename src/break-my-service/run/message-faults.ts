/** The faults at messages. Each is something that a broker or a network can do. */
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { until } from '../../common/platform/timeouts.ts';
import type { AppFaultKind } from '../../common/protocol/app/cases.ts';
import { linkName } from './call-faults.ts';
import type { Execution } from './execution.ts';
import { awaitsBroker } from './message-log.ts';
import type { AppStage, Injected } from './stage.ts';

/** How long a restarting broker refuses connections, in milliseconds. */
const downtime = 1000;

/** Loses a publish or an acknowledgment. TCP loses data only together with the connection. */
export function loseCommand(stage: AppStage, step: Execution): undefined {
  const { trace } = stage;
  const { connection } = step.command;
  trace.sent(step);
  const end = trace.fault('cut', linkName(connection), step);
  trace.fault('sever', linkName(connection), step)();
  trace.completed(step, undefined);
  end();
  step.isLost = true;
  stage.isDamaged = true;
  connection.link.sever();
}

/** Later requests start when the processes have reconnected, so that a run does not depend on how fast they do. */
async function restartBroker(stage: AppStage, step: Execution): Promise<void> {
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

export const messageEffects = {
  /** The workload ends the hold as it ends a pause. Later deliveries on the same channel wait behind it. */
  'late-message': (stage, { step }) =>
    stage.hold(step, stage.trace.fault('hold-message', linkName(step.command.connection), step)),
  /** The broker gives up on the consumer, as it does after missed heartbeats. The handler notices nothing. */
  async redeliver(stage, { fault, step }) {
    const { arrival, delivery } = step.handling ?? {};
    if (delivery?.state !== 'open' || !arrival) return void stage.injected.pop();
    stage.trace.completed(step, step.reply);
    const resumed = stage.pause(step, fault.side);
    stage.trace.fault('redeliver', linkName(arrival.command.connection), arrival)();
    stage.isDamaged = true;
    delivery.channel.relay.failsSilently = true;
    arrival.command.connection.link.sever();
    await resumed;
  },
  /** A delivery waits for the restart, and returns to its queue. */
  'restart-broker'(stage, { step }) {
    const restarted = stage.apply(() => restartBroker(stage, step));
    return step.command.arrival && restarted;
  },
} satisfies Partial<Record<AppFaultKind, (stage: AppStage, injected: Injected) => Promise<void> | undefined>>;
