/** Raises `lock-timeout`. Waiting for a busy transaction is ordinary contention, unless the statement gives up. */

import { serverOf, stateSince, type WaitEdge } from '../../common/inspector/wait-graph.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { text } from '../../common/text/text.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import type { Finding } from '../tracker.ts';
import type { Command, Reply } from '../traffic.ts';
import { labelOf, lockEvidence, nameOf, sentence, siteOf, targetOf, waitEvidence } from './wait-evidence.ts';
import { sessionKey, transactionOf } from './waits.ts';

/** The lock and statement timeouts of Postgres, MySQL and MariaDB. Postgres also uses 57014 for a cancellation. */
const timeouts: ReadonlySet<string | undefined> = new Set(['55P03', '57014', '1205', '3024', '1969']);
/** A timeout of up to two seconds is usually a deliberate attempt. In nanoseconds. */
const shortestWait = 2.5e9;
/** A sample can show the end of a wait this long before the proxy reports the error. */
const replyDelay = 0.5e9;

export class LockTimeouts {
  readonly #waits = new Map<string, { readonly edge: WaitEdge; readonly seen: number }>();

  /** @param edges the waits that no other warning explains */
  observe(edges: readonly WaitEdge[], now: number): void {
    for (const [key, { seen }] of this.#waits) if (now - seen > replyDelay) this.#waits.delete(key);
    for (const edge of edges) {
      const holder = transactionOf(edge.resource);
      if (holder && holder.state !== 'blocked' && holder.since <= stateSince(edge.from))
        this.#waits.set(sessionKey(edge.from), { edge, seen: now });
    }
  }

  reply({ connection, time: sent }: Command, { time, error }: Reply): Finding | undefined {
    if (!timeouts.has(error?.code)) return undefined;
    const { edge } = this.#waits.get(`${connection.server} ${connection.session}`) ?? {};
    return edge && time - Math.max(sent, stateSince(edge.from)) >= shortestWait ? findingOf(edge, time) : undefined;
  }
}

function findingOf(edge: WaitEdge, time: number): Finding {
  const { from, resource, inferred } = edge;
  const [holder, waiter, target] = [labelOf(resource.actor), labelOf(from.actor), targetOf(from)];
  const age = formatDuration(time - resource.actor.since);
  const locking = lockEvidence(edge);
  return {
    name: 'lock-timeout',
    server: serverOf(from),
    client: resource.actor.client,
    subject: nameOf(resource.actor),
    time,
    inferred,
    ...callSiteOf(locking[0] ?? siteOf(resource)),
    message: sentence(
      `${waiter.en} gave up waiting for ${target.en}, which ${holder.en} ${inferred ? 'probably ' : ''}held in a transaction that had been running for ${age}.`,
      `${waiter['zh-cn']}放弃了等待${target['zh-cn']}，持有者${inferred ? '很可能' : ''}是${holder['zh-cn']}，其事务已运行 ${age}。`,
    ),
    advice: text(
      'A transaction keeps its locks until it ends, so commit large jobs in small batches. Check that it locks only what it needs: without an index, InnoDB can lock every row that it scans, and in Postgres, FOR UPDATE also blocks foreign key checks.',
      '事务结束前不会释放锁，因此大任务应分成小批提交。请确认它只锁定了必要的数据：没有索引时，InnoDB 可能锁住扫描到的每一行；在 Postgres 中，FOR UPDATE 还会阻塞外键检查。',
    ),
    evidence: [...locking, ...waitEvidence([edge])],
  };
}
