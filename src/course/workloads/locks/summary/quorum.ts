/** Explains how a quorum lock survived masters that were down, slow or restarted. */

import { activeFaults } from '../../../../common/run-model/history-indexes.ts';
import { observerLag } from '../../../../common/run-model/operations.ts';
import { formatList } from '../../../../common/text/formatting.ts';
import { text } from '../../../../common/text/text.ts';
import { quorumOf } from '../../../../engine/checkers/locks/quorum/majority-view.ts';
import type { Explanation } from '../../../summarize-run.ts';
import { acquiredEvent, type LockRun } from './lock-run.ts';

export function delayedRestart({ verdict, model, holders }: LockRun): Explanation | undefined {
  const restart = model.faults.find(({ kind }) => kind === 'restart-empty')?.begin;
  if (verdict.name !== 'delayed-restart' || !restart) return undefined;
  const next = holders.find(({ completion }) => completion.time > restart.time);
  return { reason: [verdict.cause], decisive: next ? acquiredEvent(next) : restart, evidence: [restart] };
}

export function noQuorum(run: LockRun): Explanation | undefined {
  const refusal = run.model.named('acquire').at(-1)?.completion;
  if (run.verdict.name !== 'refused-in-time' || !refusal) return undefined;
  const [down, all] = [mastersDown(run, refusal.time).length, run.masters.length];
  if (all - down >= quorumOf(all)) return undefined;
  const cleared = run.model.statesOf(run.key).findLast(({ cause, time }) => cause === 'del' && time > refusal.time);
  return {
    reason: text(
      `${down} of the ${all} masters were down, so a quorum of ${quorumOf(all)} was impossible. Each client failed fast and released any keys that it had set.`,
      `${all} 个主节点中有 ${down} 个宕机，凑不够 ${quorumOf(all)} 票。客户端很快放弃，并释放了已经写入的 key。`,
    ),
    decisive: cleared ?? refusal,
  };
}

/** The first holder's release also reached the masters whose responses to `acquire` were lost. */
export function releasedEverywhere({ holders, model, masters, key }: LockRun): Explanation | undefined {
  const [holder] = holders;
  const released = holder?.release?.completion;
  if (!holder || !released) return undefined;
  const lost = model.childrenOf(holder).filter(({ completion }) => completion?.type === 'info');
  const silent = masters.filter((master) => lost.some(({ invoke }) => invoke.service === master));
  const deletions = silent.flatMap((master) => {
    const states = model.statesOf(key).filter(({ service }) => service === master);
    const i = states.findIndex(({ time, value }) => time > holder.until && value === null);
    const gone = states[i];
    return states[i - 1]?.owner === holder.name && gone?.cause === 'del' && gone.time < released.time + observerLag
      ? gone
      : [];
  });
  if (deletions.length === 0) return undefined;
  const [a, names] = [holder.name, formatList(deletions.map(({ service }) => service))];
  return {
    consequence: text(
      `${a} released the lock even on the masters that had not responded.`,
      `${a} 在没有响应的主节点上也释放了锁。`,
    ),
    reason: text(
      `${names.en} granted ${a} the lock, but ${a} received no response. ${a} sent its release there too, so no leftover key there blocked the next client.`,
      `${names['zh-cn']} 把锁给了 ${a}，但响应丢了。${a} 释放时没有漏掉这些节点，所以那里没有残留的 key 挡住下一个客户端。`,
    ),
    decisive: deletions.toSorted((x, y) => x.time - y.time).at(-1),
    evidence: [released],
  };
}

/** A client abandoned an attempt in which a majority of the masters were slow, and succeeded in a later one. */
export function discardedAttempt({ holders, model, events, masters, key }: LockRun): Explanation | undefined {
  const [holder] = holders;
  const first = model.named('acquire').find(({ invoke }) => invoke.process === holder?.name);
  if (!holder?.grant || !first) return undefined;
  const a = holder.name;
  const faultAt = activeFaults(events);
  const slow = masters.filter((master) => faultAt(`${a}>${master}`, first.invoke.time)?.fault === 'delay');
  const gaveUp = first.completion?.type !== 'ok';
  const grants = model
    .statesOf(key)
    .filter(({ owner, cause, time }) => owner === a && cause === 'set' && time < holder.completion.time);
  const retried = new Set(grants.map(({ service }) => service)).size < grants.length;
  if (slow.length < quorumOf(masters.length) || !(gaveUp || retried)) return undefined;
  const names = formatList(slow);
  return {
    consequence: text(
      `${a} used the lock only after a majority had granted it in time.`,
      `${a} 等到多数主节点及时同意之后才使用锁。`,
    ),
    reason: text(
      `${names.en} responded too slowly. ${a} abandoned that attempt instead of counting late votes, and reached a quorum on a later attempt.`,
      `${names['zh-cn']} 响应太慢。${a} 没有把迟到的票算进去，而是放弃这次尝试，重试后才拿到多数票。`,
    ),
    decisive: acquiredEvent(holder),
    evidence: [first.completion],
  };
}

export function minorityDown(run: LockRun): Explanation | undefined {
  const holder = run.holders.at(-1);
  const down = holder ? mastersDown(run, holder.invoke.time) : [];
  const [all, names] = [run.masters.length, formatList(down)];
  if (!holder || down.length === 0 || all - down.length < quorumOf(all)) return undefined;
  return {
    consequence: text(
      `The lock kept working with ${down.length} of ${all} masters down.`,
      `${all} 个主节点宕机 ${down.length} 个，锁仍然可用。`,
    ),
    reason: text(
      `Without ${names.en}, the other masters still formed a quorum of ${quorumOf(all)}. Only one client at a time can hold a majority.`,
      `除去 ${names['zh-cn']}，其余主节点仍能凑够 ${quorumOf(all)} 票，而同一时刻只有一个客户端能拿到多数票。`,
    ),
    decisive: acquiredEvent(holder),
  };
}

function mastersDown({ events, masters }: LockRun, time: number): string[] {
  const faultAt = activeFaults(events);
  return masters.filter((master) => faultAt(master, time)?.fault === 'kill');
}
