/** Makes the broker give up on a paused consumer, as it does after missed heartbeats. The handler notices nothing. */
import { text } from '../../../common/text/text.ts';
import { linkOf } from '../execution.ts';
import { type ServiceFault, when } from './fault.ts';
import { isAwaited } from './points.ts';

export const redeliver: ServiceFault = {
  case: () => 'redeliver',
  after(step) {
    const { handling, within, time = 0 } = step;
    const isUnacknowledged = time < (handling?.settledAt ?? Number.POSITIVE_INFINITY);
    return when(handling?.hasOtherConsumer && isUnacknowledged && !within && isAwaited(step));
  },
  async inject(stage, { fault, step }) {
    const { arrival, delivery } = step.handling ?? {};
    if (delivery?.state !== 'open' || !arrival) return void stage.injected.pop();
    stage.trace.completed(step, step.reply);
    const resumed = stage.pause(step, fault.side);
    stage.trace.fault('redeliver', linkOf(arrival), arrival)();
    stage.isDamaged = true;
    delivery.channel.relay.failsSilently = true;
    arrival.command.connection.link.sever();
    await resumed;
  },
  describe: ({ who, where }) =>
    text(
      `${who} pauses ${where.en}. Meanwhile, the broker gives up on ${who} and redelivers the message.`,
      `${who} ${where['zh-cn']}暂停，其间消息代理断开 ${who}，并重新投递这条消息。`,
    ),
};
