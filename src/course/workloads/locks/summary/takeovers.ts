/** Explains how a client lost the lock without releasing it, and what its late write or release did. */

import { activeFaults, operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import { observerLag, wasRefused } from '../../../../common/run-model/operations.ts';
import { serverName } from '../../../../common/servers/server-kinds.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import {
  explainPreventedWrite,
  fenceBefore,
} from '../../../../engine/checkers/locks/fencing/describe-ordered-writes.ts';
import { turnsAtOneServer } from '../../../../engine/checkers/locks/fencing/lock-turns.ts';
import { sentWrite } from '../../../../engine/checkers/locks/fencing/store-writes.ts';
import { claim, type Explanation } from '../../../summarize-run.ts';
import { orderServer, orderStore } from '../protected-store.ts';
import type { Holder, LockRun, Takeover } from './lock-run.ts';

/** Explains why two clients' bars overlap on the timeline. */
export function explainTakeover(run: LockRun, takeover: Takeover): Text {
  const [a, b] = [takeover.previous.name, takeover.next.name];
  const loss = describeFailover(run, takeover) ?? describeExpiry(run, takeover);
  return loss
    ? text(
        `${loss.en}, so ${b} acquired the lock before ${a} had finished.`,
        `${loss['zh-cn']}，于是 ${a} 还没结束，${b} 就拿到了锁。`,
      )
    : text(`${b} acquired the lock before ${a} had finished.`, `${a} 还没结束，${b} 就拿到了锁。`);
}

function describeFailover({ model, key }: LockRun, { previous, next }: Takeover): Text | undefined {
  const isBetween = ({ time }: { time: number }): boolean => time > previous.invoke.time && time < next.completion.time;
  const replica = model.faults.find(({ kind, begin }) => kind === 'promote' && isBetween(begin))?.target;
  if (!replica || (previous.grant?.leaseEnd ?? 0) <= next.completion.time) return undefined;
  const a = previous.name;
  if (!model.statesOf(key).some((state) => state.service === replica && state.owner === a && isBetween(state)))
    return text(
      `The failover promoted a replica that had not received ${a}'s lock`,
      `从库还没收到 ${a} 的锁就被提升为主库`,
    );
  return model.faults.some((one) => one.kind === 'restart-empty' && one.target === replica && isBetween(one.begin))
    ? text(
        `The failover promoted a replica that had lost ${a}'s lock in a restart`,
        `从库重启时丢了 ${a} 的锁，随后被提升为主库`,
      )
    : undefined;
}

function describeExpiry(run: LockRun, { previous, next }: Takeover): Text | undefined {
  const { name: a, grant, invoke } = previous;
  const turn = turnsAtOneServer(run.unified, run.key).find(({ op }) => op === invoke.op);
  if (!grant || !turn || (turn.to < grant.leaseEnd && grant.gone?.cause !== 'expired')) return undefined;
  const faultAt = activeFaults(run.events);
  const faultOn = (target: string): string | undefined =>
    faultAt(target, Math.min(turn.to, next.completion.time))?.fault;
  const [en, zh] = grant.state.session ? [`${a}'s session expired`, '会话过期'] : [`${a}'s lease expired`, '租约到期'];
  const server = serverName(grant.state.service);
  if (faultOn(a) === 'freeze') return text(`${en} while ${a} was frozen`, `${a} 卡住期间${zh}`);
  if (faultOn(a) === 'stop') return text(`${en} while ${a} was paused`, `${a} 暂停期间${zh}`);
  if (faultOn(`${a}>${grant.state.service}`) === 'cut')
    return text(`${en} while ${a} could not reach ${server}`, `${a} 连不上 ${server} 期间${zh}`);
  if (grant.state.session) return text(en, `${a} 的${zh}`);
  return faultOn(`${a}>${orderServer.id}`) === 'hold'
    ? text(`${en} while ${a} waited for a slow response from the store`, `${a} 等待存储的响应期间${zh}`)
    : text(`${a} ran past the end of its lease`, `${a} 的执行时间超过了租约`);
}

/** Returns whether `acquire` contacted the protected store, which can then identify the current holder. */
export function registeredWithStore(run: LockRun, holder: Holder): boolean {
  return run.model.childrenOf(holder).some(({ invoke }) => invoke.service === orderServer.id);
}

/** Returns whether the history shows no fencing token, either in a client or in the store. */
export function isUnfenced(run: LockRun): boolean {
  return (
    fenceBefore(run.events, orderStore, Number.POSITIVE_INFINITY) === undefined &&
    run.holders.every((holder) => holder.completion.fence === undefined && !registeredWithStore(run, holder))
  );
}

/** A former holder's write was rejected by the store, or skipped by the client. */
export function preventedWrite(run: LockRun): Explanation | undefined {
  const writesOf = operationsByProcess(run.model.operations, 'write', run.key);
  for (const takeover of run.takeovers) {
    const { previous, next } = takeover;
    const write = writesOf(previous.name).find(
      { from: previous.completion.time, to: previous.until },
      ({ completion }) => completion?.value === false && completion.time > next.completion.time,
    );
    if (!write?.completion) continue;
    const a = previous.name;
    const decisive = write.completion;
    const cause = claim(explainTakeover(run, takeover), next.completion);
    const skipped = text(`${a} lost the lock and skipped its stale write.`, `${a} 丢了锁，并放弃了过期写入。`);
    const { name, cause: check } = explainPreventedWrite(run.model, orderStore, write, previous.invoke.op);
    if (name === 'late-write-refused') {
      const consequence = sentWrite(run.model, write)
        ? text(`The store rejected ${a}'s stale write.`, `存储拒绝了 ${a} 的过期写入。`)
        : skipped;
      return { decisive, consequence, reason: [cause, describeCanceledWork(run, previous), check] };
    }
    const lucky = isUnfenced(run);
    const flaw = text(
      'With no fencing token, a write already in flight would have been accepted.',
      '但没有隔离令牌，如果写入已经发出，存储仍会接受。',
    );

    return { decisive, lucky, consequence: skipped, reason: [cause, check, lucky ? flaw : undefined] };
  }
  return undefined;
}

function describeCanceledWork({ model, key }: LockRun, { name, completion, until }: Holder): Text | undefined {
  const workOf = operationsByProcess(model.operations, 'work', key);
  const canceled = workOf(name).find({ from: completion.time, to: until }, (work) => work.completion?.value === false);
  return canceled && text(`${name}'s \`lost\` signal canceled its work.`, `${name} 的 \`lost\` 信号取消了它的业务。`);
}

/** A former holder called `release` while its successor held the lock. */
export function lateRelease(run: LockRun): Explanation | undefined {
  const takeover = run.takeovers.find(
    ({ previous, next }) => previous.release?.completion && previous.until < next.until,
  );
  const released = takeover?.previous.release?.completion;
  if (!takeover?.next.grant || !released) return undefined;
  const { previous, next } = takeover;
  const [a, b, gone] = [previous.name, next.name, takeover.next.grant.gone];
  if (gone && gone.at < previous.until) return undefined;
  const commands = run.model.childrenOf(previous.release);
  const cause = claim(explainTakeover(run, takeover), next.completion);
  if (gone && /^del/.test(gone.cause) && gone.at < released.time + observerLag && !commands.every(wasRefused)) {
    // If both clients were releasing the lock, either one may have deleted it.
    if (gone.at >= next.until) return undefined;
    const flaw = text(
      `Another client could have acquired the lock while ${b} was still using it.`,
      `${b} 还在用锁时，别的客户端本可能拿到锁。`,
    );
    const consequence = text(
      `${a} deleted ${b}'s lock, but no other client took it.`,
      `${a} 删掉了 ${b} 的锁，好在没有别的客户端趁机拿锁。`,
    );
    return { decisive: released, lucky: true, consequence, reason: [cause, flaw] };
  }
  const wasChecked = commands.at(-1)?.completion?.type === 'ok';
  return {
    decisive: released,
    consequence: text(
      `${a} lost the lock, but its late release left ${b}'s lock intact.`,
      `${a} 丢了锁，但它迟到的释放没有误删 ${b} 的锁。`,
    ),
    reason: [
      cause,
      wasChecked
        ? text(
            `${a}'s release found that ${a} was no longer the owner and deleted nothing.`,
            `${a} 释放时发现锁已不属于自己，什么也没删。`,
          )
        : text(`${a}'s release deleted nothing.`, `${a} 的释放什么也没删。`),
    ],
  };
}
