import { formatDuration } from '../protocol/duration.ts';
import type { HistoryEvent } from '../protocol/history.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';
import type { Judgement } from './judgement.ts';
import { type LockCost, lockCost, quantile } from './lock-cost.ts';
import { placesOf } from './places.ts';

export interface CostOptions {
  /** More commands for each time that the lock was got mean that waiters ask again and again. */
  readonly most: number;
  /** How many acquisitions all processes compete for. */
  readonly contended: number;
}

/** Whether waiters of `key` wait, and do not ask again and again. The figures are measured, whatever the outcome. */
export function judgeCost(events: readonly HistoryEvent[], key: string, { most, contended }: CostOptions): Judgement {
  const cost = lockCost(events, key, contended);
  const { acquisitions, commands, dearest, fairness, handovers } = cost;
  const [p50, p99] = [quantile(handovers, 0.5), quantile(handovers, 0.99)];
  if (acquisitions === 0 || !dearest || p50 === undefined || p99 === undefined) {
    const nobody = text(`Nobody waited for ${key}.`, `没有人等过 ${key}。`);
    return { outcome: 'unknown', name: 'nobody-waited', sentence: nobody, operations: [] };
  }
  const figures = { commands, handoverP50: p50, handoverP99: p99, fairness };
  if (commands <= most) {
    const cause = text(
      'Nobody asked again and again: a waiter is told when it is its turn.',
      '没有人反复去问：轮到谁，就通知谁。',
    );
    return { outcome: 'holds', name: 'no-polling', sentence: quiet(cost, p50, p99), cause, operations: [], figures };
  }
  const { op, time } = dearest.acquire.invoke;
  const line = placesOf(events, [op])[0]?.line;
  return {
    outcome: 'violated',
    name: 'polling',
    sentence: asking(cost, key, dearest),
    cause: text(
      `A client that polls learns of a free lock only when it asks again: a handover took ${formatDuration(p50)} (p50), ${formatDuration(p99)} (p99); fairness ${fairness.toFixed(2)}.`,
      `靠轮询的客户端要再问一次才知道锁空出来了：交接一次要 ${formatDuration(p50)}（p50）、${formatDuration(p99)}（p99）；公平性 ${fairness.toFixed(2)}。`,
    ),
    operations: [op],
    guilty: op,
    ...(line ? { line } : {}),
    interval: { from: time, to: dearest.acquire.completion?.time ?? events.at(-1)?.time ?? time },
    figures,
  };
}

function quiet({ commands, fairness }: LockCost, p50: number, p99: number): Text {
  const [each, share, half, most] = [
    commands.toFixed(1),
    fairness.toFixed(2),
    formatDuration(p50),
    formatDuration(p99),
  ];
  return text(
    `Each lock cost ${each} commands; a handover took ${half} (p50), ${most} (p99); fairness ${share}.`,
    `每次加锁花 ${each} 条命令；交接一次要 ${half}（p50）、${most}（p99）；公平性 ${share}。`,
  );
}

function asking(
  { commands }: LockCost,
  key: string,
  { acquire, commands: most }: NonNullable<LockCost['dearest']>,
): Text {
  const { process } = acquire.invoke;
  return text(
    `Each lock cost ${commands.toFixed(1)} commands: the waiters asked again and again, ${process} ${most} times to get ${key} once.`,
    `每次加锁花 ${commands.toFixed(1)} 条命令：等锁的人一遍遍地问，${process} 试了 ${most} 次才拿到 ${key}。`,
  );
}
