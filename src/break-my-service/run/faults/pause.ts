/** Holds a request at a command, so that other work overtakes it. */

import { text } from '../../../common/text/text.ts';
import type { Execution } from '../execution.ts';
import { type ServiceFault, type Situation, type Variant, when } from './fault.ts';
import { isAwaited } from './points.ts';

const canPause = (step: Execution, { canBeOvertaken }: Situation): readonly Variant[] =>
  when(canBeOvertaken && isAwaited(step));

export const pause: ServiceFault = {
  case: () => 'stop',
  before: canPause,
  after: canPause,
  canFollow: ({ isRepeat, isReaction }, { side }) => !isRepeat && (side === 'after' || isReaction),
  async inject(stage, { fault, step }) {
    // A caller can time out while it waits for the response.
    if (!step.command.call) stage.trace.completed(step, step.reply);
    await stage.pause(step, fault.side);
    stage.trace.completed(step, step.reply);
  },
  describe: ({ who, where }) => text(`${who} pauses ${where.en}.`, `${who} ${where['zh-cn']}暂停。`),
};
