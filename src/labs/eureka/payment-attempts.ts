/** Reads each attempt to pay from a history, with the state of the instances and servers during it. */
import { statesByService } from '../../common/run-model/history-indexes.ts';
import { indexByGroup } from '../../common/run-model/interval-index.ts';
import type { FaultInterval } from '../../common/run-model/model-types.ts';
import { endOf, isCall, observerLag, succeeded } from '../../common/run-model/operations.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { startTime } from '../../common/run-model/sorted-lists.ts';
import { type Call, callOf } from '../../engine/checkers/core/model/model.ts';
import { servers } from './harness.ts';

export const allInstances = ['payments-1', 'payments-2', 'payments-3', 'payments-4'];
/** The longest delay that a payment must wait out, in milliseconds. It is well below the call timeout. */
export const slow = 800;

/** What was true throughout an attempt to pay. */
export interface Attempt {
  readonly live: readonly string[];
  /** The list of each server that was reachable. */
  readonly lists: readonly (readonly string[])[];
  /** Whether neither server was reachable. */
  readonly isCutOff: boolean;
  /** Whether a fault in the checkout service or its calls excuses a failure. */
  readonly isDisturbed: boolean;
  /** The instance that confirmed the charge. */
  readonly by: string | undefined;
}

export function attemptsIn(run: RunModel): Call<Attempt>[] {
  const lastAttempts = new Map(run.named('pay').map((pay) => [Object(pay.args).id, pay]));
  const faultsOn = indexByGroup(
    run.faults,
    ({ target }) => target,
    startTime,
    (one) => (one.kind === 'sever' ? one.from : one.to),
  );
  const listsOn = statesByService(run.received, 'payments');
  return run.named('pay').map((pay) => {
    const during = { from: pay.from, to: endOf(pay) };
    const { from, to } = during;
    // An attempt may also fail because of an earlier fault, provided that the payment is retried.
    const since = { from: lastAttempts.get(Object(pay.args).id) === pay ? from : 0, to };
    const listOf = (server: string): string[] => {
      const lists = [listsOn(server).findLast({ to: from }), ...listsOn(server).filter({ from, to: to + observerLag })];
      return allInstances.filter((one) => lists.every((list) => list?.value?.includes(one)));
    };
    const isCut = (one: FaultInterval): boolean => one.kind === 'cut' && one.from <= from && one.to >= to;
    // An instance that is merely slow is no reason to give up early.
    const failsCall = ({ kind }: FaultInterval): boolean => kind === 'sever' || to - from > 0.9e6 * slow;
    const disturbances = [
      faultsOn('checkout').find(since, ({ kind }) => kind === 'kill' || kind === 'freeze'),
      ...allInstances.map((one) => faultsOn(one).find(during, (crash) => crash.from >= from)),
      ...allInstances.map((one) => faultsOn(`checkout>${one}`).find(since, failsCall)),
    ];
    const by = run.childrenOf(pay).find((one) => isCall(one) && succeeded(one))?.service;
    const call = callOf(pay, {
      live: allInstances.filter((one) => !faultsOn(one).find(during)),
      lists: servers.filter((server) => !faultsOn(`checkout>${server}`).find(since)).map(listOf),
      isCutOff: servers.every((server) => faultsOn(`checkout>${server}`).find(during, isCut)),
      isDisturbed: disturbances.some(Boolean),
      by,
    });
    return pay.completion ? { ...call, to, response: { value: by && succeeded(pay) ? 'paid' : 'failed' } } : call;
  });
}
