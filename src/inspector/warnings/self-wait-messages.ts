/** Builds the warning about a thread that waits for itself. */
import { isDatabaseSession, type Party, serverOf, type WaitEdge } from '../../common/inspector/wait-graph.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Finding } from '../tracker.ts';
import { blockerEvidence, nameOf, sentence, siteOf, targetOf, waitEvidence } from './wait-evidence.ts';
import { isReader, transactionOf } from './waits.ts';

export interface SelfWait {
  readonly waiter: Party;
  readonly holder: Party;
  /** The edges from the waiter to the holder. */
  readonly path: readonly WaitEdge[];
  /** Whether both parties are known to have the same thread or asyncio task. */
  readonly isThread: boolean;
}

function explain({ waiter, holder, path }: SelfWait): { cause: Text; advice: Text } {
  const { en, 'zh-cn': zh } = targetOf(path.at(-1)?.from ?? waiter);
  const [inner, outer] = [waiter.actor.session, holder.actor.session];
  if (transactionOf(waiter)?.waitingFor?.name === 'virtualxid') {
    return {
      cause: text(
        `its concurrent schema change (session ${inner}) could not finish before its own open transaction on another connection (session ${outer})`,
        `它的并发结构变更（会话 ${inner}）必须等它在另一个连接上开启的事务（会话 ${outer}）结束`,
      ),
      advice: text(
        'CREATE INDEX CONCURRENTLY waits for older transactions, including one that holds the lock of a migration tool. Use a session-level lock instead. In Flyway, set postgresql.transactional.lock to false.',
        'CREATE INDEX CONCURRENTLY 会等待更早的事务，包括持有迁移工具锁的事务。请改用会话级锁；在 Flyway 中，可将 postgresql.transactional.lock 设为 false。',
      ),
    };
  }
  if (transactionOf(holder)) {
    return {
      cause: text(
        `its second connection (session ${inner}) needed ${en}, which its own open transaction (session ${outer}) held`,
        `它的第二个连接（会话 ${inner}）需要${zh}，而持有者正是它自己尚未结束的事务（会话 ${outer}）`,
      ),
      advice: text(
        'The database sees two unrelated sessions, so it detects no deadlock. Run the statement in the open transaction, or end that transaction first. Common causes are REQUIRES_NEW, a query that bypasses its transaction, and a migration tool that locks on a separate connection.',
        '在数据库看来这是两个无关的会话，因此检测不到死锁。请在已开启的事务中执行该语句，或先结束该事务。常见原因有 REQUIRES_NEW、绕过事务的查询，以及迁移工具在另一个连接上加锁。',
      ),
    };
  }
  if (isDatabaseSession(holder)) {
    return {
      cause: text(
        `it held ${en} on one connection (session ${outer}) and requested it on another (session ${inner})`,
        `它在一个连接（会话 ${outer}）上持有${zh}，又在另一个连接（会话 ${inner}）上请求这把锁`,
      ),
      advice: text(
        'The lock belongs to a session, not to a thread. Keep one connection from acquisition to release.',
        '这种锁属于会话，而不属于线程。从加锁到解锁请始终使用同一个连接。',
      ),
    };
  }
  if (isReader(holder)) {
    return {
      cause: text(`it held ${en} as a read lock and requested the write lock`, `它持有${zh}的读锁，又请求写锁`),
      advice: text(
        'A read lock cannot be upgraded, because a writer waits for every reader. Take the write lock from the start, or release the read lock first and then read the data again.',
        '写锁要等待所有读锁释放，因此读锁无法升级。请一开始就获取写锁，或先释放读锁，取得写锁后重新读取数据。',
      ),
    };
  }
  return {
    cause: text(`it already held ${en} and requested it again`, `它已持有${zh}，却再次请求这把锁`),
    advice: text(
      'The second request does not count as a reentry. Acquire the lock once and release it on every path, or share one reentrant lock object.',
      '第二次请求不算重入。请只加锁一次并在每条路径上释放，或共用同一个可重入锁对象。',
    ),
  };
}

export function selfWait(wait: SelfWait, time: number): Finding {
  const { waiter, path, isThread } = wait;
  const name = nameOf(waiter.actor);
  const isBlocking = isThread && !waiter.actor.task?.startsWith('asyncio:');
  // Redis and ZooKeeper clients can also request a lock without blocking the thread.
  const inferred = !isBlocking || !isDatabaseSession(waiter) || path.some((edge) => edge.inferred);
  const unit = isBlocking ? text('thread', '线程') : text('task', '任务');
  const { cause, advice } = explain(wait);
  return {
    name: 'deadlock',
    cause: 'self-wait',
    server: serverOf(waiter),
    client: waiter.actor.client,
    subject: name,
    time,
    inferred,
    ...siteOf(waiter),
    message: sentence(
      `A ${unit.en} in ${name} ${inferred ? 'probably ' : ''}waited for itself: ${cause.en}.`,
      `${name} 的一个${unit['zh-cn']}${inferred ? '很可能' : ''}在等待自己：${cause['zh-cn']}。`,
    ),
    advice,
    evidence: [...blockerEvidence(path.at(-1) as WaitEdge), ...waitEvidence(path.toReversed())],
  };
}
