/** Answers a call with 503, without delivering it. */

import { text } from '../../../common/text/text.ts';
import { failureStatus, gatewayError } from '../../deploy/traffic/call.ts';
import { linkOf } from '../execution.ts';
import { rerouting } from './calls.ts';
import { type ServiceFault, when } from './fault.ts';

export const unavailable: ServiceFault = {
  case: () => 'unavailable',
  before: ({ command }) => when(command.call),
  canFollow: () => true,
  inject: rerouting(async ({ trace }, step) => {
    trace.fault('unavailable', linkOf(step), step)();
    return gatewayError(step.command.statement.shape, 503, 'Service Unavailable');
  }),
  describe: ({ who, command, within, callee }) =>
    text(
      `${who} gets a ${failureStatus(command, 503)} for ${command} ${within.en}. The call does not reach ${callee}.`,
      `${who} ${within['zh-cn']}发出 ${command}，收到 ${failureStatus(command, 503)}，调用没有到达 ${callee}。`,
    ),
};
