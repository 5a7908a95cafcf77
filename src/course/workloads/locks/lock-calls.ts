/** Reads the lock model's calls from a run. */
import { sourceOf } from '../../../common/faults/faults.ts';
import type { ServerState } from '../../../common/protocol/history.ts';
import { statesByService } from '../../../common/run-model/history-indexes.ts';
import { type GroupedIndex, indexByTime } from '../../../common/run-model/interval-index.ts';
import type { RunOperation } from '../../../common/run-model/model-types.ts';
import { endOf, observerLag, statesOf, succeeded } from '../../../common/run-model/operations.ts';
import type { RunModel } from '../../../common/run-model/run-model.ts';
import { clientsOf } from '../../../common/run-model/run-queries.ts';
import { type Call, callOf, type Subject } from '../../../engine/checkers/core/model/model.ts';
import type { Store } from '../../../engine/checkers/locks/fencing/store-writes.ts';
import { isDisruption, isSlowOrLost, slowResponse } from '../../../engine/checkers/locks/lock-refusals.ts';
import { withInferredOwners } from '../../../engine/checkers/locks/model/infer-owners.ts';
import { maxGrantLag, nextAcquire } from '../../../engine/checkers/locks/model/server-grants.ts';
import { asOneServer, quorumOf } from '../../../engine/checkers/locks/quorum/majority-view.ts';
import type { LockSetup } from './lock-turns.ts';
import { initial, type Request, type State } from './model.ts';

export function readLock(run: RunModel, lock: LockSetup, store?: Store): Subject<State, Request> {
  const { key, service, services, follower } = lock;
  // A failover can give the lock two holders, so no order of the calls exists.
  if (run.faults.some(({ target }) => target === follower)) return { initial, calls: [] };
  const view = services.length > 1 ? asOneServer(run.received, key, services) : run.received;
  const states = statesOf(withInferredOwners(view, key), key).filter((one) => !follower || one.service === service);
  const stored = run
    .statesOf(store?.row ?? '')
    .flatMap(({ value, cause }) => (store && value !== null && cause !== 'seen' ? store.read(value).value : []));
  const [statesBy, statesAt] = [indexByTime(states, ({ owner }) => owner), statesByService(run.received, key)];
  const calls = run.named('acquire', key).flatMap((acquire) => {
    const { op: turn, process, from } = acquire;
    const next = nextAcquire(run, process, from)?.from ?? Infinity;
    const later = run.requests.filter((one) => one.process === process && one.from > from && one.from < next);
    const made = later.flatMap((one): Call<Request> | [] => {
      // The loss of the lock stands for a release that failed.
      if (one.name === 'release' && succeeded(one)) return callOf(one, { name: 'release', turn });
      if (one.name !== 'write') return [];
      const call = callOf<Request>(one, { name: 'write', turn, value: String(one.args) });
      if (!stored.includes(String(one.args))) return call.response ? call : [];
      // `checkWrites` decides whether a client could know that the store had accepted its write.
      return one.reply === false ? { ...call, response: undefined } : call;
    });
    const own = statesBy(process).findLast({ from, to: next });
    const end = own && states[states.indexOf(own) + 1];
    const loss = succeeded(acquire) ? [lossOf(run, lock, { acquire, later, own, end }, statesAt)] : [];
    return [callOf<Request>(acquire, { name: 'acquire', turn }), ...made, ...loss];
  });
  const isWritten = calls.some(({ request }) => stored.some((value) => value === request.value));
  return { initial, calls, final: isWritten ? { stored: stored.at(-1) ?? null } : undefined };
}

interface Turn {
  readonly acquire: RunOperation;
  readonly later: readonly RunOperation[];
  /** The last state that shows the turn's client as the owner, and the state after it. */
  readonly own: ServerState | undefined;
  readonly end: ServerState | undefined;
}

/**
 * A turn must lose the lock if the servers reported its expiration before the release. It may lose the lock as soon as
 * its client has a reason to doubt it: a fault, a slow or failed command, or a lease that is half over.
 */
function lossOf(
  run: RunModel,
  { services, expiry }: LockSetup,
  { acquire, later, own, end }: Turn,
  statesAt: GroupedIndex<string, ServerState>,
): Call<Request> {
  const { op, process, args, from, to = from } = acquire;
  const lease = (Number(args) || expiry) * 1e6;
  const release = later.find(({ name }) => name === 'release');
  const released = release?.from ?? Infinity;
  const asked = run.childrenOf(op).findLast((one) => succeeded(one) && endOf(one) <= to)?.from ?? from;
  const others = [...clientsOf(run)].filter((one) => one !== process);
  const troubles = [
    ...run.faults
      .filter(({ begin, target }) => isDisruption(begin) && !others.includes(sourceOf(target)))
      .map((fault) => ({ ...fault, service: fault.target.split('>').at(-1) })),
    ...[...run.childrenOf(op), ...(release ? [release, ...run.childrenOf(release)] : [])].filter(
      (one) => !succeeded(one) || isSlowOrLost(one),
    ),
    ...later.filter(({ name, reply }) => name === 'work' && reply === false),
  ].filter((one) => (one.to ?? Infinity) >= from);
  const confirming = services.filter(
    (server) =>
      !troubles.some(({ service }) => service === server) &&
      run.childrenOf(release ?? op).some((one) => one.service === server && endOf(one) - released < slowResponse) &&
      statesAt(server).findLast({ to: released })?.value === own?.value,
  );
  // If a majority of the masters answer a release at once, trouble with the others is no reason for doubt.
  const isConfirmed =
    services.length > 1 && release?.outcome === 'ok' && confirming.length >= quorumOf(services.length);
  const doubts = troubles.map((one) => {
    const isOutvoted = isConfirmed && (one === release || services.includes(one.service ?? ''));
    // After earlier trouble, a client may time its lease from its first attempt.
    return isOutvoted || (one.to ?? Infinity) < asked ? from + lease / 2 : one.from;
  });
  doubts.push(own ? (own.left === null ? to + lease : own.time + own.left) - lease / 2 : from);
  const hasExpired = end?.cause === 'expired' || end?.cause === 'closeSession';
  if (end && end.time < released + (hasExpired ? observerLag : 0)) doubts.push(end.time - maxGrantLag);
  const request = { name: 'lose', turn: op } as const;
  const loss = { operation: acquire, request, from: Math.min(...doubts), to: Infinity, response: undefined };
  return hasExpired && end.time > asked && end.time < released ? { ...loss, to: end.time, tookEffect: true } : loss;
}
