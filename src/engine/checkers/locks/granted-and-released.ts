import type { HistoryEvent, Invoke, ServerState } from '../../../common/protocol/history.ts';
import { indexStates, operationsByProcess } from '../../../common/run-model/history-indexes.ts';
import { type GroupedIndex, type IntervalIndex, indexByTime } from '../../../common/run-model/interval-index.ts';
import { argumentsOf } from '../../../common/run-model/json-rows.ts';
import { type Operation, succeeded, wasRefused } from '../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { indexByProcess } from '../../../common/run-model/run-queries.ts';
import { serverName } from '../../../common/servers/server-kinds.ts';
import { formatElapsed } from '../../../common/text/run-times.ts';
import { text } from '../../../common/text/text.ts';
import { blame, intervalOf } from '../core/blame.ts';
import { type CheckResult, inconclusive, type LockChecker, violated } from '../core/check-result.ts';
import { explainResponse, explainUngrantedAcquire } from '../core/explain-response.ts';
import { checkMissingLease } from './leases/missing-lease.ts';
import { withInferredOwners } from './model/infer-owners.ts';
import { type Acquisition, acquisitionsOf, type Grant, withGrantedLeases } from './model/server-grants.ts';

/** How long a key may still be reported as held after its release completes, in ns. */
const slack = 100e6;

/**
 * Checks a lock against the observed server state. First runs `check` using the leases that the server granted. If
 * `check` finds no violation, three more rules are verified:
 * - An `acquire` call must succeed only if the server granted the lock.
 * - Every `release` call must free the lock.
 * - The lock must expire if its holder freezes.
 */
export function checkLock(history: readonly HistoryEvent[], key: string, check: LockChecker): CheckResult {
  const events = withInferredOwners(history, key);
  const acquisitions = acquisitionsOf(events, key);
  const result = check(withGrantedLeases(events, acquisitions), key);
  const run = runModelOf(events);
  if (result.outcome === 'violated') {
    const [op] = result.operations.slice(-1);
    // A lock that never appeared on any server exists only in the clients' memory.
    const isLocalOnly = op !== undefined && acquisitions.length > 0 && run.statesOf(key).length === 0;
    if (!isLocalOnly) return result;
    const acquire = acquisitions.find(({ invoke }) => invoke.op === op)?.invoke;
    return {
      ...result,
      ...(acquire ? explainUngrantedAcquire(run.operations, acquire) : explainResponse(run.operations, op)),
    };
  }
  return (
    checkGranted(run, key, acquisitions) ??
    checkReleased(run, key, acquisitions) ??
    checkMissingLease(events, key, acquisitions) ??
    result
  );
}

function checkGranted(run: RunModel, key: string, acquisitions: readonly Acquisition[]): CheckResult | undefined {
  const ungranted = acquisitions.filter(({ grant }) => grant === undefined);
  if (ungranted.length === 0) return undefined;
  const nodes = indexByTime(run.states, (state) => `${state.owner} ${state.key}`);
  const wrong = ungranted.find(({ invoke }) => !wasMissedByObserver(run, nodes, key, invoke));
  if (!wrong) return undefined;
  const { op, process } = wrong.invoke;
  const sentence = text(
    `${process} believed it held ${key}, but no server had granted it the lock.`,
    `${process} 以为自己拿到了 ${key}，其实没有哪台服务器给过它。`,
  );
  const proof = {
    operations: [op],
    ...explainUngrantedAcquire(run.operations, wrong.invoke),
    interval: intervalOf(wrong),
  };
  return { ...violated('never-granted', sentence, proof), ...explainSharedToken(run, key, wrong) };
}

/** Explains a successful SET that cannot be matched to a grant, because another client sent the same token. */
function explainSharedToken(
  run: RunModel,
  key: string,
  { invoke: { op, process }, completion }: Acquisition,
): Partial<CheckResult> {
  const tokenOf = ({ invoke: { operation, value } }: Operation): unknown =>
    /\.set(nx)?$/.test(operation) && Array.isArray(value) && value[0] === key ? value[1] : undefined;
  const set = run.childrenOf(op).findLast((one) => tokenOf(one) !== undefined);
  if (set?.completion?.type !== 'ok' || wasRefused(set)) return {};
  const other = [...run.operations.values()].find(
    (one) => one.process !== process && one.from < completion.time && tokenOf(one) === tokenOf(set),
  )?.process;
  if (other === undefined) return {};
  return {
    sentence: text(
      `${process} locked ${key} with a token that does not identify the holder.`,
      `${process} 给 ${key} 加锁时用的标识无法区分持有者。`,
    ),
    cause: text(
      `${process}'s SET succeeded, but ${other} sent the same token, so either client can mistake the other's lock for its own.`,
      `${process} 的 SET 成功了，但 ${other} 也发送过相同的标识，双方都可能把对方的锁当成自己的。`,
    ),
    ...blame(run.operations, set.op),
  };
}

/**
 * Returns whether the observer missed an ephemeral node that an `acquire` call successfully created. A ZooKeeper watch
 * only signals that something changed, so the node may be deleted before the observer can read it.
 */
function wasMissedByObserver(
  run: RunModel,
  nodes: GroupedIndex<string, ServerState>,
  key: string,
  acquire: Invoke,
): boolean {
  const made = run
    .childrenOf(acquire.op)
    .findLast(
      (one) => one.name === 'zookeeper.create' && succeeded(one) && String(argumentsOf(one)[2]).startsWith('ephemeral'),
    );
  const node = String(made?.completion?.value);
  const seen = nodes(`${acquire.process} ${node}`).find({ from: acquire.time }, ({ value }) => value !== null);
  return `${node}/`.startsWith(`${key}/`) && !seen;
}

/**
 * Returns whether a process's lock is tied to a session. A client may abandon its session before the server expires the
 * session.
 */
function isTiedToSession(run: RunModel, key: string, process: string): boolean {
  return run.states.some((state) => state.owner === process && state.key.startsWith(`${key}/`) && state.session);
}

function checkReleased(run: RunModel, key: string, acquisitions: readonly Acquisition[]): CheckResult | undefined {
  const states = indexStates(run.received, key);
  const releasesOf = operationsByProcess(run.operations, 'release', key);
  const wonBy = indexByProcess(acquisitions);
  for (const { invoke, completion, grant } of acquisitions) {
    if (!grant) continue;
    const release = releasesOf(invoke.process).find({ from: completion.time });
    if (release?.completion?.type !== 'ok') continue;
    const next = wonBy(invoke.process).find({ from: invoke.time }, (one) => one.invoke.time > invoke.time);
    const turn = { from: invoke, release: release.invoke, next: next?.invoke };
    const until = keptUntil(grant, release.completion.value === false ? undefined : () => heldAgain(states, turn));
    const over = until - release.completion.time;
    if (over < slack) continue;
    const { op, process } = release;
    const [name, length] = [serverName(grant.state.service), formatElapsed('for …', release.completion.time, until)];
    if (release.completion.value === false && !grant.gone && isTiedToSession(run, key, process)) {
      const sentence = text(
        `${process} reported that it no longer held ${key}, but ${process}'s session still owned the lock on ${name} when the run ended.`,
        `${process} 报告已不再持有 ${key}，但到运行结束时，${name} 上的锁仍属于 ${process} 的会话。`,
      );
      return inconclusive('left-to-its-session', sentence, [op]);
    }
    const sentence = text(
      `${process} released ${key}, but it stayed locked on ${name} ${length.en}.`,
      `${process} 已经释放 ${key}，可它在 ${name} 上仍然锁着，${length['zh-cn']}。`,
    );
    return violated('not-released', sentence, {
      operations: [invoke.op, op],
      ...explainResponse(run.operations, op),
      interval: { from: release.completion.time, to: until },
    });
  }
  return undefined;
}

/**
 * Returns the last time that the lock was still held on the server, or 0 if the lock was explicitly removed.
 * @param again computes the result if the lock ended without expiring, for example because the key was overwritten
 */
function keptUntil({ gone, seen }: Grant, again: () => number = () => 0): number {
  if (!gone) return seen;
  return gone.cause === 'expired' ? gone.at : again();
}

interface Turn {
  readonly from: Invoke;
  readonly release: Invoke;
  /** The next `acquire` call from the same process. */
  readonly next: Invoke | undefined;
}

/**
 * Detects a value that a process left in the key after releasing the lock. A value is left behind when a client
 * acquires a lock twice, possibly unknowingly, but releases it only once. Returns the last time that the value existed.
 * Returns 0 if no value was left behind or if the value was explicitly removed.
 */
function heldAgain(states: IntervalIndex<ServerState>, { from, release, next }: Turn): number {
  const isOwn = ({ owner }: ServerState): boolean => owner === from.process;
  const before = states.filter({ from: from.time, to: release.time }, isOwn);
  const held = new Set(before.map(({ value }) => value));
  const isLater = ({ time }: ServerState): boolean => time > release.time && !(next && time >= next.time);
  let until = 0;
  const other = states.find({ from: release.time, to: next?.time }, (state) => {
    if (!isLater(state)) return false;
    if (!isOwn(state) || !held.has(state.value)) return true;
    until = state.time;
    return false;
  });
  if (!other) return until;
  // Ignore everything after the first change in value. Later changes may have unrelated causes, such as a server
  // restart.
  return until > 0 && other.cause === 'expired' ? other.time : 0;
}
