import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { operationsOf } from '../../core/operations.ts';

/**
 * Whether `process`, which the lock's servers cannot hear, has stopped its work before the next holder of `key` was in, and
 * says of the lock that it is lost. 'unknown' when nobody got in after it, or when it had just finished by itself.
 */
export function checkStoppedBeforeExpiry(events: readonly HistoryEvent[], key: string, process: string): CheckResult {
  const operations = operationsOf(events);
  const all = [...operations.values()].filter(({ invoke }) => invoke.parent === undefined && invoke.key === key);
  const own = all.find(({ invoke }) => invoke.process === process && invoke.operation === 'acquire');
  const next = all.find(
    ({ invoke, completion }) =>
      invoke.process !== process &&
      invoke.operation === 'acquire' &&
      completion?.type === 'ok' &&
      completion.time > (own?.completion?.time ?? Number.POSITIVE_INFINITY),
  )?.completion;
  const work = all.findLast(({ invoke }) => invoke.process === process && invoke.operation === 'work');
  const stopped = work?.completion?.time ?? events.at(-1)?.time ?? 0;
  if (!own || !next || !work || (stopped <= next.time && work.completion?.value !== false)) {
    const sentence = text(
      `Nobody got ${key} while ${process} was at work under it.`,
      `${process} 拿着 ${key} 干活的时候，没有别人拿到它。`,
    );
    return inconclusive('nobody-took-over', sentence);
  }
  if (stopped > next.time) {
    return {
      outcome: 'violated',
      name: 'worked-without-lock',
      sentence: text(
        `${process} was still at work when ${next.process} got ${key}, and for ${formatDuration(stopped - next.time)} after.`,
        `${next.process} 已经拿到 ${key}，${process} 却还在干活，又干了 ${formatDuration(stopped - next.time)}。`,
      ),
      cause: text(
        `ZooKeeper and ${process} had not heard of each other for longer than the session timeout, and ${process} went on as if it still had the lock.`,
        `双方失联已经超过会话超时，${process} 却还以为锁在手里。`,
      ),
      operations: [own.invoke.op, next.op],
      ...blame(operations, work.invoke.op),
      interval: { from: next.time, to: stopped },
    };
  }
  const release = all.findLast(({ invoke }) => invoke.process === process && invoke.operation === 'release');
  if (release?.completion?.type === 'ok' && release.completion.value !== false) {
    return {
      outcome: 'violated',
      name: 'released-what-was-lost',
      sentence: text(
        `${process} says that it gave ${key} back, but it had lost it before.`,
        `${process} 说自己释放了 ${key}，其实锁早就丢了。`,
      ),
      operations: [own.invoke.op, release.invoke.op],
      ...blame(operations, release.invoke.op),
      interval: { from: next.time, to: release.completion.time },
    };
  }
  const before = formatDuration(next.time - stopped);
  const sentence = text(
    `${process} stopped its work ${before} before ${next.process} got ${key}, and knows that its lock is gone.`,
    `${next.process} 拿到 ${key} 之前 ${before}，${process} 就停了手，也知道锁已经丢了。`,
  );
  return passed('stopped-in-time', sentence);
}
