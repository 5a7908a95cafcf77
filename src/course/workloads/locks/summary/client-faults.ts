/** Explains how a lock survived a client that crashed, ran slowly or lost its connection. */

import { indexStates } from '../../../../common/run-model/history-indexes.ts';
import { isUnanswered, setsWatch, succeeded } from '../../../../common/run-model/operations.ts';
import { formatTimes } from '../../../../common/text/formatting.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { text } from '../../../../common/text/text.ts';
import { commandName } from '../../../../common/verdicts/display-names.ts';
import { findRecovery } from '../../../../engine/checkers/locks/leases/crash-recovery.ts';
import { queueOf } from '../../../../engine/checkers/locks/model/znode-queue.ts';
import { nodesCreatedBy } from '../../../../engine/checkers/locks/sessions/orphan-znode.ts';
import { findUnknownGrants, isSelfWait } from '../../../../engine/checkers/locks/waiting/waiting-for-own-lock.ts';
import type { Explanation } from '../../../summarize-run.ts';
import { acquiredEvent, type Holder, holderOf, type LockRun } from './lock-run.ts';

export function crashedHolder(run: LockRun): Explanation | undefined {
  const recovery = findRecovery(run.unified, run.key);
  const [dead, next] = [holderOf(run, recovery?.op), holderOf(run, recovery?.next?.op)];
  if (!recovery?.next || !dead?.grant || !next) return undefined;
  const ending = dead.grant.gone?.cause;
  if (ending?.startsWith('del')) return undefined;
  if (run.verdict.name !== 'recovered' && ending !== 'expired' && ending !== 'closeSession') return undefined;
  const [a, b] = [dead.name, next.name];
  const waited = formatElapsed('… later', recovery.killedAt, recovery.next.acquiredAt);
  return {
    consequence: text(
      `${a} crashed while holding the lock, and ${b} acquired it ${waited.en}.`,
      `${a} 持锁时宕机，${b} ${waited['zh-cn']}拿到了锁。`,
    ),
    reason: dead.grant.state.session
      ? text(
          `${a}'s lock was an ephemeral znode, so ZooKeeper deleted it when ${a}'s session expired.`,
          `${a} 的锁是临时节点，会话过期后 ZooKeeper 自动删除了它。`,
        )
      : text(
          `${a} never released the lock, but the lock had a lease (TTL) and expired on its own.`,
          `${a} 没能释放锁，但锁带有租约（TTL），到期后自动失效。`,
        ),
    decisive: acquiredEvent(next),
    evidence: [run.model.faults.findLast(({ target }) => target === a)?.begin],
  };
}

export function lostResponse(run: LockRun): Explanation | undefined {
  if (run.masters.length > 0) return undefined;
  const unknown = findUnknownGrants(run.unified, run.key).find((one) => one.completion?.type === 'ok');
  const op = run.verdict.name === 'lost-reply-survived' ? run.verdict.operations[0] : unknown?.op;
  const missedItsNode = (one: Holder): boolean =>
    run.model.childrenOf(one).some(isUnanswered) &&
    nodesCreatedBy(run.model, one, run.key).some(({ create }) => isUnanswered(create));
  // The observer can report a waiter's grant after `acquire` has returned, but it has seen the waiter's node by then.
  const holder = holderOf(run, op) ?? run.holders.find(missedItsNode);
  const lost = run.model.childrenOf(holder).find(isUnanswered);
  if (!holder || !lost || (unknown && !holder.grant?.state.session && isSelfWait(unknown))) return undefined;
  // A request that never reached ZooKeeper looks the same to the client, but creates no node.
  if (nodesCreatedBy(run.model, holder, run.key).length > 0 && !missedItsNode(holder)) return undefined;
  const [a, command] = [holder.name, commandName(lost.invoke.operation)];
  const nodes = queueOf(run.events, run.key).filter(
    ({ owner, from }) => owner === a && from >= holder.invoke.time && from <= holder.until,
  );
  const recognized = holder.grant?.state.session
    ? text(
        `${a} found its own znode instead of creating a second one, so no orphan blocked the queue.`,
        `${a} 找到了自己的节点，没有再建一个，所以没有孤儿节点堵住队列。`,
      )
    : text(
        `${a} retried and recognized the lock as its own, so it did not wait for its own lease to expire.`,
        `${a} 重试时认出这是自己的锁，不必等自己的租约到期。`,
      );
  // A client that had to queue found its node long before it acquired the lock.
  const retries = run.model.childrenOf(holder).filter(({ from }) => from > lost.from);
  const recognition = retries.some(setsWatch)
    ? retries.find((one) => one.name === 'zookeeper.children' && succeeded(one))?.completion
    : undefined;
  const replaced = text(
    `${a} discarded that attempt and acquired the lock again instead of waiting for itself.`,
    `${a} 撤销了这次尝试并重新加锁，没有自己等自己。`,
  );
  return {
    consequence: text(`${a} acquired the lock despite a lost response.`, `响应丢了，${a} 仍然拿到了锁。`),
    reason: [
      text(
        `${a}'s ${command} took effect, but the response never arrived.`,
        `${a} 的 ${command} 已经生效，但响应没有送达。`,
      ),
      unknown?.lost || nodes.length > 1 ? replaced : recognized,
    ],
    decisive: recognition ?? acquiredEvent(holder),
    evidence: [lost.completion],
  };
}

/** A holder kept the lock beyond its first lease. */
export function renewedLease(run: LockRun): Explanation | undefined {
  if (run.takeovers.length > 0) return undefined;
  const states = indexStates(run.unified, run.key);
  for (const { name: a, grant, completion, until } of run.holders) {
    if (!grant?.state.left || until <= grant.state.time + grant.state.left) continue;
    const renewals = states.filter(
      { from: Math.max(completion.time, grant.state.time + 1), to: until },
      ({ owner, cause, left }) => owner === a && cause !== 'seen' && left !== null,
    );
    const last = renewals.at(-1);
    if (!last || last.time + (last.left ?? 0) < until) continue;
    const held = formatElapsed('for …', completion.time, until);
    return {
      consequence: text(
        `${a} kept the lock ${held.en}, throughout its slow work.`,
        `${a} 在工作期间一直持有锁，${held['zh-cn']}。`,
      ),
      reason: text(
        `The work outlasted the original lease, but ${a}'s watchdog renewed the lease ${formatTimes(renewals.length)}, so no other client could acquire the lock.`,
        `工作时间超过了最初的租约，但 ${a} 的看门狗续期了 ${renewals.length} 次，别的客户端拿不到锁。`,
      ),
      decisive: last,
      evidence: [completion],
    };
  }
  return undefined;
}

export function stoppedInTime({ model, verdict }: LockRun): Explanation | undefined {
  if (verdict.name !== 'stopped-in-time') return undefined;
  const [stopped, next] = verdict.operations.map((op) => model.operations.get(op)?.completion);
  return { reason: [verdict.cause], decisive: stopped, evidence: [next] };
}

export function survivingSession({ model, verdict }: LockRun): Explanation | undefined {
  const written = model.named('write')[0]?.completion;
  const drop = model.faults.find(({ kind, target }) => kind === 'sever' && target.startsWith(`${written?.process}>`));
  if (verdict.name !== 'kept-its-lock' || !written || !drop) return undefined;
  const a = written.process;
  // An update before the drop can only have recorded the fencing token.
  const stored = model.states.find(({ owner, cause, time }) => owner === a && cause === 'update' && time > drop.from);
  return { reason: [verdict.cause], decisive: stored ?? written, evidence: [drop.begin] };
}
