/** Summarizes a failed lock run. Adds the decisive event to the verdict, and a cause if the verdict has none. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import type { RunOperation } from '../../../../common/run-model/model-types.ts';
import { observerLag, succeeded } from '../../../../common/run-model/operations.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { explainResponse } from '../../../../engine/checkers/core/explain-response.ts';
import { commandName } from '../../../../engine/checkers/core/message-formatting.ts';
import type { Explanation } from '../../../summarize-run.ts';
import { acquiredEvent, holderOf, type LockRun } from './lock-run.ts';
import { explainTakeover, isUnfenced, sentWrite } from './takeovers.ts';

export function failure(run: LockRun): Explanation | undefined {
  const { verdict, model } = run;
  const all = verdict.operations.flatMap((op) => model.operations.get(op) ?? []);
  // The first and last operation that the verdict cites can be the same.
  const [first, last] = [all[0], all.at(-1)];
  if (!first || !last) return undefined;
  return {
    reason: [verdict.cause ?? causeOf(run, first, last)],
    decisive: damageOf(run, first, last) ?? last.completion ?? last.invoke,
    evidence: [...all, model.operations.get(verdict.guilty ?? -1)].map((one) => one?.completion),
    ...(verdict.name === 'overtaken' ? { evidence: [first, last] } : {}),
    ...(verdict.name === 'stale-write' ? staleWrite(run, first, last) : {}),
  };
}

function damageOf(run: LockRun, first: RunOperation, last: RunOperation): HistoryEvent | undefined {
  const { events, model, verdict } = run;
  const { from, to } = verdict.interval ?? {};
  const holder = holderOf(run, last.op);
  switch (verdict.name) {
    case 'held-by-two':
      return holder && acquiredEvent(holder, Math.min(to ?? 0, holder.completion.time + observerLag));
    case 'stale-write':
      return events.find(({ type, time }) => type === 'state' && time === to);
    case 'orphan-node':
      return events.find(({ type, time }) => type === 'state' && time === from);
    case 'waited-for-itself':
      return model.childrenOf(first).find((one) => one.from > last.from && one.key === run.key && succeeded(one))
        ?.completion;
    case 'thundering-herd': {
      const start = first.invoke.time;
      const end = run.model.named('release').find((one) => one.from > start)?.from ?? model.end;
      return events.findLast(({ type, time }) => type === 'watch' && time > start && time < end) ?? first.completion;
    }
    case 'lock-without-lease':
      return run.model.faults.findLast(({ target }) => target === first.process)?.begin;
    case 'without-majority':
      return last.completion;
    default:
      return holder && acquiredEvent(holder);
  }
}

function causeOf(run: LockRun, first: RunOperation, last: RunOperation): Text | undefined {
  const [a, b] = [first.process, last.process];
  switch (run.verdict.name) {
    case 'waited-for-itself':
    case 'refused-its-own': {
      const command = commandName(last.invoke.operation);
      return text(
        `The ${command} took effect on the server, but ${a} did not recognize the lock as its own. A retry must check whether the lock already contains the client's token.`,
        `${command} 已在服务器上生效，但 ${a} 没有认出这是自己的锁。重试时应先检查锁里是不是自己的令牌。`,
      );
    }
    case 'overtaken':
      return text(
        `The lock is not fair: it was not reserved for the longest waiter, so ${b}'s later request succeeded before ${a}'s. A FIFO queue of waiters prevents this.`,
        `这把锁不公平：它没有留给等得最久的客户端，所以后来的 ${b} 抢在了 ${a} 前面。让等待者按先后排队可以避免。`,
      );
    case 'lock-without-lease':
      return text(
        `${a}'s lock was never deleted, and a lock without a lease never expires.`,
        `${a} 的锁一直没有被删除，而没有租约的锁永远不会过期。`,
      );
    case 'gave-up-its-lock':
      if (sentWrite(run, first)) return explainResponse(run.model.operations, first.op).cause;
      return text(
        `${a} treated a dropped connection as a lost lock. A ZooKeeper lock lasts until the session expires.`,
        `${a} 把连接中断当成了丢锁。ZooKeeper 的锁在会话过期之前一直有效。`,
      );
    case 'held-by-two':
    case 'never-granted': {
      const isUngranted = run.holders.some(({ invoke, grant }) => invoke.op === last.op && !grant);
      if (!isUngranted && run.verdict.name === 'held-by-two') return undefined;
      return text(
        `${b}'s acquire returned although no server showed ${b} as the owner.`,
        `没有服务器显示 ${b} 是持有者，${b} 的 acquire 却返回了成功。`,
      );
    }
    default:
      return undefined;
  }
}

/** Adds how the stale writer lost the lock. The verdict explains only why the store accepted the write. */
function staleWrite(run: LockRun, newer: RunOperation, late: RunOperation): Partial<Explanation> {
  const [a, b] = [late.process, newer.process];
  const consequence = text(`${a}'s stale write overwrote ${b}'s write.`, `${a} 的过期写入覆盖了 ${b} 的写入。`);
  const { time } = late.invoke;
  const takeover = run.takeovers.find(
    ({ previous }) => previous.name === a && previous.completion.time <= time && time <= previous.until,
  );
  const advice = text(
    'Get an increasing fencing token with the lock, and make the store reject a write whose token is older than the stored one.',
    '请在加锁时取得递增的隔离令牌，并让存储拒绝令牌比已保存的更旧的写入。',
  );
  const reason = [takeover && explainTakeover(run, takeover), run.verdict.cause];
  return { consequence, reason, ...(isUnfenced(run) && { advice }) };
}
