/** Relates each charge to the requests, commands and faults that involve its idempotency key. */

import type { Fault, HistoryEvent } from '../../common/protocol/history.ts';
import { childrenOf, type Operation, type Operations } from '../../common/run-model/operations.ts';
import { operationOf } from '../../common/run-model/row-changes.ts';
import type { Answer } from './charge.ts';
import { balancerName } from './instances.ts';
import type { Charge } from './payment-history.ts';
import { faultsOf, paymentKeyOf, wasInterrupted } from './violation-causes.ts';

/** A charge, together with the other requests that had the same idempotency key. */
export interface ChargedKey {
  readonly events: readonly HistoryEvent[];
  readonly operations: Operations;
  readonly key: string;
  readonly charge: Charge;
  /** The instance operation that made the charge. */
  readonly original: Operation;
  /** The other instance operations that returned a response. */
  readonly duplicates: readonly Operation[];
}

export function chargedKeys(
  events: readonly HistoryEvent[],
  operations: Operations,
  charges: readonly Charge[],
): ChargedKey[] {
  const handled = [...operations.values()].filter(
    ({ invoke, completion }) => invoke.process !== balancerName && completion?.type === 'ok',
  );
  const byKey = Map.groupBy(handled, paymentKeyOf);
  return charges.flatMap((charge) => {
    const original = operationOf(operations, charge.state);
    const key = original && paymentKeyOf(original);
    if (!original || !key) return [];
    return {
      events,
      operations,
      key,
      charge,
      original,
      duplicates: byKey.get(key)?.filter((one) => one !== original) ?? [],
    };
  });
}

export const answerOf = ({ completion }: Operation): Answer | undefined => completion?.value as Answer | undefined;

/** Finds the last duplicate that was answered with the original charge or rejected as a mismatch. */
export function finalDuplicate({ duplicates }: ChargedKey): Operation | undefined {
  return duplicates.findLast((one) => [201, 422].includes(answerOf(one)?.status ?? 0));
}

export function crashOf({ events, original }: ChargedKey): Fault | undefined {
  return original.completion?.type === 'ok'
    ? undefined
    : faultsOf(events, 'kill').find((kill) => wasInterrupted(original, kill));
}

export function dataLossBefore({ events, charge }: ChargedKey, { invoke }: Operation): Fault | undefined {
  return faultsOf(events, 'restart-empty').find(
    ({ target, time }) => target === 'redis' && time > charge.made && time < invoke.time,
  );
}

export function keyCommands({ operations, key }: ChargedKey, { invoke }: Operation): Operation[] {
  return childrenOf(operations, invoke.op).filter(
    ({ invoke: { service, value } }) =>
      service === 'redis' || [key, 'idempotency'].some((word) => JSON.stringify(value ?? '').includes(word)),
  );
}
