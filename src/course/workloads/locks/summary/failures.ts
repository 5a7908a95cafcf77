/** Summarizes a failed lock run. The checker has given the cause, and this adds the decisive event. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import type { RunOperation } from '../../../../common/run-model/model-types.ts';
import { observerLag, succeeded } from '../../../../common/run-model/operations.ts';
import { text } from '../../../../common/text/text.ts';
import type { Explanation } from '../../../summarize-run.ts';
import { acquiredEvent, holderOf, type LockRun } from './lock-run.ts';
import { explainTakeover, isUnfenced } from './takeovers.ts';

export function failure(run: LockRun): Explanation | undefined {
  const { verdict, model } = run;
  const all = verdict.operations.flatMap((op) => model.operations.get(op) ?? []);
  // The first and last operation that the verdict cites can be the same.
  const [first, last] = [all[0], all.at(-1)];
  if (!first || !last) return undefined;
  return {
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
