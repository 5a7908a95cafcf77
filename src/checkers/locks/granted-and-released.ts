import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, Invoke, ServerState } from '../../protocol/history.ts';
import { serverName } from '../../protocol/server-kinds.ts';
import { text } from '../../protocol/text.ts';
import { type CheckResult, inconclusive, type LockChecker } from '../core/check-result.ts';
import { explainResponse } from '../core/explain-response.ts';
import { indexStates, operationsByProcess } from '../core/history-indexes.ts';
import { type GroupedIndex, type IntervalIndex, indexByGroup, indexByTime } from '../core/interval-index.ts';
import { childrenOf, type Operations, operationsOf, statesOf } from '../core/operations.ts';
import { checkMissingLease } from './leases/missing-lease.ts';
import { withInferredOwners } from './model/infer-owners.ts';
import { type Acquisition, acquisitionsOf, type Grant, withGrantedLeases } from './model/server-grants.ts';

/** How long after a release has ended the server may still say that the key is kept, ns. */
const slack = 100e6;

/**
 * Judges a lock by the server's word: first by `check`, on leases as the server gave them; and where that finds nothing
 * wrong, whether the server had granted each lock that a client thought it had, was given back each that was released, and
 * would let go of one whose holder stands still.
 */
export function checkLock(history: readonly HistoryEvent[], key: string, check: LockChecker): CheckResult {
  const events = withInferredOwners(history, key);
  const acquisitions = acquisitionsOf(events, key);
  const result = check(withGrantedLeases(events, acquisitions), key);
  if (result.outcome === 'violated') {
    const [op] = result.operations.slice(-1);
    // A lock that no server has ever heard of is in nobody's memory but its clients'.
    const isUnheard = op !== undefined && acquisitions.length > 0 && statesOf(events, key).length === 0;
    return isUnheard ? { ...result, ...explainResponse(operationsOf(events), op) } : result;
  }
  return (
    checkGranted(events, key, acquisitions) ??
    checkReleased(events, key, acquisitions) ??
    checkMissingLease(events, key, acquisitions) ??
    result
  );
}

function checkGranted(
  events: readonly HistoryEvent[],
  key: string,
  acquisitions: readonly Acquisition[],
): CheckResult | undefined {
  const ungranted = acquisitions.filter(({ grant }) => grant === undefined);
  if (ungranted.length === 0) return undefined;
  const operations = operationsOf(events);
  const states = events.filter((event) => event.type === 'state');
  const nodes = indexByTime(states, (state) => `${state.owner} ${state.key}`);
  const wrong = ungranted.find(({ invoke }) => !wentUnseen(operations, nodes, key, invoke));
  if (!wrong) return undefined;
  const { op, process, time } = wrong.invoke;
  return {
    outcome: 'violated',
    name: 'never-granted',
    sentence: text(
      `${process} thought that it had ${key}, but no server had given it to ${process}.`,
      `${process} 以为自己拿到了 ${key}，其实没有哪台服务器给过它。`,
    ),
    operations: [op],
    ...explainResponse(operations, op),
    interval: { from: time, to: wrong.completion.time },
  };
}

/**
 * Whether ZooKeeper has replied to an acquire that it made an ephemeral node for it, which its observer has never read: a watch
 * tells only that something has changed, and a lock may be held for less time than it takes to ask what.
 */
function wentUnseen(
  operations: Operations,
  nodes: GroupedIndex<string, ServerState>,
  key: string,
  acquire: Invoke,
): boolean {
  const made = childrenOf(operations, acquire.op).findLast(
    ({ invoke: { operation, value }, completion }) =>
      operation === 'zookeeper.create' &&
      completion?.type === 'ok' &&
      Array.isArray(value) &&
      String(value[2]).startsWith('ephemeral'),
  );
  const node = String(made?.completion?.value);
  const seen = nodes(`${acquire.process} ${node}`).find({ from: acquire.time }, ({ value }) => value !== null);
  return `${node}/`.startsWith(`${key}/`) && !seen;
}

/** Whether what stands for the lock of a process goes with its session: a client knows that to be over before its server does. */
function goesWithSession(events: readonly HistoryEvent[], key: string, process: string): boolean {
  return events.some(
    (event) =>
      event.type === 'state' && event.owner === process && event.key.startsWith(`${key}/`) && Boolean(event.session),
  );
}

function checkReleased(
  events: readonly HistoryEvent[],
  key: string,
  acquisitions: readonly Acquisition[],
): CheckResult | undefined {
  const operations = operationsOf(events);
  const states = indexStates(events, key);
  const releasesOf = operationsByProcess(operations, 'release', key);
  const wonBy = indexByGroup(
    acquisitions,
    ({ invoke }) => invoke.process,
    ({ invoke }) => invoke.time,
  );
  for (const { invoke, completion, grant } of acquisitions) {
    if (!grant) continue;
    const release = releasesOf(invoke.process).find({ from: completion.time });
    if (release?.completion?.type !== 'ok') continue;
    const next = wonBy(invoke.process).find({ from: invoke.time }, (one) => one.invoke.time > invoke.time);
    const turn = { from: invoke, release: release.invoke, next: next?.invoke };
    const until = keptUntil(grant, release.completion.value === false ? undefined : () => heldAgain(states, turn));
    const over = until - release.completion.time;
    if (over < slack) continue;
    const { op, process } = release.invoke;
    const [name, length] = [serverName(grant.state.service), formatDuration(over)];
    if (release.completion.value === false && !grant.gone && goesWithSession(events, key, process)) {
      const sentence = text(
        `${process} said that ${key} was not its own any more; at the end ${name} kept it yet for the session of ${process}.`,
        `${process} 说 ${key} 已经不是自己的了；到运行结束时，${name} 还为 ${process} 的会话留着它。`,
      );
      return inconclusive('left-to-its-session', sentence, [op]);
    }
    return {
      outcome: 'violated',
      name: 'not-released',
      sentence: text(
        `${process} gave ${key} back, but ${name} kept it locked for ${length} more.`,
        `${process} 已经释放 ${key}，可它在 ${name} 上又锁了 ${length}。`,
      ),
      operations: [invoke.op, op],
      ...explainResponse(operations, op),
      interval: { from: release.completion.time, to: until },
    };
  }
  return undefined;
}

/**
 * Until when the server kept what it had granted; 0: somebody has removed it.
 * @param again asked where another value has come in its place
 */
function keptUntil({ gone, seen }: Grant, again: () => number = () => 0): number {
  if (!gone) return seen;
  return gone.cause === 'expired' ? gone.at : again();
}

interface Turn {
  readonly from: Invoke;
  readonly release: Invoke;
  /** The acquire of the same process after that. */
  readonly next: Invoke | undefined;
}

/**
 * Until when the server said, after a release, that the key has a value again with which the process had held it: who had
 * locked twice, perhaps without knowing, and gives back once. 0: it said no such thing, or somebody has removed that.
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
  // Anything after the first other value has a different origin, such as a restarted server.
  return until > 0 && other.cause === 'expired' ? other.time : 0;
}
