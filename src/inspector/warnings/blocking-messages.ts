/** Builds the warnings about idle blockers, prepared transactions and wait cycles. */

import { isCandidate, isSameTask, serverOf, stateSince, type WaitEdge } from '../../common/inspector/wait-graph.ts';
import type { TransactionRecord } from '../../common/protocol/inspector/records.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { type Text, text } from '../../common/text/text.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import type { Finding } from '../tracker.ts';
import {
  blockerEvidence,
  evidenceLimit,
  holdsTableLock,
  idleEvidence,
  labelOf,
  lockEvidence,
  nameOf,
  sentence,
  siteOf,
  targetOf,
  waitEvidence,
  waitsForGap,
} from './wait-evidence.ts';

const shownWaiters = 3;

const advice = {
  idle: text(
    'A transaction keeps its locks until it ends. Commit or roll back on every path, and move slow calls out of the transaction.',
    '事务在结束之前会一直持有锁。请在每条路径上提交或回滚，并把耗时调用移到事务之外。',
  ),
  sameProcess: text(
    "Both sessions belong to one process. If the transaction's code awaits the blocked statement, it waits for itself: run that statement on the transaction's connection. Otherwise, end the transaction sooner.",
    '两个会话属于同一个进程。如果事务中的代码正在等待被阻塞的语句，它就是在等待自己，请改用该事务的连接执行这条语句；否则请尽早结束事务。',
  ),
  gap: text(
    'At REPEATABLE READ, a locking search also locks the gaps that it scans, which blocks inserts of other rows. End the transaction sooner, insert without searching first, or use READ COMMITTED.',
    '在可重复读级别下，加锁查询还会锁住扫描到的间隙，从而阻塞其他行的插入。请尽早结束事务、不经查询直接插入，或改用读已提交。',
  ),
  tables: text(
    'The locks of LOCK TABLES and FLUSH TABLES WITH READ LOCK outlast a COMMIT. Run UNLOCK TABLES on the same connection, or close it.',
    'LOCK TABLES 和 FLUSH TABLES WITH READ LOCK 的锁不会随 COMMIT 释放。请在同一连接上执行 UNLOCK TABLES，或关闭该连接。',
  ),
  prepared: text(
    "Look up the coordinator's decision, then commit or roll back the transaction.",
    '请先查明协调者的决定，再提交或回滚该事务。',
  ),
  cycle: text(
    'None of them can continue until one is aborted or times out. Acquire locks in the same order everywhere.',
    '在其中一方被中止或超时之前，各方都无法继续。请在所有代码中按相同顺序加锁。',
  ),
};

function waitersOf(queue: readonly WaitEdge[]): Text {
  const [first] = queue;
  return first && queue.length === 1
    ? labelOf(first.from.actor)
    : text(`${queue.length} sessions`, `${queue.length} 个会话`);
}

/** @param queue one edge for each waiter, starting with a direct one */
export function idleBlocker(transaction: TransactionRecord, queue: readonly WaitEdge[], time: number): Finding {
  const first = queue[0] as WaitEdge;
  const { client, server } = transaction;
  const { actor } = first.from;
  const idle = formatDuration(time - transaction.stateSince);
  const isOwn = client !== undefined && actor.client === client;
  const [who, target] = [labelOf(transaction), targetOf(first.from)];
  const waiters =
    isOwn && queue.length === 1
      ? text(`session ${actor.session} of the same process`, `同一进程的会话 ${actor.session}`)
      : waitersOf(queue);
  const inferred = queue.filter(({ resource }) => resource === first.resource).every(isCandidate);
  const isGap = waitsForGap(first.from);
  const isExplicit = holdsTableLock(first);
  const mayBeSelf = isOwn && isSameTask(transaction, actor) !== false;
  return {
    name: 'idle-blocker',
    ...(isGap && { cause: 'gap-lock' }),
    server,
    client,
    subject: nameOf(transaction),
    time,
    ...callSiteOf(transaction.statements.at(-1)),
    message: sentence(
      `${who.en} was idle ${isExplicit ? '' : 'in a transaction '}for at least ${idle} and ${inferred ? 'probably ' : ''}blocked ${waiters.en} by holding ${target.en}.`,
      `${who['zh-cn']}${isExplicit ? '' : '在事务中'}空闲了至少 ${idle}，${inferred ? '很可能' : ''}因占用${target['zh-cn']}而阻塞了${waiters['zh-cn']}。`,
    ),
    advice: isExplicit ? advice.tables : isGap ? advice.gap : mayBeSelf ? advice.sameProcess : advice.idle,
    evidence: [...blockerEvidence(first, transaction), ...waitEvidence(queue, shownWaiters)],
    ...(inferred && { inferred }),
  };
}

/** Describes idle transactions of which at least one is a blocker. */
export function idleCandidates(
  candidates: readonly TransactionRecord[],
  queue: readonly WaitEdge[],
  time: number,
): Finding {
  const waiters = waitersOf(queue);
  const shown = candidates.slice(0, evidenceLimit);
  return {
    name: 'idle-blocker',
    server: shown[0]?.server ?? '',
    client: shown[0]?.client,
    subject: [...new Set(shown.map(nameOf))].join(', '),
    time,
    inferred: true,
    message: sentence(
      `One of ${candidates.length} idle transactions probably blocked ${waiters.en}, but the server does not report which one.`,
      `${candidates.length} 个空闲事务中很可能有一个阻塞了${waiters['zh-cn']}，但服务器没有报告是哪一个。`,
    ),
    advice: advice.idle,
    evidence: [...shown.map(idleEvidence), ...waitEvidence(queue, shownWaiters)],
  };
}

export function preparedInDoubt(
  transaction: TransactionRecord,
  blocked: readonly WaitEdge[],
  time: number,
  isAbandoned: boolean,
): Finding {
  const gid = nameOf(transaction);
  const last = transaction.statements.at(-1);
  const age = formatDuration(time - transaction.stateSince);
  return {
    name: 'prepared-in-doubt',
    server: transaction.server,
    client: transaction.client,
    subject: gid,
    time,
    ...callSiteOf(last),
    message: isAbandoned
      ? text(
          `Transaction ${gid} was still prepared after all clients had disconnected.`,
          `所有客户端都已断开，事务 ${gid} 仍处于已准备状态。`,
        )
      : text(
          `Transaction ${gid} stayed prepared for at least ${age} without a commit or rollback.`,
          `事务 ${gid} 处于已准备状态至少 ${age}，仍未提交或回滚。`,
        ),
    advice: advice.prepared,
    evidence: [
      ...blocked.slice(0, 1).flatMap(lockEvidence),
      {
        time: transaction.stateSince,
        text: text(
          `${gid} was prepared. It keeps its locks until it is committed or rolled back, even if its client disconnects.`,
          `${gid} 已完成准备。即使客户端断开，它也会一直持有锁，直到提交或回滚。`,
        ),
        detail: last?.sql,
        ...callSiteOf(last),
      },
      ...waitEvidence(blocked, shownWaiters),
    ],
  };
}

export function deadlock(cycle: readonly WaitEdge[], time: number): Finding {
  const edges = cycle.toSorted((a, b) => stateSince(a.from) - stateSince(b.from));
  const { from: last } = edges.at(-1) as WaitEdge;
  const names = [...new Set(edges.map(({ from }) => nameOf(from.actor)))].sort();
  const servers = [...new Set(edges.map(({ from }) => serverName(serverOf(from))))].sort();
  const inferred = edges.some((edge) => edge.inferred);
  const list = new Intl.ListFormat('en');
  const isGap = edges.some(({ from }) => waitsForGap(from));
  const { length } = edges;
  const several =
    names.length > shownWaiters
      ? text(`${names.length} clients`, `${names.length} 个客户端`)
      : text(list.format(names), `${names.join('、')} `);
  const who = names.length > 1 ? several : text(`${length} tasks in ${names[0]}`, `${names[0]} 的 ${length} 个任务`);
  return {
    name: 'deadlock',
    ...(isGap && { cause: 'gap-lock' }),
    server: serverOf(last),
    client: last.actor.client,
    subject: names.join(', '),
    time,
    inferred,
    ...siteOf(last),
    message: text(
      `${inferred ? 'Probable deadlock' : 'Deadlock'} in ${list.format(servers)}: ${who.en} waited for each other${isGap ? ', and a gap lock blocked an insert' : ''}.`,
      `${servers.join(' 和 ')} 上${inferred ? '很可能' : ''}发生了死锁：${who['zh-cn']}互相等待${isGap ? '，其中有插入被间隙锁阻塞' : ''}。`,
    ),
    advice: isGap ? advice.gap : advice.cycle,
    evidence: [
      ...edges
        .slice(0, evidenceLimit)
        .flatMap(lockEvidence)
        .sort((a, b) => a.time - b.time),
      ...waitEvidence(edges),
    ],
  };
}
