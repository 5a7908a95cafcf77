/** Explains how waiting clients took turns. */

import { setsWatch, succeeded, wasRefused } from '../../../../common/run-model/operations.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { handoversOf } from '../../../../engine/checkers/locks/model/handovers.ts';
import { queueOf } from '../../../../engine/checkers/locks/model/znode-queue.ts';
import type { Explanation } from '../../../summarize-run.ts';
import { acquiredEvent, type LockRun } from './lock-run.ts';

/** A waiter's session ended, and the waiter behind it kept waiting for the holder. */
export function departedWaiter(run: LockRun): Explanation | undefined {
  const nodes = queueOf(run.events, run.key);
  const gone = nodes.find(({ end }) => end === 'closeSession');
  if (!gone?.owner) return undefined;
  const behind = nodes.find(({ from, to }) => from > gone.from && from < gone.to && to > gone.to);
  const holder = run.holders.find(({ completion, until }) => completion.time < gone.to && gone.to < until);
  const waiter = run.holders.find(({ name, completion }) => name === behind?.owner && completion.time > gone.to);
  const wasQueued = nodes.some(({ owner, from, to }) => owner === holder?.name && from < gone.from && to > gone.to);
  if (!holder || !waiter || !wasQueued) return undefined;
  const woken = run.events.findLast(
    (event) => event.type === 'watch' && event.parent === waiter.invoke.op && event.time < holder.until,
  );
  const again = woken && run.model.childrenOf(waiter).find((one) => one.invoke.time > woken.time && setsWatch(one));
  if (!again) return undefined;
  const [a, c, d] = [holder.name, gone.owner, waiter.name];
  return {
    consequence: text(
      `${c} dropped out of the queue, and ${d} still waited for its turn.`,
      `${c} 中途掉出队列，${d} 没有因此插队。`,
    ),
    reason: text(
      `${c}'s znode was deleted when its session ended, which woke ${d}. ${d} rechecked the queue instead of assuming that it had the lock, and kept waiting because ${a} was still first.`,
      `${c} 的会话结束，节点被删除，${d} 因此被唤醒。${d} 没有直接认为自己拿到了锁，而是重新检查队列，发现 ${a} 仍在队首，于是继续等待。`,
    ),
    decisive: again.completion,
    evidence: [woken],
  };
}

/** Describes a run in which no more specific protection acted. */
export function orderlyTurns(run: LockRun): Explanation {
  const { verdict, holders } = run;
  const waiter = holders.find(({ invoke }, i) => invoke.time < (holders[i - 1]?.until ?? 0));
  const shown = waiter ?? holders[0];
  const decisive = shown && acquiredEvent(shown);
  switch (verdict.name) {
    case 'no-herd': {
      const consequence = text('The lock changed hands without a thundering herd.', '锁依次交接，没有出现惊群。');
      return { consequence, reason: [describeWatches(run), verdict.sentence], decisive };
    }
    case 'no-polling': {
      const consequence = text(
        'The clients took turns without flooding the server with retries.',
        '各客户端轮流拿到锁，没有向服务器发出大量重试。',
      );
      return {
        consequence,
        reason: [verdict.cause, describeWatches(run), verdict.sentence],
        decisive,
        evidence: [waiter],
      };
    }
    case 'first-come-first-served': {
      const order = run.model.states.some(({ queue }) => queue === run.key)
        ? text(
            'Each client queued with a sequential znode, and the lock passed to the lowest number.',
            '每个客户端用顺序节点排队，锁总是交给序号最小的那个。',
          )
        : text(
            'Each release passed the lock to the longest waiter, so no later request jumped the queue.',
            '每次释放后，锁都交给等得最久的客户端，后来的请求没能插队。',
          );
      return { reason: [order, describeWatches(run)], decisive };
    }
    case 'survived-the-moves': {
      const reason = text(
        'The history shows no step that prevented the failure, so these moves may not have tested the protection.',
        '历史记录里看不出有哪一步阻止了故障，所以这些步可能并没有检验到保护措施。',
      );
      return { reason, decisive: undefined };
    }
    default: {
      if (run.takeovers.length > 0) {
        const consequence = text(
          'A client lost the lock before it had finished, but no two valid locks overlapped.',
          '有客户端还没结束就丢了锁，但有效的持锁时间没有重叠。',
        );
        return { consequence, reason: [], decisive };
      }
      const faults = run.model.faults.length === 0 ? text('No fault was injected.', '没有注入故障。') : undefined;
      const turns = waiter
        ? describeExclusion(run)
        : text('No client acquired the lock while another was using it.', '没有客户端在别人用锁期间拿到锁。');
      return { reason: [faults, turns], decisive };
    }
  }
}

/** Returns undefined unless each waiter that was woken had watched a different znode in the queue. */
function describeWatches({ events, key, model }: LockRun): Text | undefined {
  const handovers = handoversOf(events, key);
  const requests = handovers.flatMap(({ woken }) =>
    woken.flatMap(({ request }) => model.operations.get(request) ?? []),
  );
  const watches = requests.filter(setsWatch);
  if (watches.length === 0 || !watches.every(({ invoke }) => invoke.key?.startsWith(`${key}/`))) return undefined;
  if (new Set(watches.map(({ invoke }) => invoke.key)).size < watches.length) return undefined;
  return text('Each waiter watched only the znode just ahead of its own.', '每个等待者只监听排在自己前面的那个节点。');
}

function describeExclusion(run: LockRun): Text {
  const refusedSet = run.model.commands.some(
    (one) => /^redis\.set(nx)?$/.test(one.name) && succeeded(one) && wasRefused(one),
  );
  return refusedSet
    ? text(
        '`SET NX` fails while the key exists, so each waiter retried until the lock was free.',
        'key 存在时 `SET NX` 不会成功，所以等待者一直重试，直到锁空出来。',
      )
    : text(
        'Each waiter acquired the lock only after the previous holder had finished.',
        '每个等待者都在上一个持有者结束之后才拿到锁。',
      );
}
