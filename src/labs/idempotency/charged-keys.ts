/** Relates each charge to the requests, commands and faults that involve its idempotency key. */

import type { Fault, ServerState } from '../../common/protocol/history.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { type Operation, succeeded } from '../../common/run-model/operations.ts';
import { operationOf } from '../../common/run-model/row-changes.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import type { CheckedRun } from '../../course/summarize-run.ts';
import type { Answer } from './charge.ts';
import { balancerName } from './instances.ts';
import type { Charge } from './payment-history.ts';

/** A charge, together with the other requests that had the same idempotency key. */
export interface ChargedKey extends CheckedRun {
  readonly key: string;
  readonly charge: Charge;
  /** The instance operation that made the charge. */
  readonly original: Operation;
  /** The other instance operations that returned a response. */
  readonly duplicates: readonly Operation[];
}

export function chargedKeys(run: CheckedRun, charges: readonly Charge[]): ChargedKey[] {
  const { operations } = run.model;
  const handled = [...operations.values()].filter((one) => one.process !== balancerName && succeeded(one));
  const byKey = Map.groupBy(handled, paymentKeyOf);
  return charges.flatMap((charge) => {
    const original = operationOf(operations, charge.state);
    const key = original && paymentKeyOf(original);
    if (!original || !key) return [];
    return { ...run, key, charge, original, duplicates: byKey.get(key)?.filter((one) => one !== original) ?? [] };
  });
}

export const answerOf = ({ completion }: Operation): Answer | undefined => completion?.value as Answer | undefined;

/** Finds the last duplicate that was answered with the original charge or rejected as a mismatch. */
export function finalDuplicate({ duplicates }: ChargedKey): Operation | undefined {
  return duplicates.findLast((one) => [201, 422].includes(answerOf(one)?.status ?? 0));
}

export function dataLossBefore({ model, charge }: ChargedKey, { invoke }: Operation): Fault | undefined {
  return model
    .faultsOf('restart-empty')
    .find(({ target, from }) => target === 'redis' && from > charge.made && from < invoke.time)?.begin;
}

export const paymentKeyOf = ({ invoke }: Operation): string | undefined => Object(invoke.value).key;

/** Returns the changes to the rows and Redis keys that are named after an idempotency key. */
export function recordsOf({ states }: RunModel, key: string): ServerState[] {
  return states.filter((one) => one.cause !== 'seen' && one.key.split(/[^\w-]/).includes(key));
}

export function keyCommands({ model, key }: ChargedKey, request: Operation): RunOperation[] {
  const mentionsKey = (args: unknown): boolean =>
    [key, 'idempotency'].some((word) => JSON.stringify(args ?? '').includes(word));
  return model.childrenOf(request).filter(({ service, args }) => service === 'redis' || mentionsKey(args));
}
