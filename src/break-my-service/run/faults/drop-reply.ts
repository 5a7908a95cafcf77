/** Lets a command run, and then resets its connection before the reply. */

import { text } from '../../../common/text/text.ts';
import { type ServiceFault, when } from './fault.ts';

export const dropReply: ServiceFault = {
  case: () => 'hold:discard-once',
  // The broker answers neither an acknowledgment nor a message that needs no confirmation.
  after: ({ command: { amqp } }) => when(!amqp?.delivery && (!amqp?.message || amqp.mode === 'confirmed')),
  canFollow: () => true,
  async inject(stage, { step }) {
    stage.trace.lose('hold', step);
    stage.isDamaged = true;
    step.command.connection.link.sever();
  },
  describe: ({ who, command, within, callee, queue }) => {
    const { en, 'zh-cn': zh } = queue
      ? text('The broker accepts it, but the confirmation', '消息代理已经接收，但确认')
      : callee
        ? text(`The call reaches ${callee}, but the reply`, `调用到达了 ${callee}，但响应`)
        : text('The server runs the command, but the reply', '服务器执行了该命令，但响应');
    return text(
      `${who} sends ${command} ${within.en}. ${en} is lost.`,
      `${who} ${within['zh-cn']}发出 ${command}。${zh}丢失。`,
    );
  },
};
