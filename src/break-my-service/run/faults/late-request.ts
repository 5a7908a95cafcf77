/** Holds a call until its caller has given up, and then delivers it. */

import { text } from '../../../common/text/text.ts';
import { linkOf } from '../execution.ts';
import { outlastCaller, rerouting } from './calls.ts';
import { type ServiceFault, when } from './fault.ts';

export const lateRequest: ServiceFault = {
  case: () => 'late',
  before: ({ command }) => when(command.call),
  inject: rerouting(async (stage, step, send) => {
    await outlastCaller(stage, step, stage.trace.fault('late', linkOf(step), step));
    return send();
  }),
  describe: ({ who, command, within, callee }) =>
    text(
      `${who} sends ${command} ${within.en}. The call reaches ${callee} late.`,
      `${who} ${within['zh-cn']}发出 ${command}。调用很晚才到达 ${callee}。`,
    ),
};
