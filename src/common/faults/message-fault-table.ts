/** The entries of `fault-table.ts` that apply only to RabbitMQ messages in Break My Service. */

import { text } from '../text/text.ts';
import { caseGroups, type FaultDefinition } from './fault-definition.ts';

const { lateDelivery, duplicateDelivery, brokerRestart } = caseGroups;

export const messageFaultTable = {
  'hold-message': {
    action: (t) => text(`Deliver a message on ${t.en} late`, `延迟投递${t['zh-cn']}上的消息`),
    link: {
      about: 'Holds a delivery while later requests, and messages to other consumers, overtake it.',
      duration: 'heals',
      needs: 'message',
      mild: true,
      label: text('delivery delayed', '投递被延迟'),
      diagram: [text('delivery delayed', '投递被延迟')],
      describe: ({ who }) => text(`A message reaches ${who} late`, `消息延迟到达 ${who}`),
    },
    cases: { 'hold-message': lateDelivery('held-message', 'receives a message late', '延迟收到消息') },
  },
  redeliver: {
    action: (t) => text(`Redeliver the messages on ${t.en}`, `重新投递${t['zh-cn']}上的消息`),
    link: {
      about: 'Closes a paused consumer’s connection on the broker’s side, so that another consumer gets its message.',
      duration: 'instant',
      needs: 'message',
      label: text('message requeued', '消息重新入队'),
      diagram: [text('broker drops the consumer and requeues its message', '消息代理断开消费者，消息重新入队')],
      describe: ({ who, to }) => text(`${to} requeues ${who}’s message`, `${to} 把 ${who} 的消息重新入队`),
    },
    cases: {
      redeliver: duplicateDelivery(
        'redelivery',
        'is paused while its message is redelivered',
        '暂停期间消息被重新投递',
      ),
    },
  },
  'restart-broker': {
    action: (t) => text(`Restart ${t.en}`, `重启${t['zh-cn']}`),
    server: {
      about: 'Closes the broker’s connections, and drops the queues, exchanges and messages that are not durable.',
      duration: 'instant',
      needs: 'message',
      label: text('broker restarted', '消息代理重启'),
      diagram: [text('restarts, and keeps only what is durable', '重启，只保留持久化的内容')],
      describe: ({ who }) => text(`${who} restarts`, `${who} 重启`),
    },
    cases: {
      'restart-broker': brokerRestart(
        'broker-restart',
        'has a message waiting when the broker restarts',
        '的消息等待期间消息代理重启',
      ),
    },
  },
} as const satisfies Readonly<Record<string, FaultDefinition>>;
