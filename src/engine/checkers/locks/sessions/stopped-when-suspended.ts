import { formatDuration } from '../../../../common/protocol/duration.ts';
import type { Fault, HistoryEvent } from '../../../../common/protocol/history.ts';
import { text } from '../../../../common/protocol/text.ts';
import { operationsNamed, operationsOf } from '../../../../common/run-model/operations.ts';
import { blame } from '../../core/blame.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { workedUntil } from '../stopped-after-loss.ts';

/** ZooKeeper clients suspend a session after this fraction of its timeout passes without a response. */
const suspendedAfter = 2 / 3;
/** How long the code may take to react to a suspension, in ns. */
const reactionTime = 300e6;

/**
 * Checks that a holder of `key` stops working when a network outage suspends its ZooKeeper session. Accepts any history,
 * and returns undefined if it proves no violation. A process that was paused is left to `checkStoppedAfterLoss`.
 * @param sessionTimeout in milliseconds
 */
export function checkStoppedWhenSuspended(
  events: readonly HistoryEvent[],
  key: string,
  sessionTimeout: number,
): CheckResult | undefined {
  const operations = operationsOf(events);
  const faults = events.filter((event) => event.type === 'fault');
  const acquires = operationsNamed(operations, 'acquire', key);
  const paused = new Set(events.flatMap(pausedProcess));
  const silence = Math.round(sessionTimeout * 1e6 * suspendedAfter);
  for (const work of operationsNamed(operations, 'work', key)) {
    const { process, op, time } = work.invoke;
    const acquired = acquires.findLast(({ invoke }) => invoke.process === process && invoke.time <= time)?.completion;
    const until = workedUntil(work);
    if (acquired?.type !== 'ok' || until === undefined || paused.has(process)) continue;
    const outage = outageAt(faults, `${process}>zookeeper`, until);
    const from = Math.max((outage?.time ?? until) + silence, acquired.time);
    if (!outage || until <= from + reactionTime) continue;
    const [extra, began, limit] = [until - from, outage.time, silence].map((ns) => formatDuration(ns));
    return {
      outcome: 'violated',
      name: 'worked-while-suspended',
      sentence: text(
        `${process} kept working under ${key} for at least ${extra} after its session was suspended.`,
        `${process} 的会话进入 suspended 之后，它仍持有 ${key} 继续执行业务至少 ${extra}。`,
      ),
      cause: text(
        `${process} lost contact with ZooKeeper at ${began}, which suspends a session within ${limit}. Signal \`lost\` as soon as the session is suspended, because the lock may pass to another client before this one learns that the session has expired.`,
        `${process} 在 ${began} 与 ZooKeeper 失联，会话最迟 ${limit} 后进入 suspended。此时就应触发 \`lost\`：等得知会话过期时，锁可能已经属于其他客户端。`,
      ),
      operations: [acquired.op, op],
      ...blame(operations, acquired.op),
      interval: { from, to: until },
    };
  }
  return undefined;
}

function pausedProcess(event: HistoryEvent): string[] {
  if (event.type === 'life' && event.phase === 'paused') return [event.of];
  return event.type === 'fault' && event.fault === 'freeze' ? [event.target] : [];
}

/** Returns the start of the outage that blocks a link at the given time. */
function outageAt(faults: readonly Fault[], link: string, at: number): Fault | undefined {
  const last = faults.findLast(({ fault, target, time }) => fault === 'cut' && target === link && time <= at);
  return last?.phase === 'begin' ? last : undefined;
}
