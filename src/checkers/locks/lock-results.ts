/** Checks each result of a lock's operations against what the exercises promise. */
import { formatDuration } from '../../protocol/duration.ts';
import type { Fault, HistoryEvent } from '../../protocol/history.ts';
import { serverErrorIn } from '../../protocol/server-errors.ts';
import { type Text, text } from '../../protocol/text.ts';
import { blame } from '../core/blame.ts';
import { type CheckResult, inconclusive } from '../core/check-result.ts';
import { cachedByHistory, faultsByProcess, operationsByProcess } from '../core/history-indexes.ts';
import { IntervalIndex, indexByGroup, indexByTime } from '../core/interval-index.ts';
import {
  type Completed,
  childrenOf,
  lastCommandOf,
  type Operation,
  type Operations,
  operationsNamed,
  operationsOf,
  statesOf,
  successfulAcquires,
} from '../core/operations.ts';
import { explainMissedRenewal } from './fencing/explain-missed-renewal.ts';
import { turnsAtOneServer } from './fencing/lock-turns.ts';
import { quorumOf } from './quorum/majority-view.ts';

/** A slower response may exceed the client's own timeout, in ns. Quorum locks use very short timeouts. */
const slowResponse = 20e6;
/** The number of commands per server in an attempt: a request, its cleanup and a retry after NOSCRIPT. */
const lastAttempt = 3;
/** No lease or session in the search expires within this time, in ns. */
const surelyHeld = 300e6;
/** A holder that works this long past its lease, in ns, has really outlasted it. */
const expiryMargin = 100e6;

const isDisruption = (event: HistoryEvent): event is Fault =>
  event.type === 'fault' && !/^(clock-|time-skip)/.test(event.fault);

const firstDisruption = cachedByHistory((events) => events.find(isDisruption)?.time ?? Number.POSITIVE_INFINITY);
const writesByProcess = cachedByHistory((events) =>
  indexByTime(
    events.filter((one) => 'op' in one).filter(({ operation }) => operation === 'write'),
    ({ process }) => process,
  ),
);

/** Returns whether an operation completed a turn or made it fail. {@link checkLockResults} covers fault-free runs. */
export function turnServed({ invoke, completion }: Completed, events: readonly HistoryEvent[]): boolean | undefined {
  const { operation, process, time } = invoke;
  if (time <= firstDisruption(events)) return undefined;
  if (operation !== 'release') return completion.type === 'ok' ? undefined : false;
  // A successful release does not make up for a failed write.
  const write = writesByProcess(events)(process).findLast({ to: time });
  return write?.type === 'info' ? undefined : completion.type === 'ok';
}

/**
 * Checks that `acquire` and `release` fail only for a reason, and that `release` reports whether the lock was held.
 * @param servers The servers that store the lock. If there are several, `acquire` must tolerate a failed minority.
 */
export function checkLockResults(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
): CheckResult | undefined {
  const operations = operationsOf(events);
  const faults = events.filter(isDisruption);
  const acquires = successfulAcquires(operations, key);
  const faultsOn = indexByTime(faults, ({ target }) => target);
  const acquiresBy = indexByGroup(
    acquires,
    ({ invoke }) => invoke.process,
    ({ completion }) => completion.time,
  );
  const undelayed = new IntervalIndex(withoutDelayed(acquires, faults), ({ completion }) => completion.time);
  const exited = new Set(events.flatMap((one) => (one.type === 'life' && one.phase === 'exit' ? one.of : [])));
  let doubt: CheckResult | undefined;
  for (const { invoke, completion } of ['acquire', 'release'].flatMap((one) => operationsNamed(operations, one, key))) {
    const { process, operation, op, time } = invoke;
    if (!completion || exited.has(process)) continue;
    const commands = childrenOf(operations, op).filter((one) => one.invoke.time <= completion.time);
    // Any earlier fault counts, because a driver may discover a broken connection only when it next uses it.
    const hadFault = (target: string): boolean => faultsOn(target).find({ to: completion.time }) !== undefined;
    const isImpaired = (server: string): boolean => {
      if ([process, server, `${process}>${server}`].some(hadFault)) return true;
      const sent = commands.filter((one) => one.invoke.service === server);
      // A request that times out while its driver is still connecting never appears in the history.
      const startedLate = (sent[0]?.invoke.time ?? completion.time) - time > slowResponse;
      return (startedLate && sent.length <= lastAttempt) || sent.slice(-lastAttempt).some(isSlowOrLost);
    };
    const used = new Set([...servers, ...commands.flatMap((one) => one.invoke.service ?? [])]);
    const impaired = [...used].filter(isImpaired).length;
    if (completion.type !== 'ok') {
      const [after, { error }] = [formatDuration(completion.time - time), completion];
      const failure = (en: string, zh: string): Text =>
        text(
          `${process}'s ${operation}() failed after ${after} with '${error}', ${en}.`,
          `${process} 的 ${operation}() 在 ${after} 后报错“${error}”，${zh}。`,
        );
      const needless =
        servers.length > 1
          ? failure('although a majority of the masters were responding', '而多数节点都在正常响应')
          : failure('although no fault had affected it', '而它没有遇到任何故障');
      const hasCause = impaired >= (operation === 'acquire' ? quorumOf(servers.length) : 1);
      if (!hasCause) return violation('needless-refusal', needless, operations, op);
      const slow = failure('possibly because the machine was busy', '原因可能是机器繁忙');
      if (faults.length === 0) doubt ??= inconclusive('failed-after-slow-response', slow, [op]);
    } else if (operation === 'release') {
      const own = acquiresBy(process).findLast({ to: time });
      if (!own) continue;
      const from = own.completion.time;
      const successor = undelayed.find({ from, to: time }, (one) => one.completion.time > from);
      const isAnswered = commands.length > 0 && commands.every((one) => one.completion?.type === 'ok');
      if (completion.value !== false && successor && isAnswered) {
        const sentence = text(
          `${process}'s release() returned true, although ${key} had already passed to ${successor.invoke.process}. It must return false if the lock was lost.`,
          `${key} 已经转到 ${successor.invoke.process} 手里，${process} 的 release() 却返回了 true。锁已丢失时应返回 false。`,
        );
        return violation('invalid-result', sentence, operations, op);
      }
      const isHeld = completion.time - own.invoke.time < surelyHeld;
      if (completion.value === false && isHeld && faults.length === 0 && impaired === 0) {
        const sentence = text(
          `${process}'s release() returned false, although ${process} still held ${key}.`,
          `${process} 仍然持有 ${key}，它的 release() 却返回了 false。`,
        );
        return violation('invalid-result', sentence, operations, op);
      }
    }
  }
  return doubt;
}

/** Omits each `acquire` call that a fault may have made return long after the server granted the lock. */
function withoutDelayed(acquires: readonly Completed[], faults: Fault[]): Completed[] {
  const faultsOf = indexByTime(faults, ({ target }) => target.split('>')[0]);
  return acquires.filter(({ invoke, completion }) => !faultsOf(invoke.process).find({ to: completion.time }));
}

function isSlowOrLost({ invoke, completion }: Operation): boolean {
  if (!completion || completion.type === 'info' || completion.time - invoke.time > slowResponse) return true;
  return serverErrorIn(completion.error) !== undefined || /ConnectionLoss|SessionExpired/.test(completion.error ?? '');
}

/**
 * Checks that a working holder keeps renewing its lease on a single server. After a fault, the holder may stop its work
 * through `lost` instead, and it is excused if too little of the lease remained for another renewal.
 */
export function checkRenewal(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const operations = operationsOf(events);
  const worksBy = operationsByProcess(operations, 'work', key);
  const acquiresBy = indexByGroup(
    operationsNamed(operations, 'acquire', key),
    ({ invoke }) => invoke.process,
    ({ invoke }) => invoke.op,
  );
  const faultsOf = faultsByProcess(events);
  const statesBy = indexByTime(statesOf(events, key), ({ owner }) => owner);
  for (const turn of turnsAtOneServer(events, key)) {
    const { process, op, to } = turn;
    const acquire = acquiresBy(process).find({ from: op });
    const next = acquiresBy(process).find({ from: op }, (one) => one !== acquire);
    const acquired = acquire?.completion?.time ?? to;
    const work = worksBy(process).find({ from: acquired });
    const ended = work?.completion;
    if (!work || ended?.type !== 'ok' || (next && next.invoke.time < ended.time)) continue;
    const lease = Number(acquire?.invoke.value) * 1e6;
    const faults = faultsOf(process).filter(
      { from: turn.from - lease, to: ended.time },
      (one) => one.from < ended.time && one.to > turn.from - lease,
    );
    const lastChance = to - 0.55 * lease;
    // A time skip can end a lease just after a successful renewal. That renewal does not excuse the expiration.
    const hasRenewed = ({ invoke, completion }: Operation): boolean =>
      completion?.type === 'ok' &&
      completion.time - invoke.time < lease / 3 &&
      statesBy(process).find(
        { from: invoke.time, to },
        ({ time, left }) => time + (left ?? 0) > invoke.time + 0.9 * lease,
      ) !== undefined;
    const tried = childrenOf(operations, op).some(
      (one) => one.invoke.time > lastChance && one.invoke.time < to && isSlowOrLost(one) && !hasRenewed(one),
    );
    if (ended.time < to + expiryMargin || tried) continue;
    if (
      faults.some(
        (one) => one.to > lastChance || (one.to > turn.from && (one.from < acquired || ended.value === false)),
      )
    )
      continue;
    return {
      outcome: 'violated',
      name: 'lost-while-working',
      sentence: text(
        `${process} was still working and could reach the server, but it lost ${key}.`,
        `${process} 仍在执行业务，也连得上服务器，却丢掉了 ${key}。`,
      ),
      operations: [op, work.invoke.op],
      ...explainMissedRenewal(events, { write: work, turn, taken: false }),
      interval: { from: to, to: ended.time },
    };
  }
  return undefined;
}

function violation(name: string, sentence: Text, operations: Operations, op: number): CheckResult {
  return { outcome: 'violated', name, sentence, operations: [op], ...blame(operations, lastCommandOf(operations, op)) };
}
