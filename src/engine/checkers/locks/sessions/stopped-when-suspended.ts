import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { type IntervalIndex, indexByGroup } from '../../../../common/run-model/interval-index.ts';
import type { FaultInterval } from '../../../../common/run-model/model-types.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { pausedProcess } from '../../../../common/run-model/run-queries.ts';
import { startTime } from '../../../../common/run-model/sorted-lists.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';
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
  const run = runModelOf(events);
  const cuts = indexByGroup(
    run.faultsOf('cut'),
    ({ target }) => target,
    startTime,
    ({ to }) => to,
  );
  const acquires = indexByGroup(run.named('acquire', key), ({ process }) => process, startTime);
  const paused = new Set(events.map(pausedProcess));
  const silence = Math.round(sessionTimeout * 1e6 * suspendedAfter);
  for (const work of run.named('work', key)) {
    const { process, op, time } = work.invoke;
    const acquired = acquires(process).findLast({ to: time })?.completion;
    const until = workedUntil(work);
    if (acquired?.type !== 'ok' || until === undefined || paused.has(process)) continue;
    const outage = outageAt(cuts(`${process}>zookeeper`), until);
    const from = Math.max((outage?.from ?? until) + silence, acquired.time);
    if (!outage || until <= from + reactionTime) continue;
    const [extra, began, limit] = [until - from, outage.from, silence].map((ns) => formatDuration(ns));
    const sentence = text(
      `${process} kept working under ${key} for at least ${extra} after its session was suspended.`,
      `${process} 的会话进入 suspended 之后，它仍持有 ${key} 继续执行业务至少 ${extra}。`,
    );
    const cause = text(
      `${process} lost contact with ZooKeeper at ${began}, which suspends a session within ${limit}. Signal \`lost\` as soon as the session is suspended, because the lock may pass to another client before this one learns that the session has expired.`,
      `${process} 在 ${began} 与 ZooKeeper 失联，会话最迟 ${limit} 后进入 suspended。此时就应触发 \`lost\`：等得知会话过期时，锁可能已经属于其他客户端。`,
    );
    return violated('worked-while-suspended', sentence, {
      cause,
      operations: [acquired.op, op],
      ...blame(run.operations, acquired.op),
      interval: { from, to: until },
    });
  }
  return undefined;
}

/** Returns the outage that blocks a link at the given time. The end of an overlapping outage may have healed the link. */
function outageAt(cuts: IntervalIndex<FaultInterval>, at: number): FaultInterval | undefined {
  const last = cuts.findLast({ to: at });
  return last && !cuts.find({ from: last.from, to: at }, ({ to }) => to <= at) ? last : undefined;
}
