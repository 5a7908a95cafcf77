/** Ages the data and ends the sessions of a paused request. */

import { describeTimeSkip } from '../../../common/text/duration.ts';
import { text } from '../../../common/text/text.ts';
import { type ServiceFault, when } from './fault.ts';
import { pause } from './pause.ts';
import { isAwaited } from './points.ts';

export const skipTime: ServiceFault = {
  case: () => 'time-skip',
  after: (step, { lease, skipTime = lease ? [lease] : [] }) =>
    when(
      isAwaited(step),
      skipTime.map((ms) => ({ ms })),
    ),
  async inject(stage, { fault, step }) {
    const resumed = pause.inject(stage, { fault, step });
    await stage.apply(async () => {
      await stage.skipTime(fault.ms ?? 1);
      if (await step.command.connection.gateway.expireSessions()) stage.isDamaged = true;
    });
    await resumed;
  },
  describe: ({ who, where, length }) => {
    const { en, 'zh-cn': zh } = describeTimeSkip(length);
    return text(`${who} pauses ${where.en}. Meanwhile, ${en}.`, `${who} ${where['zh-cn']}暂停，其间${zh}。`);
  },
};
