/** Holds a callee before a write until its caller has given up. Unlike a pause, this lets a retry overtake it. */

import { text } from '../../../common/text/text.ts';
import { outlastCaller } from './calls.ts';
import { type ServiceFault, when } from './fault.ts';
import { stepsBeforeWrite } from './points.ts';

export const slowCallee: ServiceFault = {
  case: () => 'stop:callee',
  before: (step, { trace }) => when(step.within && stepsBeforeWrite(step, trace).length > 0),
  inject: (stage, { fault, step }) =>
    step.within && outlastCaller(stage, step.within.call, stage.recordPause(step, fault.side)),
  describe: ({ who, where }) =>
    text(`${who} pauses ${where.en}, until the caller has given up.`, `${who} ${where['zh-cn']}暂停，直到调用方放弃。`),
};
