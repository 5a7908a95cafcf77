/** The faults that decide whether, when and how often a call is delivered. */
import { type CallResponse, gatewayError } from '../deploy/traffic/call.ts';
import { type AppConnection, replyOf } from '../deploy/traffic/gateway.ts';
import type { Execution } from './execution.ts';
import type { AppStage, Injected } from './stage.ts';

/** How long a caller gets to give up on a delayed call, unless the service file sets `gatewayTimeout`. In milliseconds. */
export const maxCallerTimeout = 6000;

export const linkName = ({ client, server }: AppConnection): string => `${client.id}>${server}`;

type Send = () => Promise<CallResponse | undefined>;

function rerouting(
  route: (stage: AppStage, step: Execution, send: Send) => ReturnType<Send>,
): (stage: AppStage, injected: Injected) => undefined {
  return (stage, { step }) => {
    const { call } = step.command;
    if (!call) return;
    const usual = call.route;
    call.route = (deliver) => route(stage, step, () => usual(deliver));
    stage.isDamaged = true;
  };
}

export const callEffects = {
  'drop-request': rerouting(async ({ trace }, step) => {
    const link = linkName(step.command.connection);
    const end = trace.fault('cut', link, step);
    trace.fault('sever', link, step)();
    trace.completed(step, undefined);
    end();
    return undefined;
  }),
  unavailable: rerouting(async ({ trace }, step) => {
    trace.fault('unavailable', linkName(step.command.connection), step)();
    return gatewayError(503, 'Service Unavailable');
  }),
  duplicate: rerouting(async ({ trace }, step, send) => {
    const response = await send();
    trace.fault('duplicate', linkName(step.command.connection), step)();
    await send();
    return response;
  }),
  'bad-gateway': rerouting(async ({ trace }, step, send) => {
    await send();
    const [end, error] = [
      trace.fault('hold', linkName(step.command.connection), step),
      gatewayError(502, 'Bad Gateway'),
    ];
    trace.completed(step, replyOf(error));
    end();
    return error;
  }),
  'late-request': rerouting(async (stage, step, send) => {
    await outlastCaller(stage, step, stage.trace.fault('late', linkName(step.command.connection), step));
    return send();
  }),
} as const;

/** Unlike a pause, this lets the callee's other commands for the same request run, so that a retry can overtake it. */
export function slowCallee(stage: AppStage, { fault, step }: Injected): Promise<void> | undefined {
  return step.within && outlastCaller(stage, step.within.call, stage.recordPause(step, fault.side));
}

/**
 * Resolves when the caller has timed out and reacted. The workload ends the hold as it ends a pause. A caller that keeps
 * waiting gets a gateway's 504, and gets it at once in later runs.
 */
function outlastCaller(stage: AppStage, step: Execution, end: () => void): Promise<void> {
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
    call?.respond(gatewayError(504, 'Gateway Timeout'));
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
