/** Restarts the other instance while a request is paused between two writes. */
import { text } from '../../../common/text/text.ts';
import { type ServiceFault, when } from './fault.ts';
import { pause } from './pause.ts';
import { stepsBeforeWrite } from './points.ts';

/** The time that a startup gets beyond twice its usual length, in milliseconds. */
const startupMargin = 2000;

export const restartPeer: ServiceFault = {
  case: () => 'stop:restart',
  before: (step, { trace, hasStartupWork }) =>
    when(hasStartupWork && step.attempt && !step.within && stepsBeforeWrite(step, trace).some((one) => one.isDurable)),
  async inject(stage, injected) {
    const { deployment } = stage;
    const peer = deployment.named(injected.step.command.connection.client.id === 'A' ? 'B' : 'A');
    const resumed = pause.inject(stage, injected);
    // Correct startup code may wait for a lock that the paused request holds.
    const timer = setTimeout(() => stage.resume(), 2 * deployment.startupTime + startupMargin);
    await stage.apply(() => stage.crash(peer, undefined, false));
    clearTimeout(timer);
    await resumed;
  },
  describe: ({ who, where }) =>
    text(
      `${who} pauses ${where.en}. Meanwhile, the other instance restarts.`,
      `${who} ${where['zh-cn']}暂停，其间另一个实例重启。`,
    ),
};
