/** Explains how a lock on a replicated Redis survived a failover. */
import { text } from '../../../../common/text/text.ts';
import type { Explanation } from '../../../summarize-run.ts';
import type { LockRun } from './lock-run.ts';
import { registeredWithStore } from './takeovers.ts';

/** A client gave up a lock that no replica had acknowledged. */
export function unacknowledgedLock({ model }: LockRun): Explanation | undefined {
  const failed = model.named('acquire').filter(({ outcome }) => outcome === 'fail' || outcome === 'info');
  const wait = model
    .named('redis.wait')
    .find(({ parent, reply }) => reply === 0 && failed.some(({ op }) => op === parent));
  if (!wait) return undefined;
  const a = wait.process;
  return {
    consequence: text(
      `${a} gave up an unreplicated lock, so the lock never had two holders.`,
      `${a} 放弃了没有复制成功的锁，因此没有出现两个持有者。`,
    ),
    reason: text(
      `\`WAIT\` reported that no replica had received ${a}'s lock. ${a} failed the acquisition instead of relying on a lock that a failover would lose.`,
      `\`WAIT\` 表明没有从库收到 ${a} 的锁。这样的锁在主从切换时会丢失，所以 ${a} 按加锁失败处理。`,
    ),
    decisive: wait.completion,
  };
}

/** The promoted replica already had the holder's lock. */
export function replicatedLock(run: LockRun): Explanation | undefined {
  const { model, takeovers, holders, key } = run;
  const promotion = model.faults.find(({ kind }) => kind === 'promote')?.begin;
  if (!promotion || takeovers.length > 0) return undefined;
  const holder = holders.find(({ completion, until }) => completion.time < promotion.time && promotion.time < until);
  const copy = model
    .statesOf(key)
    .findLast(({ service, time }) => service === promotion.target && time < promotion.time);
  if (!holder || copy?.owner !== holder.name) return undefined;
  const a = holder.name;
  const isConfirmed = model.childrenOf(holder).some(({ name, reply }) => name === 'redis.wait' && Number(reply) > 0);
  const lucky = !isConfirmed && !registeredWithStore(run, holder);
  const flaw = text(
    `Replication is asynchronous and ${a} did not wait for it, so an earlier crash would have lost the lock.`,
    `复制是异步的，${a} 也没有等待确认；主库再早一点宕机，锁就丢了。`,
  );
  return {
    consequence: text(`${a}'s lock survived the failover.`, `主从切换之后，${a} 的锁还在。`),
    reason: [
      text(
        `The lock reached the replica before the replica was promoted, so other clients still had to wait.`,
        `从库在被提升之前已经收到了这把锁，所以别的客户端仍要等待。`,
      ),
      isConfirmed ? text(`${a} had confirmed the copy with \`WAIT\`.`, `${a} 事先用 \`WAIT\` 确认过复制。`) : undefined,
      lucky ? flaw : undefined,
    ],
    lucky,
    decisive: promotion,
    evidence: [copy],
  };
}
