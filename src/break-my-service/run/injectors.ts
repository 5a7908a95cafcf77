/** The fault injectors of a service's test plan. */

import type { AppFault } from '../../common/protocol/app/cases.ts';
import type { FaultInjector } from '../../engine/plan.ts';
import type { AppStage, PointListener } from './stage.ts';
import { pointKey, type Step } from './trace.ts';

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
    return inject(stage, fault, step);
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

async function inject(stage: AppStage, { fault, side, ms = 1 }: AppFault, step: Step): Promise<void> {
  const { trace, deployment } = stage;
  const { gateway, socket, client, server } = step.command.connection;
  if (fault === 'drop-reply') {
    const link = `${client.id}>${server}`;
    const end = trace.fault('hold', link);
    trace.fault('sever', link)();
    trace.completed(step, undefined);
    end();
    stage.isDamaged = true;
    socket.destroy();
    return;
  }
  trace.completed(step, step.reply);
  if (fault === 'crash') {
    const victim = deployment.running.find((one) => one.gateway === gateway);
    return victim && stage.apply(() => stage.crash(victim));
  }
  const resumed = stage.pause(step, side);
  if (fault === 'skip-time') {
    await stage.apply(async () => {
      await stage.skipTime(ms);
      if (await gateway.expireSessions()) stage.isDamaged = true;
    });
  }
  await resumed;
}
