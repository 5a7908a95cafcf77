/** Loses a call, a publish or an acknowledgment on its way. */

import { text } from '../../../common/text/text.ts';
import { rerouting } from './calls.ts';
import { type ServiceFault, when } from './fault.ts';

const loseCall = rerouting(async ({ trace }, step) => void trace.lose('cut', step));

export const dropRequest: ServiceFault = {
  case: () => 'cut:discard',
  before: ({ command }) => when(command.call ?? command.amqp),
  canFollow: () => true,
  inject(stage, injected) {
    const { step } = injected;
    if (!step.command.amqp) return loseCall(stage, injected);
    stage.trace.sent(step);
    stage.trace.lose('cut', step);
    step.isLost = true;
    stage.isDamaged = true;
    // TCP loses data only together with the connection.
    step.command.connection.link.sever();
    return undefined;
  },
  describe: ({ who, command, within }) =>
    text(
      `${who} sends ${command} ${within.en}, but it never arrives.`,
      `${who} ${within['zh-cn']}发出的 ${command} 在途中丢失。`,
    ),
};
