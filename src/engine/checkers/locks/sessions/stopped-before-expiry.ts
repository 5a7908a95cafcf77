import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import type { RunOperation } from '../../../../common/run-model/model-types.ts';
import { endOf, succeeded } from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';

/**
 * Checks a process that is disconnected from the lock servers. The process must stop its work and report the lock as
 * lost before another client acquires `key`. The result is inconclusive if no other client acquired the lock, or if the
 * work finished normally before that acquisition.
 */
export function checkStoppedBeforeExpiry(events: readonly HistoryEvent[], key: string, process: string): CheckResult {
  const run = runModelOf(events);
  const callsOf = (name: string): RunOperation[] => run.named(name, key).filter((one) => one.process === process);
  const [own] = callsOf('acquire');
  const next = run
    .named('acquire', key)
    .find((one) => own && one.process !== process && succeeded(one) && endOf(one) > endOf(own))?.completion;
  const work = callsOf('work').at(-1);
  const stopped = work?.completion?.time ?? run.end;
  if (!own || !next || !work || (stopped <= next.time && work.completion?.value !== false)) {
    const sentence = text(
      `No other client acquired ${key} while ${process} was in its critical section.`,
      `${process} 在临界区内时，没有其他客户端获得 ${key}。`,
    );
    return inconclusive('nobody-took-over', sentence);
  }
  if (stopped > next.time) {
    const sentence = text(
      `${process} kept working for ${formatDuration(stopped - next.time)} after ${next.process} acquired ${key}.`,
      `${next.process} 获得 ${key} 之后，${process} 仍继续执行业务 ${formatDuration(stopped - next.time)}。`,
    );
    const cause = text(
      `${process} was out of contact with ZooKeeper for longer than the session timeout, but continued as if it still held the lock.`,
      `${process} 与 ZooKeeper 失联已经超过会话超时，却仍认为自己持有锁。`,
    );
    return violated('worked-without-lock', sentence, {
      cause,
      operations: [own.op, next.op],
      ...blame(run.operations, work.op),
      interval: { from: next.time, to: stopped },
    });
  }
  const release = callsOf('release').at(-1);
  if (release?.completion?.type === 'ok' && release.completion.value !== false) {
    const sentence = text(
      `${process} reported that it released ${key}, but it had already lost the lock.`,
      `${process} 报告已释放 ${key}，但它此前已经失去了锁。`,
    );
    return violated('released-what-was-lost', sentence, {
      operations: [own.op, release.op],
      ...blame(run.operations, release.op),
      interval: { from: next.time, to: release.completion.time },
    });
  }
  const before = formatDuration(next.time - stopped);
  const sentence = text(
    `${process} stopped working ${before} before ${next.process} acquired the lock.`,
    `${process} 在 ${next.process} 拿到锁之前 ${before} 就停止了工作。`,
  );
  const cause = text(
    `${process} lost contact with ZooKeeper and treated its lock as lost, without waiting to be told that its session had expired.`,
    `${process} 与 ZooKeeper 失联后就当作锁已丢失，没有等到收到会话过期的通知。`,
  );
  return { ...passed('stopped-in-time', sentence, [work.op, next.op]), cause };
}
