/** Kills the process that sends a command, or the service that it calls. */

import { setTimeout as delay } from 'node:timers/promises';
import { text } from '../../../common/text/text.ts';
import type { Execution } from '../execution.ts';
import { activityOf } from '../record/steps.ts';
import type { AppStage } from '../stage.ts';
import { type ServiceFault, type Situation, when } from './fault.ts';

/** In milliseconds. */
const bufferTime = 20;

/**
 * Between two durable writes, every crash leaves the same data. The first and last moments differ only in what the service
 * has told its callers and outside services, so both are tested.
 */
const leavesTrace = ({ isDurable, command }: Execution, { isVisible }: Situation): boolean =>
  isDurable || (command.call !== undefined && !isVisible);

function crashCallee(stage: AppStage, step: Execution): Promise<void> {
  const { connection } = step.command;
  const copy = stage.trace.deliveries.findLast(({ call }) => call === step)?.invoke.process;
  const replaced = stage.crash(stage.deployment.named(copy ?? connection.server), step);
  stage.trace.completed(step, undefined);
  connection.link.sever();
  return replaced;
}

async function crashSender(stage: AppStage, step: Execution): Promise<void> {
  const { gateway } = step.command.connection;
  stage.trace.completed(step, step.reply);
  // A message that the process has already published may still be in its driver's buffer.
  if (gateway.channels.length > 0) await stage.apply(() => delay(bufferTime));
  const victim = stage.deployment.running.find((one) => one.gateway === gateway);
  if (victim) await stage.apply(() => stage.crash(victim, step));
}

export const crash: ServiceFault = {
  case: ({ callee }) => (callee ? 'kill:callee' : 'kill'),
  // A crash before an acknowledgment is the same as one after the handler's previous write.
  before: (step, situation) => when(step.command.amqp ? !step.command.amqp.delivery : leavesTrace(step, situation)),
  after(step, situation) {
    const { amqp, call } = step.command;
    if (amqp) return when(!amqp.delivery || activityOf(step)?.step !== step);
    // A crash would erase the memory of a test double.
    const ofCallee = when(call && step.isDurable && situation.isVisible, [{ callee: true }]);
    return [...when(leavesTrace(step, situation)), ...ofCallee];
  },
  canFollow: ({ isRepeat, hasEffects }, { callee, side }) => !callee && (!isRepeat || (hasEffects && side === 'after')),
  inject: (stage, { fault, step }) =>
    fault.callee ? stage.apply(() => crashCallee(stage, step)) : crashSender(stage, step),
  describe: ({ who, command, within, where, callee, hitsCallee }) =>
    hitsCallee
      ? text(
          `${who} sends ${command} ${within.en}. The call reaches ${callee}, which runs it but crashes before it responds.`,
          `${who} ${within['zh-cn']}发出 ${command}。${callee} 执行了它，但在响应之前宕机。`,
        )
      : text(`${who} crashes ${where.en}.`, `${who} ${where['zh-cn']}宕机。`),
};
