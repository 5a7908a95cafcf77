/** Builds the verdict for a run whose writes followed the lock acquisition order. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { endOf, type Operation, statesOf } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { counted, joinSentences, type Text, text } from '../../../../common/text/text.ts';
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
  { taken, asked }: Writes,
): Pick<CheckResult, 'name' | 'sentence'> {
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
    `${first.process} and ${second.process} both believed they held ${key} ${both.en}.`,
    `${first.process} 和 ${second.process} 同时以为自己持有 ${key}，${both['zh-cn']}。`,
  );
  const prevented = asked.find(({ write: { invoke, completion }, taken: was }) => {
    const isOne = invoke.process === first.process || invoke.process === second.process;
    return isOne && !was && completion !== undefined && completion.time >= from;
  });
  const { name, cause } = prevented
    ? explainPreventedWrite(runModelOf(events), store, prevented.write, prevented.turn?.op)
    : { name: 'no-late-write', cause: text('There was no stale write.', '没有迟到的写入。') };
  return { name, sentence: joinSentences([belief, cause]) };
}

/**
 * Explains what prevented a former holder's write: the client's own check, or the store.
 * @param acquire The `acquire` call whose lock the client had lost.
 */
export function explainPreventedWrite(
  run: RunModel,
  store: Store,
  write: Operation,
  acquire: number | undefined,
): { readonly name: 'late-write-withheld' | 'late-write-refused'; readonly cause: Text } {
  const a = write.invoke.process;
  const server = run.statesOf(store.row)[0]?.service;
  // A client may ask the lock server whether it still holds the lock, and then send nothing to the store.
  if (run.childrenOf(write).every(({ service = server }) => service !== server)) {
    const cause = text(
      `${a} detected that it had lost the lock before sending its write.`,
      `${a} 在发出写入之前发现锁已丢失。`,
    );
    return { name: 'late-write-withheld', cause };
  }
  const [own, stored] = [fenceOfTurn(run.operations, acquire), fenceBefore(run.received, store, endOf(write))];
  const cause =
    own === undefined || stored === undefined || own >= stored
      ? text(`${a}'s late write left the row unchanged.`, `${a} 迟到的写入没有改动这一行。`)
      : text(
          `${a}'s fencing token (${own}) was older than the token in the row (${stored}), so its write changed nothing.`,
          `${a} 的隔离令牌（${own}）比行里的令牌（${stored}）旧，所以写入没有生效。`,
        );
  return { name: 'late-write-refused', cause };
}

/** Returns the fencing token stored in the row at `time` (ns). */
export function fenceBefore(events: readonly HistoryEvent[], { row, read }: Store, time: number): bigint | undefined {
  const value = statesOf(events, row).findLast((state) => state.time <= time)?.value;
  return value == null ? undefined : read(value).fence;
}
