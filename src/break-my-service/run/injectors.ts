/** The fault injectors of a service's test plan. */

import { setTimeout as delay } from 'node:timers/promises';
import type { AppFault, AppFaultKind } from '../../common/protocol/app/cases.ts';
import type { FaultInjector } from '../../engine/plan.ts';
import { callEffects, linkName, slowCallee } from './call-faults.ts';
import { loseCommand, messageEffects } from './message-faults.ts';
import { slowCommit } from './slow-commit.ts';
import type { AppStage, Injected, PointListener } from './stage.ts';
import { pointKey } from './trace.ts';

/** In milliseconds. */
const bufferTime = 20;
/** The time that a startup gets beyond twice its usual length, in milliseconds. */
const startupMargin = 2000;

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
    return effects[fault.fault](stage, { fault, step });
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

/** The command or its reply waits for the returned promise. */
type Effect = (stage: AppStage, injected: Injected) => Promise<void> | undefined;

const effects: Readonly<Record<AppFaultKind, Effect>> = {
  ...callEffects,
  ...messageEffects,
  'drop-request': (stage, injected) =>
    injected.step.command.amqp ? loseCommand(stage, injected.step) : callEffects['drop-request'](stage, injected),
  async pause(stage, { fault, step }) {
    // A caller can time out while it waits for the response.
    if (!step.command.call) stage.trace.completed(step, step.reply);
    await stage.pause(step, fault.side);
    stage.trace.completed(step, step.reply);
  },
  'long-pause'(stage, injected) {
    stage.pausedUntil = stage.trace.now() + (injected.fault.ms ?? 0) * 1e6;
    return effects.pause(stage, injected);
  },
  'slow-callee': slowCallee,
  'slow-commit': slowCommit,
  async 'restart-peer'(stage, injected) {
    const { deployment } = stage;
    const peer = deployment.named(injected.step.command.connection.client.id === 'A' ? 'B' : 'A');
    const resumed = effects.pause(stage, injected);
    // Correct startup code may wait for a lock that the paused request holds.
    const timer = setTimeout(() => stage.resume(), 2 * deployment.startupTime + startupMargin);
    await stage.apply(() => stage.crash(peer, undefined, false));
    clearTimeout(timer);
    await resumed;
  },
  async crash(stage, { fault, step }) {
    const { connection } = step.command;
    if (fault.callee) {
      return stage.apply(() => {
        const copy = stage.trace.deliveries.findLast(({ call }) => call === step)?.invoke.process;
        const replaced = stage.crash(stage.deployment.named(copy ?? connection.server), step);
        stage.trace.completed(step, undefined);
        connection.link.sever();
        return replaced;
      });
    }
    stage.trace.completed(step, step.reply);
    // A message that the process has already published may still be in its driver's buffer.
    if (connection.gateway.channels.length > 0) await stage.apply(() => delay(bufferTime));
    const victim = stage.deployment.running.find(({ gateway }) => gateway === connection.gateway);
    if (victim) await stage.apply(() => stage.crash(victim, step));
  },
  async 'skip-time'(stage, { fault, step }) {
    const resumed = effects.pause(stage, { fault, step });
    await stage.apply(async () => {
      await stage.skipTime(fault.ms ?? 1);
      if (await step.command.connection.gateway.expireSessions()) stage.isDamaged = true;
    });
    await resumed;
  },
  async 'drop-reply'(stage, { step }) {
    const { connection } = step.command;
    const end = stage.trace.fault('hold', linkName(connection), step);
    stage.trace.fault('sever', linkName(connection), step)();
    stage.trace.completed(step, undefined);
    end();
    stage.isDamaged = true;
    connection.link.sever();
  },
  'server-error'(stage, { fault, step }) {
    const { error } = fault;
    const { connection } = step.command;
    // The fault counts only if the link accepts it, because the error may be impossible in the connection's state.
    stage.injected.pop();
    if (!error || fault.side !== 'before') return;
    connection.errorInjector?.start({ error }, () => {
      stage.injected.push({ fault, step });
      stage.trace.fault('reject', linkName(connection), step, { error })();
      stage.isDamaged = true;
    });
  },
};
