/** Checks that waiters do not poll, and measures commands per acquisition, handover time and fairness. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { endOf, isWrite, type Operation, succeeded, wasRefused } from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { sourceLinesOf } from '../../core/blame.ts';
import { type CheckResult, inconclusive, violated } from '../../core/check-result.ts';
import { handoversOf } from '../model/handovers.ts';

export interface LockCost {
  /** Number of times the lock was acquired. */
  readonly acquisitions: number;
  /** Average number of commands needed to acquire and release the lock once. */
  readonly commands: number;
  /** Times from a release to the next waiter's acquisition, in ns, in ascending order. */
  readonly handovers: readonly number[];
  /**
   * Jain's fairness index for the contended acquisitions. It is 1 if all n processes acquired the lock equally often,
   * and 1/n if only one process acquired it.
   */
  readonly fairness: number;
  /** The `acquire` call that sent the most commands, along with the number of commands. */
  readonly dearest: { readonly acquire: Operation; readonly commands: number } | undefined;
}

/**
 * Measures a lock's cost under contention. Measurement starts when a second process first requests the lock.
 * @param contended the number of acquisitions made while all processes are competing. Only these acquisitions are used
 * to calculate fairness.
 */
export function lockCost(events: readonly HistoryEvent[], key: string, contended: number): LockCost {
  const run = runModelOf(events);
  const lockOperations = run.requests.filter((one) => one.key === key);
  const first = lockOperations[0]?.process;
  const began = lockOperations.find(({ process }) => process !== first)?.from ?? Number.POSITIVE_INFINITY;
  const counted = lockOperations.filter(({ completion }) => (completion?.time ?? began) >= began);
  const acquires = counted.filter(({ name }) => name === 'acquire');
  const sentBy = ({ invoke }: Operation): number => run.childrenOf(invoke.op).length;
  const acquired = acquires.filter(succeeded).sort((a, b) => endOf(a) - endOf(b));
  const shares = new Map(acquires.map(({ process }) => [process, 0]));
  for (const { process } of acquired.slice(0, contended)) shares.set(process, (shares.get(process) ?? 0) + 1);
  const [costliest] = acquires
    .map((acquire) => ({ acquire, commands: sentBy(acquire) }))
    .sort((a, b) => b.commands - a.commands);
  return {
    acquisitions: acquired.length,
    commands: counted.reduce((sum, operation) => sum + sentBy(operation), 0) / Math.max(1, acquired.length),
    handovers: handoversOf(events, key)
      .flatMap(({ release, next, until }) => (next ? [until - release.time] : []))
      .sort((a, b) => a - b),
    fairness: fairnessOf([...shares.values()]),
    dearest: costliest,
  };
}

/** Source: R. Jain, D. Chiu, W. Hawe, "A Quantitative Measure of Fairness and Discrimination", DEC TR-301, 1984. */
function fairnessOf(shares: readonly number[]): number {
  const sum = shares.reduce((a, b) => a + b, 0);
  const squares = shares.reduce((a, b) => a + b * b, 0);
  return squares === 0 ? 0 : sum ** 2 / (shares.length * squares);
}

/** Returns a quantile using the nearest-rank method. `values` must be in ascending order. */
export function quantile(values: readonly number[], share: number): number | undefined {
  return values[Math.min(values.length - 1, Math.ceil(values.length * share) - 1)];
}

/** Options for checking that clients do not poll while waiting for a lock. */
export interface CostOptions {
  /** Maximum number of commands per acquisition. A higher average indicates polling. */
  readonly most: number;
  /** Number of acquisitions made while all processes are competing for the lock. */
  readonly contended: number;
}

/** Checks that clients waiting for `key` do not poll. Both passing and failing results include the measurements. */
export function checkPollingCost(
  events: readonly HistoryEvent[],
  key: string,
  { most, contended }: CostOptions,
): CheckResult {
  const { acquisitions, commands, dearest: costliest, fairness, handovers } = lockCost(events, key, contended);
  const [p50, p99] = [quantile(handovers, 0.5), quantile(handovers, 0.99)];
  if (acquisitions === 0 || !costliest || p50 === undefined || p99 === undefined) {
    const nobody = text(`No client waited for ${key}.`, `没有人等过 ${key}。`);
    return inconclusive('nobody-waited', nobody);
  }
  const figures = { commands, handoverP50: p50, handoverP99: p99, fairness };
  const each = commands.toFixed(1);
  const measured = text(
    `Handoff time was ${formatDuration(p50)} (p50) and ${formatDuration(p99)} (p99), and the fairness index was ${fairness.toFixed(2)}.`,
    `交接一次要 ${formatDuration(p50)}（p50）、${formatDuration(p99)}（p99）；公平性 ${fairness.toFixed(2)}。`,
  );
  const run = runModelOf(events);
  if (commands <= most) {
    const sentence = text(
      `Each acquisition took ${each} commands on average. ${measured.en}`,
      `每次加锁花 ${each} 条命令；${measured['zh-cn']}`,
    );
    const refusals = run
      .childrenOf(costliest.acquire)
      .filter((one) => isWrite(one.name) && one.completion?.type === 'ok' && wasRefused(one));
    const cause =
      refusals.length > 1
        ? text(
            `The waiters retried, but rarely enough to average at most ${most} commands.`,
            `等待者有重试，但次数不多，平均不超过 ${most} 条命令。`,
          )
        : text('No client polled. Each waiter was notified when its turn came.', '没有客户端轮询：轮到谁，就通知谁。');
    return { outcome: 'holds', name: 'no-polling', sentence, cause, operations: [], figures };
  }
  const { op, time, process } = costliest.acquire.invoke;
  const line = sourceLinesOf(events, [op])[0]?.line;
  const sentence = text(
    `The waiters polled, so each acquisition took ${each} commands on average. ${process} sent ${costliest.commands} commands for a single acquisition of ${key}.`,
    `每次加锁花 ${each} 条命令：等待者在不断轮询，${process} 发了 ${costliest.commands} 条命令才拿到 ${key}。`,
  );
  const cause = text(
    `A polling client does not detect that the lock is free until its next retry. ${measured.en}`,
    `靠轮询的客户端要到下次重试才知道锁空出来了：${measured['zh-cn']}`,
  );
  return violated('polling', sentence, {
    cause,
    operations: [op],
    guilty: op,
    ...(line ? { line } : {}),
    interval: { from: time, to: costliest.acquire.completion?.time ?? run.end },
    figures,
  });
}
