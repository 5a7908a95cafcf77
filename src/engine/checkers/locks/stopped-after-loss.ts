/** Checks the deadline for the `lost` signal, which stops a holder's work. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { operationsByProcess } from '../../../common/run-model/history-indexes.ts';
import { indexByTime } from '../../../common/run-model/interval-index.ts';
import type { Operation } from '../../../common/run-model/operations.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { faultsAffecting } from '../../../common/run-model/run-queries.ts';
import { formatDuration } from '../../../common/text/duration.ts';
import { text } from '../../../common/text/text.ts';
import { blame } from '../core/blame.ts';
import { type CheckResult, violated } from '../core/check-result.ts';
import { turnsAtOneServer } from './fencing/lock-turns.ts';

/** Work that is interrupted within this time, in ns, was refused from the start. */
const refusalTime = 100e6;
/** The allowance for late timers, in ns. */
const schedulingLag = 100e6;

/**
 * Checks that a holder of `key` stops working within half a lease or session timeout of losing the lock. No network
 * fault excuses it, because a client can tell the time without a server. A pause postpones the deadline.
 * @param sessionTimeout In milliseconds. Omit it for a lock with a lease.
 */
export function checkStoppedAfterLoss(
  events: readonly HistoryEvent[],
  key: string,
  sessionTimeout?: number,
): CheckResult | undefined {
  const run = runModelOf(events);
  const invokedBy = operationsByProcess(run.operations, undefined, key);
  const statesBy = indexByTime(run.statesOf(key), ({ owner }) => owner);
  // The observer can miss renewals while the server restarts.
  const pausesOf = faultsAffecting(run, 'freeze', 'restart');
  for (const { process, op, from, to } of turnsAtOneServer(events, key)) {
    const { invoke, completion } = run.operations.get(op) ?? {};
    if (!invoke || !completion) continue;
    // An injected pause can deliver the session's events between a response and the code that handles the response.
    if (sessionTimeout && pausesOf(process).find({ from }, (one) => one.from < completion.time && one.to > from))
      continue;
    const later = { from: completion.time };
    const end = invokedBy(process).find(later, (one) => /^(acquire|release)$/.test(one.name));
    const limit = ((sessionTimeout ?? Number(invoke.value)) / 2) * 1e6;
    for (const work of invokedBy(process).filter({ ...later, to: end?.from })) {
      const until = work.name === 'work' ? workedUntil(work) : undefined;
      if (until === undefined || statesBy(process).find({ from: to, to: until }, ({ time }) => time > to)) continue;
      const resumed = pausesOf(process).filter({ to: until }, (one) => one.from < until);
      if (until <= Math.max(to, ...resumed.map((one) => one.to)) + limit + schedulingLag) continue;
      const [extra, at, within] = [until - to, to, limit].map((ns) => formatDuration(ns));
      const cause = sessionTimeout
        ? text(
            `${process}'s session had expired by ${at}. Watch the session from the moment the lock is granted, and signal \`lost\` even if the session ends before \`acquire\` returns.`,
            `${process} 的会话在 ${at} 已经过期。从拿到锁的那一刻起就要监听会话；即使会话在 \`acquire\` 返回之前结束，也要触发 \`lost\`。`,
          )
        : text(
            `${process}'s lease expired at ${at}, so it had to signal \`lost\` within ${within}. Time the lease from the request that acquired or last renewed it, and check that time without waiting for Redis.`,
            `${process} 的租约在 ${at} 到期，它应在 ${within} 之内触发 \`lost\`。请从加锁或最近一次成功续租的请求算起，到期检查不能等待 Redis 的响应。`,
          );
      const lastCommand = run.childrenOf(op).findLast((one) => one.from < until);
      const sentence = text(
        `${process} was still working ${extra} after it had lost ${key}.`,
        `${process} 丢掉 ${key} 已经 ${extra}，却还在执行业务。`,
      );
      return violated('worked-without-lock', sentence, {
        cause,
        operations: [op, work.op],
        ...blame(run.operations, lastCommand?.op ?? op),
        interval: { from: to, to: until },
      });
    }
  }
  return undefined;
}

/** Returns when the work ended, ignoring any scheduling lag beyond its requested length. */
export function workedUntil({ invoke, completion }: Operation): number | undefined {
  if (completion?.type !== 'ok' || typeof invoke.value !== 'number') return undefined;
  if (completion.value === false && completion.time - invoke.time < refusalTime) return undefined;
  return Math.min(completion.time, invoke.time + invoke.value * 1e6);
}
