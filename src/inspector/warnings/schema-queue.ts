/** Finds the schema changes that wait for a lock or hold up other statements. */

import { isIdleWithTables } from '../../common/inspector/labels.ts';
import type { Party, WaitEdge } from '../../common/inspector/wait-graph.ts';
import type { TransactionRecord } from '../../common/protocol/inspector/records.ts';
import { changesSchema, mentionsTable } from '../../common/sql/predicates.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { type Text, text } from '../../common/text/text.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import type { Finding } from '../tracker.ts';
import { blockerEvidence, labelOf, lastStatement, nameOf, sentence, waitEvidence } from './wait-evidence.ts';
import { analysisOf, transactionOf, type Waits } from './waits.ts';

export interface SchemaQueue {
  readonly change: TransactionRecord;
  /** The change's own waits, oldest blocker first. Empty if it is running, or if its blocker is unknown. */
  readonly blockers: readonly WaitEdge[];
  readonly queue: readonly WaitEdge[];
}

const shown = 3;

function isChanging(party: Party, waits: Waits): boolean {
  if (party.role !== 'transaction') return false;
  const { actor } = party;
  if (actor.state === 'blocked') {
    const { type } = actor.waitingFor ?? {};
    return type !== 'row' && type !== 'advisory' && changesSchema(analysisOf(actor, actor.statements.at(-1)?.sql));
  }
  // On Postgres, a transaction keeps the lock of an earlier change while it runs later statements.
  const table = actor.state === 'active' && waits.on(party).map(awaitedTable).find(Boolean);
  if (!table) return false;
  return actor.statements
    .map(({ sql }) => analysisOf(actor, sql))
    .some((one) => changesSchema(one) && mentionsTable(one, table));
}

function awaitedTable({ from }: WaitEdge): string | undefined {
  const wait = transactionOf(from)?.waitingFor;
  return wait?.type === 'table' ? wait.name : undefined;
}

export function schemaQueues(waits: Waits): SchemaQueue[] {
  const parties = new Set(waits.edges.flatMap(({ from, resource }) => [from, resource]));
  const changes = new Set([...parties].filter((party) => isChanging(party, waits)));
  const isWaiting = (party: Party): boolean => changes.has(party) && transactionOf(party)?.state === 'blocked';
  return [...changes].flatMap((party) => {
    const blockers = waits.of(party).toSorted((a, b) => a.resource.actor.since - b.resource.actor.since);
    // A change behind another waiting change is part of that one's queue.
    if (blockers.length > 0 && blockers.every(({ resource }) => isWaiting(resource))) return [];
    const behind = waits.on(party).filter((edge) => awaitedTable(edge) !== undefined);
    const queue = waits.queue(isWaiting(party) ? behind : behind.filter(({ from }) => !changes.has(from)));
    // An online change, such as a concurrent index build, may delay other changes without harm.
    const isHarmless = queue.every(({ from }) => changes.has(from));
    return { change: party.actor as TransactionRecord, blockers, queue: isHarmless ? [] : queue };
  });
}

function describeBlocker(blocker: TransactionRecord, isIdle: boolean, time: number): Text {
  const { en, 'zh-cn': zh } = labelOf(blocker);
  if (blocker.state === 'prepared') return text(`The prepared transaction ${en}`, `已准备的事务 ${zh}`);
  const age = formatDuration(time - (isIdle ? blocker.stateSince : blocker.since));
  if (isIdleWithTables(blocker)) return text(`${en} kept its table locks and`, `${zh}一直持有表锁，`);
  if (isIdle)
    return text(`${en} was idle in a transaction for at least ${age} and`, `${zh}在事务中空闲了至少 ${age}，`);
  const isQuery = blocker.state === 'active' && blocker.stateSince - blocker.since < 1e9;
  return isQuery
    ? text(`A long-running statement of ${en}`, `${zh}中长时间运行的语句`)
    : text(`${en} kept a transaction open for at least ${age} and`, `${zh}的事务持续了至少 ${age}，`);
}

const advice = {
  queue: text(
    'Later statements on the table wait behind the change. End the old transaction or cancel the change. Run migrations with a short lock timeout (lock_timeout or lock_wait_timeout), and retry them.',
    '之后访问该表的语句都会排在变更后面。请结束旧事务或取消变更。执行迁移时请设置较短的锁超时（lock_timeout 或 lock_wait_timeout）并重试。',
  ),
  alone: text(
    'A schema change waits for older transactions, even if they only read. End the old transaction. If the migration itself opened it, use one connection for both.',
    '表结构变更需要等待更早的事务结束，即使这些事务只读取过数据。请结束旧事务；如果它是迁移自己开启的，请让两者使用同一个连接。',
  ),
  running: text(
    'The change keeps its lock until its transaction ends. Use an online form of the change, and update existing rows in separate transactions.',
    '变更在事务结束之前会一直持有锁。请改用在线变更，并在单独的事务中更新已有的行。',
  ),
};

/** @param idle the edge to a blocker that has been idle for a long time */
export function schemaFinding(
  { change, blockers, queue }: SchemaQueue,
  idle: WaitEdge | undefined,
  time: number,
): Finding {
  const edge = idle ?? blockers[0];
  const blocker = edge && transactionOf(edge.resource);
  const table = [change, queue[0] && transactionOf(queue[0].from)].find((one) => one?.waitingFor?.type === 'table')
    ?.waitingFor?.name;
  const what = table
    ? text(`schema change on ${table}`, `表 ${table} 的结构变更`)
    : text('schema change', '表结构变更');
  const { length } = queue;
  const effect =
    length > 0
      ? text(
          `, and ${length} ${length > 1 ? 'statements' : 'statement'} queued behind the change.`,
          `，${length} 条语句排在该变更之后。`,
        )
      : text('.', '。');
  const culprit = blocker ?? change;
  const inferred = (edge ?? queue[0])?.inferred ?? false;
  const common = {
    ...(idle
      ? ({ name: 'idle-blocker', cause: 'schema-change' } as const)
      : ({ name: 'schema-change-blocked' } as const)),
    server: change.server,
    client: culprit.client,
    subject: nameOf(culprit),
    time,
    ...callSiteOf(culprit.statements.at(-1)),
    ...(inferred && { inferred }),
  };
  if (!edge || !blocker) {
    const isRunning = change.state === 'active';
    const did = isRunning
      ? text('kept the table locked', '一直锁着该表')
      : text('waited for an unknown blocker', '在等待未知的阻塞者');
    return {
      ...common,
      message: sentence(`A ${what.en} ${did.en}${effect.en}`, `${what['zh-cn']}${did['zh-cn']}${effect['zh-cn']}`),
      advice: isRunning ? advice.running : advice.queue,
      evidence: [
        ...(isRunning && queue[0]
          ? blockerEvidence(queue[0])
          : [lastStatement(change, text('requested the change.', '发起了变更。'))]),
        ...waitEvidence(queue, shown),
      ],
    };
  }
  const who = describeBlocker(blocker, idle !== undefined, time);
  const others = blockers.filter(({ resource }) => resource !== edge.resource).slice(0, shown);
  return {
    ...common,
    message: sentence(
      `${who.en} ${inferred ? 'probably ' : ''}blocked a ${what.en}${effect.en}`,
      `${who['zh-cn']}${inferred ? '很可能' : ''}阻塞了${what['zh-cn']}${effect['zh-cn']}`,
    ),
    advice: length > 0 ? advice.queue : advice.alone,
    evidence: [
      ...[edge, ...others].flatMap((one) => blockerEvidence(one)),
      ...waitEvidence([edge]),
      ...waitEvidence(queue, shown),
    ],
  };
}
