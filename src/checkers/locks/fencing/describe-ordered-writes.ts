/** What is said of writes that kept the lock's order. */
import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { childrenOf, operationsOf } from '../../core/operations.ts';
import { analyzeHolds, type Overlap } from '../model/hold-intervals.ts';
import { fenceOfTurn } from './explain-stale-write.ts';
import type { Turn } from './lock-turns.ts';
import type { AcceptedWrite, RequestedWrite, Store } from './store-writes.ts';

/** What was found, and its sentence. */
type Found = Pick<CheckResult, 'name' | 'sentence'>;

interface Writes {
  readonly turns: readonly Turn[];
  readonly taken: readonly AcceptedWrite[];
  readonly asked: readonly RequestedWrite[];
}

/** Whether two believed at once that they had the lock, and what became of the late one's write. */
export function describeOrderedWrites(
  events: readonly HistoryEvent[],
  key: string,
  store: Store,
  writes: Writes,
): Found {
  const { taken, asked } = writes;
  if (taken.length === 0) {
    return { name: 'nothing-written', sentence: text('Nothing was written.', '从头到尾没有写入。') };
  }
  const believers = believersIn(events, key);
  if (!believers) {
    const sentence = text(
      `The store took ${count(taken.length)} in the order in which the lock was taken.`,
      `存储接受了 ${taken.length} 次写入，先后和拿锁的先后一致。`,
    );
    return { name: 'written-in-turn', sentence };
  }
  const { first, second, from, to } = believers;
  const both = formatDuration(to - from);
  const belief = text(
    `${first.process} and ${second.process} both believed they held ${key} for ${both}`,
    `${first.process} 和 ${second.process} 同时以为自己持有 ${key}，长达 ${both}`,
  );
  const kept = asked.find(({ write: { invoke, completion }, taken: was }) => {
    const isOne = invoke.process === first.process || invoke.process === second.process;
    return isOne && !was && completion !== undefined && completion.time >= from;
  });
  const { name, sentence: end } = kept
    ? ending(events, store, kept)
    : { name: 'no-late-write', sentence: text('no write came late.', '没有迟到的写入。') };
  return { name, sentence: text(`${belief.en}; ${end.en}`, `${belief['zh-cn']}；${end['zh-cn']}`) };
}

/** What kept a write out: the client itself, which sent nothing, or the store. */
function ending(events: readonly HistoryEvent[], store: Store, { write, turn }: RequestedWrite): Found {
  const { op, process } = write.invoke;
  const operations = operationsOf(events);
  if (childrenOf(operations, op).length === 0) {
    const sentence = text(
      `before it wrote, ${process} noticed that its lock was gone, and wrote nothing.`,
      `${process} 在写之前发现锁已经丢了，什么也没写。`,
    );
    return { name: 'late-write-withheld', sentence };
  }
  const token = fenceOfTurn(operations, turn?.op);
  const before = fenceBefore(events, store, write.completion?.time ?? Number.POSITIVE_INFINITY);
  const sentence =
    token === undefined || before === undefined || token >= before
      ? text(`the store refused ${process}'s write.`, `存储拒绝了 ${process} 的写入。`)
      : text(
          `the store refused ${process}'s write: its token was ${token}, and the store had seen ${before}.`,
          `存储拒绝了 ${process} 的写入：它的令牌是 ${token}，存储已经见过 ${before}。`,
        );
  return { name: 'late-write-refused', sentence };
}

/** The two who first believed at once that they had the lock: each from its acquire to its release, whatever its lease was. */
function believersIn(events: readonly HistoryEvent[], key: string): Overlap | undefined {
  const believed = events.map((event) => {
    if (event.type !== 'ok' || event.lease === undefined) return event;
    const { lease: _, ...won } = event;
    return won;
  });
  return analyzeHolds(believed, key).violation;
}

/** The token in the row at a time, ns. */
function fenceBefore(events: readonly HistoryEvent[], { row, read }: Store, time: number): bigint | undefined {
  const last = events.findLast((event) => event.type === 'state' && event.key === row && event.time <= time);
  return last?.type === 'state' && last.value !== null ? read(last.value).fence : undefined;
}

function count(writes: number): string {
  return writes === 1 ? '1 write' : `${writes} writes`;
}
