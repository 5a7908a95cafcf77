/** Delivers a call twice. The caller gets the first response. */
import { text } from '../../../common/text/text.ts';
import { linkOf } from '../execution.ts';
import { rerouting } from './calls.ts';
import { type ServiceFault, when } from './fault.ts';

export const duplicate: ServiceFault = {
  case: () => 'duplicate',
  before: ({ command }) => when(command.call),
  canFollow: () => true,
  inject: rerouting(async ({ trace }, step, send) => {
    const response = await send();
    trace.fault('duplicate', linkOf(step), step)();
    await send();
    return response;
  }),
  describe: ({ who, command, within, callee }) =>
    text(
      `${who} sends ${command} ${within.en}. The call reaches ${callee} twice.`,
      `${who} ${within['zh-cn']}发出 ${command}。调用两次到达 ${callee}。`,
    ),
};
