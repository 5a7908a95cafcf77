/** The faults at messages. Each is something that a broker or a network can do. */
import type { AppFaultKind } from '../../common/protocol/app/cases.ts';
import { linkName } from '../run/call-faults.ts';
import type { Execution } from '../run/execution.ts';
import type { AppStage, Injected } from '../run/stage.ts';

/** Loses a publish or an acknowledgment. TCP loses data only together with the connection. */
export function loseCommand(stage: AppStage, step: Execution): undefined {
  const { trace } = stage;
  const { connection } = step.command;
  trace.sent(step);
  const end = trace.fault('cut', linkName(connection));
  trace.fault('sever', linkName(connection))();
  trace.completed(step, undefined);
  end();
  step.isLost = true;
  stage.isDamaged = true;
  connection.link.sever();
}

export const messageEffects = {
  /** The workload ends the hold as it ends a pause. Later deliveries on the same channel wait behind it. */
  'late-message': (stage, { step }) =>
    stage.hold(step, stage.trace.fault('hold-message', linkName(step.command.connection))),
  /** The broker gives up on the consumer, as it does after missed heartbeats. The handler notices nothing. */
  async redeliver(stage, { fault, step }) {
    const { arrival, delivery } = step.handling ?? {};
    if (delivery?.state !== 'open' || !arrival) return void stage.injected.pop();
    stage.trace.completed(step, step.reply);
    const resumed = stage.pause(step, fault.side);
    stage.trace.fault('redeliver', linkName(arrival.command.connection))();
    stage.isDamaged = true;
    delivery.channel.relay.failsSilently = true;
    arrival.command.connection.link.sever();
    await resumed;
  },
} satisfies Partial<Record<AppFaultKind, (stage: AppStage, injected: Injected) => Promise<void>>>;
