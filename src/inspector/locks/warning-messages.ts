/** Builds the message and evidence for each Redis or ZooKeeper lock warning. */

import type { Evidence, Holder } from '../../common/protocol/inspector/records.ts';
import { type Text, text } from '../../common/text/text.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import { wordsOf } from '../key-patterns.ts';
import type { Finding } from '../tracker.ts';
import type { Actor } from './actors.ts';
import { areDifferentTasks } from './contenders.ts';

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
      `${lock.name} has no expiry, so it stays locked if its holder crashes.`,
      `${lock.name} 没有过期时间，持有者一旦崩溃，锁就不会释放。`,
    ),
    advice:
      proof === 'persistent'
        ? text(
            'Use an ephemeral node, which ZooKeeper deletes when its session ends.',
            '请使用临时节点，ZooKeeper 会在会话结束时删除它。',
          )
        : text(
            'Set the TTL in the command that acquires the lock, such as SET with NX and PX.',
            '请在加锁的同一条命令中设置 TTL，例如带 NX 和 PX 的 SET。',
          ),
    client: holder.client,
    evidence: [acquisition(lock, holder), { time, text: missingExpiry[proof] }],
    ...callSiteOf(holder),
  };
}

const jobWord = /\b(jobs?|tasks?|cron|schedule[dr]?|celery)\b/;
const jobFile = /(\btasks|\bjobs?|celery\w*|Job|Task)\.\w+$/;

const expiryAdvice = {
  job: text(
    'Another worker can run the job again. Make the lock outlast the job, or renew it from a thread that the job cannot block. Make the job idempotent.',
    '其他工作进程可能再次执行该任务。请让锁的有效期长于任务耗时，或在不会被任务阻塞的线程里续期，并保证任务幂等。',
  ),
  lock: text(
    'Another client can enter the critical section. Keep the lease or session alive while the work runs, and make the store reject late writes with a fencing token.',
    '其他客户端可能同时进入临界区。请在执行期间为租约或会话续期，并用隔离令牌（fencing token）让存储拒绝迟到的写入。',
  ),
} as const;

/**
 * @param late the holder's attempt to release or renew the lock after it had expired
 * @param isClaim whether the holder received the lock together with a job
 */
export function expiredWhileHeld(
  lock: Subject,
  holder: Holder,
  loss: Loss,
  late?: { readonly actor: Actor; readonly time: number; readonly successor?: Holder | undefined },
  isClaim = false,
): Finding {
  const isJob = isClaim || jobWord.test(wordsOf(lock.name)) || jobFile.test(holder.line?.file ?? '');
  const { en, 'zh-cn': zh } = nameOf(holder);
  const evidence: Evidence[] = [acquisition(lock, holder), { time: loss.time, text: losses[loss.reason] }];
  if (late?.successor) evidence.push(acquisition(lock, late.successor));
  if (late) {
    const caller = nameOf(late.actor);
    evidence.push({
      time: late.time,
      text: isClaim
        ? text(`${caller.en} still used the lock's token afterward.`, `${caller['zh-cn']} 此后仍在使用这把锁的令牌。`)
        : text(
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
    ...(isJob && { cause: 'job-lock' }),
    message: isJob
      ? text(
          `The job lock ${lock.name} expired while its worker, ${en}, was still running.`,
          `任务锁 ${lock.name} 已过期，而持有它的工作进程 ${zh} 仍在运行。`,
        )
      : text(`${lock.name} expired while ${en} still held it.`, `${lock.name} 在 ${zh} 持有期间过期。`),
    advice: expiryAdvice[isJob ? 'job' : 'lock'],
    client: holder.client,
    evidence,
    ...callSiteOf(holder),
    ...(!late && loss.reason === 'lease' && { inferred: true }),
  };
}

const otherOwner = (holder: Holder, caller: Actor): Text =>
  holder.client === caller.client ? text('another task in the same process', '同一进程中的另一个任务') : nameOf(holder);

export const overwriteAdvice = text(
  'Acquire the lock with SET NX. Renew it with a script that first compares the token, and stop the work if the token differs.',
  '请用 SET NX 加锁；续期时用脚本先比较令牌，令牌不一致就停止工作。',
);

/** A command without a token changed only the TTL. */
export function lockOverwritten(
  lock: Subject,
  holder: Holder,
  { actor, token, time }: { readonly actor: Actor; readonly token: string | undefined; readonly time: number },
  inferred: boolean,
): Finding {
  const { name, server } = lock;
  const [writer, owner] = [nameOf(actor), otherOwner(holder, actor)];
  const did =
    token === undefined
      ? text(`${writer.en} changed the expiry of ${name}`, `${writer['zh-cn']} 修改了 ${name} 的过期时间`)
      : text(`${writer.en} overwrote ${name}`, `${writer['zh-cn']} 覆盖了 ${name} 的值`);
  const unchecked = text(`${did.en} without being its owner.`, `${did['zh-cn']}，但它并不是持有者。`);
  return {
    name: 'lock-overwritten',
    server,
    subject: name,
    time,
    message: text(`${did.en} while ${owner.en} held it.`, `${did['zh-cn']}，但当时的持有者是 ${owner['zh-cn']}。`),
    advice: overwriteAdvice,
    client: actor.client,
    evidence: [acquisition(lock, holder), { time, text: unchecked, detail: token, ...callSiteOf(actor) }],
    ...callSiteOf(actor),
    ...(inferred && { inferred }),
  };
}

export function releasedByNonOwner(lock: Subject, holder: Holder, deleter: Actor, time: number): Finding {
  const { name } = lock;
  const { en, 'zh-cn': zh } = nameOf(deleter);
  const sameClient = holder.client === deleter.client;
  const owner = otherOwner(holder, deleter);
  return {
    name: 'released-by-non-owner',
    server: lock.server,
    subject: name,
    time,
    message: text(
      `${en} deleted ${name} while ${owner.en} held it.`,
      `${zh} 删除了 ${name}，但当时的持有者是 ${owner['zh-cn']}。`,
    ),
    advice: text(
      'The holder continues without the lock. Release a lock only after acquiring it, and check the owner and delete the lock in one atomic step.',
      '持有者会在没有锁的情况下继续执行。请只在加锁成功后解锁，并把校验持有者和删除锁合成一个原子操作。',
    ),
    client: deleter.client,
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

export interface FailedUnlock {
  readonly actor: Actor;
  readonly token: string;
  readonly time: number;
}

/** @param outcome how the lock expired, or a later time at which it was still held */
export function unlockFailed(
  lock: Subject,
  holder: Holder,
  { actor, token, time }: FailedUnlock,
  outcome: Loss | number,
): Finding {
  const { name } = lock;
  const { en, 'zh-cn': zh } = nameOf(actor);
  const [caller, owner] = [actor, holder].map(({ task }) => task?.replace(/^py/, '').replace(':', ' '));
  const reason = areDifferentTasks(actor, holder)
    ? text(
        `the unlock ran on ${caller} without the identity of the holder, ${owner}`,
        `解锁在 ${caller} 上执行，没有使用持有者 ${owner} 的身份`,
      )
    : text(
        'it unlocked with a different token or client instance than it locked with',
        '解锁所用的令牌或客户端实例与加锁时不同',
      );
  return {
    name: 'unlock-failed',
    server: lock.server,
    subject: name,
    time,
    message: text(
      `${en} failed to release ${name} because ${reason.en}.`,
      `${zh} 未能释放 ${name}：${reason['zh-cn']}。`,
    ),
    advice: text(
      'The lock stays held until it expires, and a watchdog can renew it indefinitely. Unlock with the thread and client that acquired the lock, or pass on the original token or thread ID.',
      '锁会一直保持到过期，看门狗还可能不断续期。请用加锁时的线程和客户端解锁，或者传入原来的令牌或线程 ID。',
    ),
    client: actor.client,
    evidence: [
      acquisition(lock, holder),
      {
        time,
        text: text('The release failed its ownership check.', '解锁没有通过持有者校验。'),
        detail: token,
        ...callSiteOf(actor),
      },
      typeof outcome === 'number'
        ? { time: outcome, text: text(`${name} was still held.`, `${name} 仍被持有。`) }
        : { time: outcome.time, text: losses[outcome.reason] },
    ],
    ...callSiteOf(actor.line ? actor : holder),
  };
}
