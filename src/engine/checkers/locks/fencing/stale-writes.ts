import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { faultsByProcess, operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import type { Operation } from '../../../../common/run-model/model-types.ts';
import { succeeded } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { text } from '../../../../common/text/text.ts';
import { intervalOf } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';
import { explainResponse } from '../../core/explain-response.ts';
import { describeOrderedWrites } from './describe-ordered-writes.ts';
import { explainMissedRenewal } from './explain-missed-renewal.ts';
import { explainStale } from './explain-stale-write.ts';
import { askedAt, type Turn, type TurnsOf } from './lock-turns.ts';
import { acceptedWrites, findStale, type RequestedWrite, requestedWrites, type Store } from './store-writes.ts';

/** Options for checking that a store accepts writes in the order in which the lock was granted. */
export interface WritesOptions {
  /** The resource that the lock protects. */
  readonly store: Store;
  /** Extracts the lock's ownership periods from a history. Each type of lock needs its own implementation. */
  readonly turnsOf: TurnsOf;
  /** A process that is slow but otherwise healthy. All of its writes must be accepted. */
  readonly slow?: string;
}

/**
 * A safety margin in ns. A client is allowed to skip a write this close to losing its lock, because the client may
 * already consider its lease expired.
 */
const slack = 100e6;

/**
 * Checks the writes protected by `key`, using the state observed in the store and on the lock servers.
 *
 * Once the store has accepted a lock holder's write, it must reject writes from all earlier holders. Two clients may
 * believe they hold the lock at the same time, as long as no stale write is accepted. A client must not report success
 * for a write that the store never accepted, or the reverse. A client that holds the lock must not skip a write unless
 * a fault interfered. The result is inconclusive if nothing was written.
 */
export function checkWrites(events: readonly HistoryEvent[], key: string, options: WritesOptions): CheckResult {
  const { store, turnsOf, slow } = options;
  const turns = turnsOf(events, key);
  const taken = acceptedWrites(events, key, store, turns);
  const stale = findStale(taken, turns);
  if (stale) {
    const { newer, late } = stale;
    const [a, b] = [late.write.invoke.process, newer.write.invoke.process];
    const after = formatElapsed('… after', newer.state.time, late.state.time);
    const sentence = text(
      `The store accepted ${a}'s stale write ${after.en} ${b}'s, even though the lock had passed from ${a} to ${b}. ${b}'s write was lost.`,
      `锁已经从 ${a} 转到了 ${b} 手里，${b} 写完${after['zh-cn']}，存储却又接受了 ${a} 的写入：${b} 的写入被覆盖。`,
    );
    return violated('stale-write', sentence, {
      operations: [newer.write.invoke.op, late.write.invoke.op],
      interval: { from: newer.state.time, to: late.state.time },
      ...explainStale(events, stale),
    });
  }
  const asked = requestedWrites(events, key, turns, taken);
  const run = runModelOf(events);
  return (
    checkFalseSuccess(run, asked) ??
    checkFalseRejection(run, asked) ??
    checkSkippedWrite(run, key, asked) ??
    workLost(run, asked, slow) ?? {
      outcome: taken.length > 0 ? 'holds' : 'unknown',
      ...describeOrderedWrites(events, key, store, { turns, taken, asked }),
      operations: [],
    }
  );
}

/** Detects a client that reported a successful write even though the store never accepted that write. */
function checkFalseSuccess(run: RunModel, asked: readonly RequestedWrite[]): CheckResult | undefined {
  const claimed = asked.find(
    ({ write: { completion }, taken }) => !taken && completion?.type === 'ok' && completion.value !== false,
  );
  if (!claimed) return undefined;
  const { op, process } = claimed.write.invoke;
  const sentence = text(
    `${process} reported a successful write, but the store never accepted it.`,
    `${process} 报告写入成功，其实存储没有接受这次写入。`,
  );
  const interval = intervalOf(claimed.write);
  return violated('false-success', sentence, { operations: [op], ...explainResponse(run.operations, op), interval });
}

/**
 * Detects a client that reported a rejected write, although the store accepted it. A lost response excuses this only
 * once the lock is lost, because the store can then reject the retry.
 */
function checkFalseRejection(run: RunModel, asked: readonly RequestedWrite[]): CheckResult | undefined {
  const denied = asked.find(
    ({ write: { invoke, completion }, turn, taken }) =>
      taken &&
      completion?.value === false &&
      (run.childrenOf(invoke.op).every(succeeded) || completion.time < (turn?.to ?? 0)),
  );
  if (!denied) return undefined;
  const { op, process } = denied.write.invoke;
  const sentence = text(
    `${process}'s write() returned false, although the store accepted the write.`,
    `存储接受了 ${process} 的写入，它的 write() 却返回了 false。`,
  );
  return violated('invalid-result', sentence, { operations: [op], ...explainResponse(run.operations, op) });
}

/** Detects a client that skipped a write even though it held the lock and was not affected by any fault. */
function checkSkippedWrite(run: RunModel, key: string, asked: readonly RequestedWrite[]): CheckResult | undefined {
  const releasesOf = operationsByProcess(run.operations, 'release', key);
  const faultsOf = faultsByProcess(run.received);
  for (const { write, turn, taken } of asked) {
    const { invoke, completion } = write;
    if (taken || !turn || completion?.type !== 'ok') continue;
    const release = releasesOf(invoke.process).find({ from: invoke.time }, (one) => one.from > invoke.time);
    const released = release?.from ?? completion.time + slack;
    if (released > turn.to) continue;
    const since = askedAt(run, turn);
    const fault = faultsOf(invoke.process).find(
      { from: since, to: completion.time },
      ({ from, to }) => from < completion.time && to > since,
    );
    if (fault) continue;
    return wroteNothing(run, write, turn);
  }
  return undefined;
}

function wroteNothing(run: RunModel, write: Operation, turn: Turn): CheckResult {
  const { process, op } = write.invoke;
  const sentence = text(
    `${process} held the lock but wrote nothing, so its work was lost.`,
    `${process} 持有锁，却没有写入任何数据，业务结果因此丢失。`,
  );
  return violated('held-and-wrote-nothing', sentence, {
    operations: [turn.op, op],
    ...explainResponse(run.operations, op),
    interval: intervalOf(write),
  });
}

/**
 * Reports a violation if the store did not accept one of the slow process's writes, typically because the process lost
 * its lock.
 */
function workLost(run: RunModel, asked: readonly RequestedWrite[], slow: string | undefined): CheckResult | undefined {
  const lost = asked.find(({ write, taken }) => write.invoke.process === slow && write.completion && !taken);
  if (!lost) return undefined;
  const { invoke, completion } = lost.write;
  if (lost.turn && completion && completion.time <= lost.turn.to) return wroteNothing(run, lost.write, lost.turn);
  const operations = [...(lost.turn ? [lost.turn.op] : []), invoke.op];
  const sentence = text(
    `${slow} was slow but still running when it lost the lock, and its last write was rejected.`,
    `${slow} 运行缓慢，在执行业务期间失去了锁，最后一次写入被拒绝了。`,
  );
  return violated('lost-while-working', sentence, {
    operations,
    ...explainMissedRenewal(run.received, lost),
    interval: { from: lost.turn?.to ?? invoke.time, to: completion?.time ?? invoke.time },
  });
}
