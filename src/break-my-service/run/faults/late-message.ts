/** Holds a delivery as a pause holds a request. Later deliveries on the same channel wait behind it. */

import { text } from '../../../common/text/text.ts';
import { linkOf } from '../execution.ts';
import { type ServiceFault, when } from './fault.ts';

export const lateMessage: ServiceFault = {
  case: () => 'hold-message',
  before: ({ command }) => when(command.arrival),
  inject: (stage, { step }) => stage.hold(step, stage.trace.fault('hold-message', linkOf(step), step)),
  describe: ({ who, queue }) =>
    text(`A message from ${queue} reaches ${who} late.`, `来自 ${queue} 的一条消息很晚才到达 ${who}。`),
};
