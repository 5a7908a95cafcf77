/** Controls whether, when and how often a call is delivered. */
import { type CallResponse, gatewayError } from '../../deploy/traffic/call.ts';
import type { Execution } from '../execution.ts';
import type { AppStage } from '../stage.ts';
import type { ServiceFault } from './fault.ts';

/** How long a caller gets to give up on a delayed call, unless the service file sets `gatewayTimeout`. In milliseconds. */
export const maxCallerTimeout = 6000;

type Send = () => Promise<CallResponse | undefined>;

export function rerouting(
  route: (stage: AppStage, step: Execution, send: Send) => ReturnType<Send>,
): ServiceFault['inject'] {
  return (stage, { step }) => {
    const { call } = step.command;
    if (!call) return;
    const usual = call.route;
    call.route = (deliver) => route(stage, step, () => usual(deliver));
    stage.isDamaged = true;
  };
}

/**
 * Resolves when the caller has timed out and reacted. The workload ends the hold as it ends a pause. A caller that keeps
 * waiting gets a gateway's 504, and gets it at once in later runs.
 */
export function outlastCaller(stage: AppStage, step: Execution, end: () => void): Promise<void> {
  const { connection, call, statement } = step.command;
  const { config, patientCalls } = stage.deployment;
  const name = `${connection.gateway.service} ${connection.server} ${statement.label}`;
  const limit = config.services[connection.server]?.gatewayTimeout ?? (patientCalls.has(name) ? 0 : maxCallerTimeout);
  const { promise, resolve } = Promise.withResolvers<void>();
  const stopWaiting = (): void => {
    clearTimeout(timer);
    stage.delayed = undefined;
    stage.resetProgress();
    stage.wake();
  };
  const timer = setTimeout(() => {
    if (stage.awaitsTimeout) patientCalls.add(name);
    stopWaiting();
    call?.respond(gatewayError(statement.shape, 504, 'Gateway Timeout'));
  }, limit);
  stage.delayed = step;
  stage.pauses.push(() => {
    stopWaiting();
    end();
    resolve();
  });
  void call?.closed.then(stopWaiting);
  return promise;
}
