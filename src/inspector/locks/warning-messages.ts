/** Builds the message and evidence for each Redis or ZooKeeper lock warning. */
import { callSiteOf } from '../../common/protocol/call-stack.ts';
import type { Evidence, Holder } from '../../common/protocol/inspector/records.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import type { Finding } from '../tracker.ts';
import type { Actor } from './actors.ts';

export interface Subject {
  readonly server: string;
  readonly name: string;
}

/** How and when a holder lost its lock. */
export interface Loss {
  readonly reason: 'lease' | 'session' | 'forced';
  readonly time: number;
}

const nameOf = ({ client }: Actor): Text => text(client ?? 'an unidentified client', client ?? '未识别的客户端');

function acquisition({ name }: Subject, holder: Holder): Evidence {
  const { en, 'zh-cn': zh } = nameOf(holder);
  return {
    time: holder.since,
    text: holder.sinceFirstSeen
      ? text(`A sample showed that ${en} held ${name}.`, `采样显示 ${name} 由 ${zh} 持有。`)
      : text(`${en} acquired ${name}.`, `${zh} 获取了 ${name}。`),
    detail: holder.token,
    ...callSiteOf(holder),
  };
}

const losses: Readonly<Record<Loss['reason'], Text>> = {
  lease: text('The lease expired before the lock was released.', '锁尚未释放，租约就已过期。'),
  session: text(
    "The holder's session expired, so ZooKeeper deleted its node.",
    '持有者的会话已过期，ZooKeeper 删除了它的节点。',
  ),
  forced: text('An injected fault forced the lock to expire.', '注入的故障使锁强制过期。'),
};

const missingExpiry = {
  sampled: text('Redis reported that the key has no TTL.', 'Redis 报告该键没有 TTL。'),
  released: text('The key still had no TTL when the lock was released.', '直到锁被释放，该键仍没有 TTL。'),
  persistent: text(
    "The node is persistent, so it outlives its holder's session.",
    '该节点是持久节点，持有者的会话结束后仍会保留。',
  ),
} as const;

export function lockWithoutExpiry(
  lock: Subject,
  holder: Holder,
  proof: keyof typeof missingExpiry,
  time: number,
): Finding {
  return {
    name: 'lock-without-expiry',
    server: lock.server,
    subject: lock.name,
    time,
    message: text(
      `${lock.name} has no expiry. If its holder crashes, the lock is never released.`,
      `${lock.name} 没有过期时间。一旦持有者崩溃，这把锁将永远不会释放。`,
    ),
    evidence: [acquisition(lock, holder), { time, text: missingExpiry[proof] }],
    ...callSiteOf(holder),
  };
}

/** @param late the holder's attempt to release or renew the lock after it had expired */
export function expiredWhileHeld(
  lock: Subject,
  holder: Holder,
  loss: Loss,
  late?: { readonly actor: Actor; readonly time: number; readonly successor?: Holder | undefined },
): Finding {
  const { en, 'zh-cn': zh } = nameOf(holder);
  const evidence: Evidence[] = [acquisition(lock, holder), { time: loss.time, text: losses[loss.reason] }];
  if (late?.successor) evidence.push(acquisition(lock, late.successor));
  if (late) {
    const caller = nameOf(late.actor);
    evidence.push({
      time: late.time,
      text: text(
        `${caller.en} tried to release or renew the expired lock.`,
        `${caller['zh-cn']} 试图释放或续期已过期的锁。`,
      ),
      ...callSiteOf(late.actor),
    });
  }
  return {
    name: 'expired-while-held',
    server: lock.server,
    subject: lock.name,
    time: late?.time ?? loss.time,
    message: text(
      `${lock.name} expired while ${en} held it, so another client could enter the critical section.`,
      `${lock.name} 在 ${zh} 持有期间过期，其他客户端可能同时进入临界区。`,
    ),
    evidence,
    ...callSiteOf(holder),
    ...(!late && loss.reason === 'lease' && { inferred: true }),
  };
}

export function releasedByNonOwner(lock: Subject, holder: Holder, deleter: Actor, time: number): Finding {
  const { name } = lock;
  const { en, 'zh-cn': zh } = nameOf(deleter);
  const sameClient = holder.client === deleter.client;
  const owner = sameClient ? text('another task in the same process', '同一进程中的另一个任务') : nameOf(holder);
  return {
    name: 'released-by-non-owner',
    server: lock.server,
    subject: name,
    time,
    message: text(
      `${en} deleted ${name} while ${owner.en} held it. Only the owner should release a lock.`,
      `${zh} 删除了 ${name}，但当时的持有者是 ${owner['zh-cn']}。锁只应由持有者释放。`,
    ),
    evidence: [
      acquisition(lock, holder),
      {
        time,
        text: text(
          `${en} deleted ${name} without an atomic ownership check.`,
          `${zh} 删除 ${name} 时没有原子地校验持有者。`,
        ),
        ...callSiteOf(deleter),
      },
    ],
    ...callSiteOf(deleter),
    ...(sameClient && { inferred: true }),
  };
}
