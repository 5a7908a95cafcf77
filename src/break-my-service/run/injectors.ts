import type { AppFault } from '../../common/protocol/app/cases.ts';
import type { FaultInjector } from '../../engine/plan.ts';
import { serviceFaults } from './faults/service-faults.ts';
import type { AppStage, PointListener } from './stage.ts';
import { pointKey } from './trace.ts';

/** A listener that holds a reply must record the command's outcome, because only it knows whether the reply is lost. */
function listening(listener: (stage: AppStage) => PointListener): FaultInjector<AppStage> {
  return async (stage) => {
    stage.onPoint = listener(stage);
    return {
      async stop() {
        stage.onPoint = undefined;
        for (const resume of stage.pauses.splice(0)) resume();
      },
    };
  };
}

/** Injects each fault when the service reaches its point, and then arms the next one. */
export function injectFaults(faults: readonly AppFault[]): FaultInjector<AppStage> {
  return listening((stage) => (point, step) => {
    const fault = faults[stage.injected.length];
    if (fault?.statement !== point.statement || pointKey(fault) !== pointKey(point)) return undefined;
    stage.injected.push({ fault, step });
    return serviceFaults[fault.fault].inject(stage, { fault, step });
  });
}

/** Injects no fault, but lists the keys that can expire after each command. */
export const measureLeases: FaultInjector<AppStage> = listening((stage) => ({ side }, step) => {
  if (side === 'before') return undefined;
  stage.trace.completed(step, step.reply);
  return stage.apply(async () => {
    step.expiring = await stage.expiring();
  });
});
