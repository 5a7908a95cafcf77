/** Builds the verdict for a run whose writes followed the lock acquisition order. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { statesOf } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { counted, text } from '../../../../common/text/text.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { analyzeBelievedHolds } from '../model/hold-intervals.ts';
import { fenceOfTurn } from './explain-stale-write.ts';
import type { Turn } from './lock-turns.ts';
import type { AcceptedWrite, RequestedWrite, Store } from './store-writes.ts';

interface Writes {
  readonly turns: readonly Turn[];
  readonly taken: readonly AcceptedWrite[];
  readonly asked: readonly RequestedWrite[];
}

/**
 * Describes a run in which the store accepted no stale writes. If two clients both believed that they held the lock,
 * the description also explains what prevented a stale write.
 */
export function describeOrderedWrites(
  events: readonly HistoryEvent[],
  key: string,
  store: Store,
  writes: Writes,
): Pick<CheckResult, 'name' | 'sentence'> {
  const { taken, asked } = writes;
  if (taken.length === 0) {
    return { name: 'nothing-written', sentence: text('Nothing was written.', '从头到尾没有写入。') };
  }
  const overlap = analyzeBelievedHolds(events, key).violation;
  if (!overlap) {
    const sentence = text(
      `The store accepted ${counted(taken.length, 'write')}${taken.length === 1 ? ', which was not stale' : ' in lock acquisition order'}.`,
      `存储接受了 ${taken.length} 次写入，先后和拿锁的先后一致。`,
    );
    return { name: 'written-in-turn', sentence };
  }
  const { first, second, from, to } = overlap;
  const both = formatElapsed('for …', from, to);
  const belief = text(
    `${first.process} and ${second.process} both believed they held ${key} ${both.en}`,
    `${first.process} 和 ${second.process} 同时以为自己持有 ${key}，${both['zh-cn']}`,
  );
  const prevented = asked.find(({ write: { invoke, completion }, taken: was }) => {
    const isOne = invoke.process === first.process || invoke.process === second.process;
    return isOne && !was && completion !== undefined && completion.time >= from;
  });
  const { name, sentence: end } = prevented
    ? describePreventedWrite(runModelOf(events), store, prevented)
    : { name: 'no-late-write', sentence: text('there was no stale write.', '没有迟到的写入。') };
  return { name, sentence: text(`${belief.en}, but ${end.en}`, `${belief['zh-cn']}；${end['zh-cn']}`) };
}

/** Describes what prevented a write: either the client did not send it or the store rejected it. */
function describePreventedWrite(
  run: RunModel,
  store: Store,
  { write, turn }: RequestedWrite,
): Pick<CheckResult, 'name' | 'sentence'> {
  const { op, process } = write.invoke;
  const server = run.statesOf(store.row)[0]?.service;
  // A client may ask the lock server whether it still holds the lock, and then send nothing to the store.
  if (run.childrenOf(op).every(({ invoke: { service = server } }) => service !== server)) {
    const sentence = text(
      `${process} detected that it had lost the lock and skipped its write.`,
      `${process} 在写之前发现锁已经丢了，什么也没写。`,
    );
    return { name: 'late-write-withheld', sentence };
  }
  const token = fenceOfTurn(run.operations, turn?.op);
  const before = fenceBefore(run.received, store, write.completion?.time ?? Number.POSITIVE_INFINITY);
  const sentence =
    token === undefined || before === undefined || token >= before
      ? text(`the store rejected ${process}'s write.`, `存储拒绝了 ${process} 的写入。`)
      : text(
          `the store rejected ${process}'s write with fencing token ${token} because it had already accepted token ${before}.`,
          `存储拒绝了 ${process} 的写入：它的令牌是 ${token}，存储已经见过 ${before}。`,
        );
  return { name: 'late-write-refused', sentence };
}

/** Returns the fencing token stored in the row at `time` (ns). */
export function fenceBefore(events: readonly HistoryEvent[], { row, read }: Store, time: number): bigint | undefined {
  const value = statesOf(events, row).findLast((state) => state.time <= time)?.value;
  return value == null ? undefined : read(value).fence;
}
