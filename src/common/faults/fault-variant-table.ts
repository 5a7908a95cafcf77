/** The faults of Break My Service that a history records as another kind, such as a pause that lasts longer. */

import { formatDuration } from '../text/duration.ts';
import { text } from '../text/text.ts';
import type { FaultDefinition } from './fault-definition.ts';

export const faultVariantTable = {
  'long-pause': {
    case: 'stop:long',
    describe: ({ who, where, length = 0 }) =>
      text(
        `${who} pauses ${where.en}, for up to ${formatDuration(length)}.`,
        `${who} ${where['zh-cn']}暂停，最长 ${formatDuration(length)}。`,
      ),
  },
  'restart-peer': {
    case: 'stop:restart',
    describe: ({ who, where }) =>
      text(
        `${who} pauses ${where.en}. Meanwhile, the other instance restarts.`,
        `${who} ${where['zh-cn']}暂停，其间另一个实例重启。`,
      ),
  },
  'slow-commit': {
    case: 'stop:commit',
    describe: ({ who, command, within }) =>
      text(
        `${who} sends ${command} ${within.en}. The statement runs, but its commit is delayed.`,
        `${who} ${within['zh-cn']}发出 ${command}。语句已经执行，但提交被推迟。`,
      ),
  },
  'slow-callee': {
    case: 'stop:callee',
    describe: ({ who, where }) =>
      text(
        `${who} pauses ${where.en}, until the caller has given up.`,
        `${who} ${where['zh-cn']}暂停，直到调用方放弃。`,
      ),
  },
  'bad-gateway': {
    case: 'hold:gateway',
    describe: ({ who, command, within, callee }) =>
      text(
        `${who} sends ${command} ${within.en}. The call reaches ${callee}, but a gateway loses the reply and returns 502.`,
        `${who} ${within['zh-cn']}发出 ${command}。调用到达了 ${callee}，但网关丢失了响应，返回 502。`,
      ),
  },
} as const satisfies Record<string, { case: string } & Omit<NonNullable<FaultDefinition['service']>, 'name'>>;
