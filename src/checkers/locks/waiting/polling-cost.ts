/** Checks that waiters do not poll, and measures commands per acquisition, handover time and fairness. */

import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { sourceLinesOf } from '../../core/blame.ts';
import { type CheckResult, inconclusive } from '../../core/check-result.ts';
import { childrenOf, type Operation, operationsOf } from '../../core/operations.ts';
import { handoversOf } from '../model/handovers.ts';

export interface LockCost {
  /** How often the lock was got. */
  readonly acquisitions: number;
  /** Commands that acquires and releases have sent, for each time that it was got. */
  readonly commands: number;
  /** From a release to the next who has the lock, of those who waited, ns; in ascending order. */
  readonly handovers: readonly number[];
  /** Jain's index over the first acquisitions: 1 when all processes have got it equally often, 1/n when one got it alone. */
  readonly fairness: number;
  /** The acquire that has sent most commands, and how many. */
  readonly dearest: { readonly acquire: Operation; readonly commands: number } | undefined;
}

/**
 * Counts from when a second process came: what the first does before is its own affair.
 * @param contended so many acquisitions count for the fairness: those for which all processes compete
 */
export function lockCost(events: readonly HistoryEvent[], key: string, contended: number): LockCost {
  const operations = operationsOf(events);
  const asked = childrenOf(operations, undefined).filter(({ invoke }) => invoke.key === key);
  const first = asked[0]?.invoke.process;
  const began = asked.find(({ invoke }) => invoke.process !== first)?.invoke.time ?? Number.POSITIVE_INFINITY;
  const counted = asked.filter(({ completion }) => (completion?.time ?? began) >= began);
  const acquires = counted.filter(({ invoke }) => invoke.operation === 'acquire');
  const sentBy = ({ invoke }: Operation): number => childrenOf(operations, invoke.op).length;
  const won = acquires
    .flatMap(({ completion }) => (completion?.type === 'ok' ? [completion] : []))
    .sort((a, b) => a.time - b.time);
  const shares = new Map(acquires.map(({ invoke }) => [invoke.process, 0]));
  for (const { process } of won.slice(0, contended)) shares.set(process, (shares.get(process) ?? 0) + 1);
  const [dearest] = acquires
    .map((acquire) => ({ acquire, commands: sentBy(acquire) }))
    .sort((a, b) => b.commands - a.commands);
  return {
    acquisitions: won.length,
    commands: counted.reduce((sum, operation) => sum + sentBy(operation), 0) / Math.max(1, won.length),
    handovers: handoversOf(events, key)
      .flatMap(({ release, next, until }) => (next ? [until - release.time] : []))
      .sort((a, b) => a - b),
    fairness: fairnessOf([...shares.values()]),
    dearest,
  };
}

/** Source: R. Jain, D. Chiu, W. Hawe, "A Quantitative Measure of Fairness and Discrimination", DEC TR-301, 1984. */
function fairnessOf(shares: readonly number[]): number {
  const sum = shares.reduce((a, b) => a + b, 0);
  const squares = shares.reduce((a, b) => a + b * b, 0);
  return squares === 0 ? 0 : sum ** 2 / (shares.length * squares);
}

/** The value below which a share of all lies, of values in ascending order. Source: the nearest-rank method. */
export function quantile(values: readonly number[], share: number): number | undefined {
  return values[Math.min(values.length - 1, Math.ceil(values.length * share) - 1)];
}

export interface CostOptions {
  /** More commands for each time that the lock was got mean that waiters ask again and again. */
  readonly most: number;
  /** How many acquisitions all processes compete for. */
  readonly contended: number;
}

/** Whether waiters of `key` wait, and do not ask again and again. The figures are measured, whatever the outcome. */
export function checkPollingCost(
  events: readonly HistoryEvent[],
  key: string,
  { most, contended }: CostOptions,
): CheckResult {
  const { acquisitions, commands, dearest, fairness, handovers } = lockCost(events, key, contended);
  const [p50, p99] = [quantile(handovers, 0.5), quantile(handovers, 0.99)];
  if (acquisitions === 0 || !dearest || p50 === undefined || p99 === undefined) {
    const nobody = text(`Nobody waited for ${key}.`, `没有人等过 ${key}。`);
    return inconclusive('nobody-waited', nobody);
  }
  const figures = { commands, handoverP50: p50, handoverP99: p99, fairness };
  const each = commands.toFixed(1);
  const measured = text(
    `a handover took ${formatDuration(p50)} (p50), ${formatDuration(p99)} (p99); fairness ${fairness.toFixed(2)}.`,
    `交接一次要 ${formatDuration(p50)}（p50）、${formatDuration(p99)}（p99）；公平性 ${fairness.toFixed(2)}。`,
  );
  if (commands <= most) {
    const sentence = text(
      `Each lock cost ${each} commands; ${measured.en}`,
      `每次加锁花 ${each} 条命令；${measured['zh-cn']}`,
    );
    const cause = text(
      'Nobody asked again and again: a waiter is told when it is its turn.',
      '没有人反复去问：轮到谁，就通知谁。',
    );
    return { outcome: 'holds', name: 'no-polling', sentence, cause, operations: [], figures };
  }
  const { op, time, process } = dearest.acquire.invoke;
  const line = sourceLinesOf(events, [op])[0]?.line;
  return {
    outcome: 'violated',
    name: 'polling',
    sentence: text(
      `Each lock cost ${each} commands: the waiters asked again and again, ${process} ${dearest.commands} times to get ${key} once.`,
      `每次加锁花 ${each} 条命令：等锁的人一遍遍地问，${process} 试了 ${dearest.commands} 次才拿到 ${key}。`,
    ),
    cause: text(
      `A client that polls learns of a free lock only when it asks again: ${measured.en}`,
      `靠轮询的客户端要再问一次才知道锁空出来了：${measured['zh-cn']}`,
    ),
    operations: [op],
    guilty: op,
    ...(line ? { line } : {}),
    interval: { from: time, to: dearest.acquire.completion?.time ?? events.at(-1)?.time ?? time },
    figures,
  };
}
