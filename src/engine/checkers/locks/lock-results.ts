/** Checks each result of a lock's operations against what the exercises promise. */

import type { Fault, HistoryEvent } from '../../../common/protocol/history.ts';
import { cachedByHistory, statesByService } from '../../../common/run-model/history-indexes.ts';
import { IntervalIndex, indexByGroup, indexByTime } from '../../../common/run-model/interval-index.ts';
import {
  type Completed,
  endOf,
  type Operation,
  observerLag,
  succeeded,
  successfulAcquires,
} from '../../../common/run-model/operations.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { serverErrorIn } from '../../../common/servers/server-errors.ts';
import { formatDuration } from '../../../common/text/duration.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { blameOperation } from '../core/blame.ts';
import { type CheckResult, inconclusive, violated } from '../core/check-result.ts';
import { quorumOf } from './quorum/majority-view.ts';

/** A slower response may exceed the client's own timeout, in ns. Quorum locks use very short timeouts. */
const slowResponse = 20e6;
/** The number of commands per server in an attempt: a request, its cleanup and a retry after NOSCRIPT. */
const lastAttempt = 3;
/** No lease or session in the search expires within this time, in ns. */
const surelyHeld = 300e6;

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
  const faults = events.filter(isDisruption);
  const run = runModelOf(events);
  const acquires = successfulAcquires(run.operations, key);
  const faultsOn = indexByTime(faults, ({ target }) => target);
  const acquiresBy = indexByGroup(acquires, ({ process }) => process, endOf);
  const undelayed = new IntervalIndex(withoutDelayed(acquires, faults), ({ completion }) => completion.time);
  const exited = new Set(run.exits.map(({ of }) => of));
  const statesAt = statesByService(events, key);
  let doubt: CheckResult | undefined;
  for (const { invoke, completion } of ['acquire', 'release'].flatMap((one) => run.named(one, key))) {
    const { process, operation, op, time } = invoke;
    if (!completion || exited.has(process)) continue;
    const commands = run.childrenOf(op).filter((one) => one.from <= completion.time);
    // Any earlier fault counts, because a driver may discover a broken connection only when it next uses it.
    const hadFault = (target: string): boolean => faultsOn(target).find({ to: completion.time }) !== undefined;
    const isImpaired = (server: string): boolean => {
      if ([process, server, `${process}>${server}`].some(hadFault)) return true;
      const sent = commands.filter((one) => one.service === server);
      // A request that times out while its driver is still connecting never appears in the history.
      const startedLate = (sent[0]?.from ?? completion.time) - time > slowResponse;
      return (startedLate && sent.length <= lastAttempt) || sent.slice(-lastAttempt).some((one) => isSlowOrLost(one));
    };
    const used = new Set([...servers, ...commands.flatMap((one) => one.service ?? [])]);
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
      if (!hasCause) return violated('needless-refusal', needless, blameOperation(run, op));
      const slow = failure('possibly because the machine was busy', '原因可能是机器繁忙');
      if (faults.length === 0) doubt ??= inconclusive('failed-after-slow-response', slow, [op]);
    } else if (operation === 'release') {
      const own = acquiresBy(process).findLast({ to: time });
      if (!own) continue;
      const from = own.completion.time;
      const successor = undelayed.find({ from, to: time }, (one) => one.completion.time > from);
      const isAnswered = commands.length > 0 && commands.every(succeeded);
      if (completion.value !== false && successor && isAnswered) {
        const sentence = text(
          `${process}'s release() returned true, although ${key} had already passed to ${successor.invoke.process}. It must return false if the lock was lost.`,
          `${key} 已经转到 ${successor.invoke.process} 手里，${process} 的 release() 却返回了 true。锁已丢失时应返回 false。`,
        );
        return violated('invalid-result', sentence, blameOperation(run, op));
      }
      /** Whether the server reported the lease's expiration before the call, and no later grant to this process. */
      const hasExpired = (server: string): boolean => {
        const states = statesAt(server).filter({ from, to: completion.time + observerLag });
        const expired = states.findLast((one) => one.cause === 'expired' && one.time < time)?.time;
        return expired !== undefined && !states.some((one) => one.time > expired && one.owner === process);
      };
      if (completion.value !== false && isAnswered && servers.every(hasExpired)) {
        const sentence = text(
          `${process}'s release() returned true, although its lease on ${key} had expired. It must return false if the lock was lost.`,
          `${process} 对 ${key} 的租约已经到期，它的 release() 却返回了 true。锁已丢失时应返回 false。`,
        );
        return violated('invalid-result', sentence, blameOperation(run, op));
      }
      const isHeld = completion.time - own.from < surelyHeld;
      if (completion.value === false && isHeld && faults.length === 0 && impaired === 0) {
        const sentence = text(
          `${process}'s release() returned false, although ${process} still held ${key}.`,
          `${process} 仍然持有 ${key}，它的 release() 却返回了 false。`,
        );
        return violated('invalid-result', sentence, blameOperation(run, op));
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

/** @param limit The longest response time that is not slow, in ns. */
export function isSlowOrLost({ invoke, completion }: Operation, limit = slowResponse): boolean {
  if (!completion || completion.type === 'info' || completion.time - invoke.time > limit) return true;
  return serverErrorIn(completion.error) !== undefined || /ConnectionLoss|SessionExpired/.test(completion.error ?? '');
}
