/** Holds a request although others are waiting for it, until they give up. */

import { formatDuration } from '../../../common/text/duration.ts';
import { text } from '../../../common/text/text.ts';
import { maxCallerTimeout } from './calls.ts';
import { type ServiceFault, when } from './fault.ts';
import { pause } from './pause.ts';
import { isAwaited } from './points.ts';

export const longPause: ServiceFault = {
  case: () => 'stop:long',
  after: (step, { canBeOvertaken, skipTime }) =>
    when(canBeOvertaken && isAwaited(step), [
      { ms: Math.min(maxCallerTimeout, skipTime ? Math.max(1, ...skipTime) : Infinity) },
    ]),
  inject(stage, injected) {
    stage.pausedUntil = stage.trace.now() + (injected.fault.ms ?? 0) * 1e6;
    return pause.inject(stage, injected);
  },
  describe: ({ who, where, length = 0 }) =>
    text(
      `${who} pauses ${where.en}, for up to ${formatDuration(length)}.`,
      `${who} ${where['zh-cn']}暂停，最长 ${formatDuration(length)}。`,
    ),
};
