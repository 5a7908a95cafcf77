/** Delivers a call, and replaces its response with 502. */

import { text } from '../../../common/text/text.ts';
import { gatewayError } from '../../deploy/traffic/call.ts';
import { replyOf } from '../../deploy/traffic/gateway.ts';
import { mailRoute } from '../../setup/service-file/route-patterns.ts';
import { linkOf } from '../execution.ts';
import { rerouting } from './calls.ts';
import { type ServiceFault, when } from './fault.ts';

export const badGateway: ServiceFault = {
  case: () => 'hold:gateway',
  before: ({ command, isDurable }) => when(command.call && isDurable && command.statement.shape !== mailRoute),
  inject: rerouting(async ({ trace }, step, send) => {
    await send();
    const [end, error] = [
      trace.fault('hold', linkOf(step), step),
      gatewayError(step.command.statement.shape, 502, 'Bad Gateway'),
    ];
    trace.completed(step, replyOf(error));
    end();
    return error;
  }),
  describe: ({ who, command, within, callee }) =>
    text(
      `${who} sends ${command} ${within.en}. The call reaches ${callee}, but a gateway loses the reply and returns 502.`,
      `${who} ${within['zh-cn']}发出 ${command}。调用到达了 ${callee}，但网关丢失了响应，返回 502。`,
    ),
};
