/** Reads the HTTP calls in a run of the user's service. */
import { isAppRun } from '../../src/common/course/service-lab-info.ts';
import { argumentsOf } from '../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { cachedIndex, isCall } from '../../src/common/run-model/operations.ts';
import type { RunModel } from './run-model.ts';

export interface HttpCall {
  /** The method and the path, with its IDs and query. */
  readonly requestLine: string;
  readonly body: unknown;
  readonly idempotencyKey: string | undefined;
}

/** Returns the request of a call or of one of its deliveries, or undefined for any other operation. */
export function httpCallOf(operation: RunOperation): HttpCall | undefined {
  const method = operation.parent === undefined ? undefined : /^(?:call )?([A-Z]+) /.exec(operation.name)?.[1];
  const [path, body, key] = method ? argumentsOf(operation) : [];
  if (typeof path !== 'string') return undefined;
  return {
    requestLine: `${method} ${path}`,
    body: body ?? '',
    idempotencyKey: typeof key === 'string' ? key : undefined,
  };
}

export const httpCallsOf: (model: RunModel) => readonly RunOperation[] = cachedIndex((model: RunModel) =>
  isAppRun(model) ? model.commands.filter(isCall) : [],
);

export const spansServices = (model: RunModel): boolean => httpCallsOf(model).length > 0;

/** Returns the services that are handling a call at `time` nanoseconds. */
export function handlersAt(model: RunModel, time: number): string[] {
  const deliveries = httpCallsOf(model).flatMap((call) => (call.from < time ? model.childrenOf(call) : []));
  return [
    ...new Set(deliveries.flatMap(({ from, to = Infinity, process }) => (from < time && time <= to ? process : []))),
  ];
}
