/** Checks that a lock's operations fail only for a reason. */

import type { Fault, HistoryEvent } from '../../../common/protocol/history.ts';
import { cachedByHistory } from '../../../common/run-model/history-indexes.ts';
import { indexByTime } from '../../../common/run-model/interval-index.ts';
import type { Completed, Operation } from '../../../common/run-model/operations.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { serverErrorIn } from '../../../common/servers/server-errors.ts';
import { formatElapsed } from '../../../common/text/run-times.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { blameOperation } from '../core/blame.ts';
import { type CheckResult, inconclusive, violated } from '../core/check-result.ts';
import { quorumOf } from './quorum/majority-view.ts';

/** A slower response may exceed the client's own timeout, in ns. Quorum locks use very short timeouts. */
export const slowResponse = 20e6;
/** The number of commands per server in an attempt: a request, its cleanup and a retry after NOSCRIPT. */
const lastAttempt = 3;

export const isDisruption = (event: HistoryEvent): event is Fault =>
  event.type === 'fault' && !/^(clock-|time-skip)/.test(event.fault);

const firstDisruption = cachedByHistory((events) => events.find(isDisruption)?.time ?? Number.POSITIVE_INFINITY);
const writesByProcess = cachedByHistory((events) =>
  indexByTime(
    events.filter((one) => 'op' in one).filter(({ operation }) => operation === 'write'),
    ({ process }) => process,
  ),
);

/** Returns whether an operation completed a turn or made it fail. {@link checkRefusals} covers fault-free runs. */
export function turnServed({ invoke, completion }: Completed, events: readonly HistoryEvent[]): boolean | undefined {
  const { operation, process, time } = invoke;
  if (time <= firstDisruption(events)) return undefined;
  if (operation !== 'release') return completion.type === 'ok' ? undefined : false;
  // A successful release does not make up for a failed write.
  const write = writesByProcess(events)(process).findLast({ to: time });
  return write?.type === 'info' ? undefined : completion.type === 'ok';
}

/**
 * Checks that `acquire` and `release` fail only after a fault or a slow response.
 * @param servers The servers that store the lock. If there are several, `acquire` must tolerate a failed minority.
 */
export function checkRefusals(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
): CheckResult | undefined {
  const faults = events.filter(isDisruption);
  const run = runModelOf(events);
  const faultsOn = indexByTime(faults, ({ target }) => target);
  const exited = new Set(run.exits.map(({ of }) => of));
  let doubt: CheckResult | undefined;
  for (const { invoke, completion } of ['acquire', 'release'].flatMap((one) => run.named(one, key))) {
    const { process, operation, op, time } = invoke;
    if (!completion || completion.type === 'ok' || exited.has(process)) continue;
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
    const [after, { error }] = [formatElapsed('after …', time, completion.time), completion];
    const failure = (en: string, zh: string): Text =>
      text(
        `${process}'s ${operation}() failed ${after.en} with '${error}', ${en}.`,
        `${process} 的 ${operation}() ${after['zh-cn']}报错“${error}”，${zh}。`,
      );
    const needless =
      servers.length > 1
        ? failure('although a majority of the masters were responding', '而多数节点都在正常响应')
        : failure('although no fault had affected it', '而它没有遇到任何故障');
    const hasCause = impaired >= (operation === 'acquire' ? quorumOf(servers.length) : 1);
    if (!hasCause) return violated('needless-refusal', needless, blameOperation(run, op));
    const slow = failure('possibly because the machine was busy', '原因可能是机器繁忙');
    if (faults.length === 0) doubt ??= inconclusive('failed-after-slow-response', slow, [op]);
  }
  return doubt;
}

/** @param limit The longest response time that is not slow, in ns. */
export function isSlowOrLost({ invoke, completion }: Operation, limit = slowResponse): boolean {
  if (!completion || completion.type === 'info' || completion.time - invoke.time > limit) return true;
  return serverErrorIn(completion.error) !== undefined || /ConnectionLoss|SessionExpired/.test(completion.error ?? '');
}
