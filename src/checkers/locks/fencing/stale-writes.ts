import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent, Invoke } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { explainResponse } from '../../core/explain-response.ts';
import { faultsByProcess, operationsByProcess } from '../../core/history-indexes.ts';
import { operationsOf } from '../../core/operations.ts';
import { describeOrderedWrites } from './describe-ordered-writes.ts';
import { explainMissedRenewal } from './explain-missed-renewal.ts';
import { explainStale } from './explain-stale-write.ts';
import type { Turn, TurnsOf } from './lock-turns.ts';
import type { RequestedWrite, Store } from './store-writes.ts';
import { acceptedWrites, findStale, requestedWrites } from './store-writes.ts';

export interface WritesOptions {
  /** What the lock protects. */
  readonly store: Store;
  /** How the turns at this kind of lock are read. */
  readonly turnsOf: TurnsOf;
  /** A process to which nothing happens but that it is slow: each write that it is asked for has to be taken. */
  readonly slow?: string;
}

/** A turn that ends so soon after a write may have ended before it by the client's own clock, ns. */
const slack = 100e6;

/**
 * Judges what was written under `key`, by the word of the store and of the lock's servers. Damage is a write that the store
 * took after one of a later turn. Two clients that believed at once that they had the lock are no damage as long as the
 * store kept the late one out. A client that says it has written what the store never took is wrong as well, and so is one
 * that does not write although nothing was in its way. 'unknown' when nothing was written.
 */
export function checkWrites(events: readonly HistoryEvent[], key: string, options: WritesOptions): CheckResult {
  const { store, turnsOf, slow } = options;
  const turns = turnsOf(events, key);
  const taken = acceptedWrites(events, key, store, turns);
  const stale = findStale(taken, turns);
  if (stale) {
    const { newer, late } = stale;
    const [a, b] = [late.write.invoke.process, newer.write.invoke.process];
    const after = formatDuration(late.state.time - newer.state.time);
    return {
      outcome: 'violated',
      name: 'stale-write',
      sentence: text(
        `The store took ${a}'s write ${after} after ${b}'s, although the lock had gone from ${a} to ${b}: ${b}'s write is lost.`,
        `锁已经从 ${a} 转到了 ${b} 手里，${b} 写完 ${after} 之后，存储却又接受了 ${a} 的写入：${b} 写的被盖掉了。`,
      ),
      operations: [newer.write.invoke.op, late.write.invoke.op],
      interval: { from: newer.state.time, to: late.state.time },
      ...explainStale(events, stale),
    };
  }
  const asked = requestedWrites(events, key, turns, taken);
  return (
    onlyClaimed(events, asked) ??
    leftUndone(events, key, asked) ??
    workLost(events, asked, slow) ?? {
      outcome: taken.length > 0 ? 'holds' : 'unknown',
      ...describeOrderedWrites(events, key, store, { turns, taken, asked }),
      operations: [],
    }
  );
}

/** A client says that it has written, and the store knows nothing of it. */
function onlyClaimed(events: readonly HistoryEvent[], asked: readonly RequestedWrite[]): CheckResult | undefined {
  const claimed = asked.find(
    ({ write: { completion }, taken }) => !taken && completion?.type === 'ok' && completion.value !== false,
  );
  if (!claimed) return undefined;
  const { op, process, time } = claimed.write.invoke;
  return {
    outcome: 'violated',
    name: 'false-success',
    sentence: text(
      `${process} says that it has written, but the store never took it.`,
      `${process} 说自己写成功了，其实存储没有接受这次写入。`,
    ),
    operations: [op],
    ...explainResponse(operationsOf(events), op),
    interval: { from: time, to: claimed.write.completion?.time ?? time },
  };
}

/** It was a client's turn from before its write to well after, nothing was in its way, and still the store did not get it. */
function leftUndone(
  events: readonly HistoryEvent[],
  key: string,
  asked: readonly RequestedWrite[],
): CheckResult | undefined {
  const releasesOf = operationsByProcess(operationsOf(events), 'release', key);
  const disturbances = faultsByProcess(events);
  for (const { write, turn, taken } of asked) {
    const { invoke, completion } = write;
    if (taken || !turn || completion?.type !== 'ok') continue;
    const release = releasesOf(invoke.process).find({ from: invoke.time }, (one) => one.invoke.time > invoke.time);
    const released = release?.invoke.time ?? completion.time + slack;
    if (released > turn.to) continue;
    const inTheWay = disturbances(invoke.process).find(
      { from: turn.from, to: completion.time },
      ({ from, to }) => from < completion.time && to > turn.from,
    );
    if (inTheWay) continue;
    return wroteNothing(events, invoke, turn, completion.time);
  }
  return undefined;
}

function wroteNothing(
  events: readonly HistoryEvent[],
  { process, op, time }: Invoke,
  turn: Turn,
  to: number,
): CheckResult {
  return {
    outcome: 'violated',
    name: 'held-and-wrote-nothing',
    sentence: text(
      `${process} had the lock and wrote nothing: ${process}'s work is lost.`,
      `${process} 持有锁却什么也没写进去：${process} 的活白干了。`,
    ),
    operations: [turn.op, op],
    ...explainResponse(operationsOf(events), op),
    interval: { from: time, to },
  };
}

/** A process that was only slow has lost its lock, and with it what it had done. */
function workLost(
  events: readonly HistoryEvent[],
  asked: readonly RequestedWrite[],
  slow: string | undefined,
): CheckResult | undefined {
  const lost = asked.find(({ write, taken }) => write.invoke.process === slow && write.completion && !taken);
  if (!lost) return undefined;
  const { invoke, completion } = lost.write;
  if (lost.turn && completion && completion.time <= lost.turn.to)
    return wroteNothing(events, invoke, lost.turn, completion.time);
  const operations = [...(lost.turn ? [lost.turn.op] : []), invoke.op];
  return {
    outcome: 'violated',
    name: 'lost-while-working',
    sentence: text(
      `${slow} was only slow, but it lost its lock in the middle of its work, and its last write was refused.`,
      `${slow} 只是慢了些，却干到一半丢了锁，最后一次写入被拒绝了。`,
    ),
    operations,
    ...explainMissedRenewal(events, lost),
    interval: { from: lost.turn?.to ?? invoke.time, to: completion?.time ?? invoke.time },
  };
}
