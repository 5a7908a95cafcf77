/** Names the parties of a wait, and describes who locked what. */

import { isTableLock } from '../../common/inspector/labels.ts';
import { isCandidate, type Party, serverOf, stateSince, type WaitEdge } from '../../common/inspector/wait-graph.ts';
import type { Evidence, LockDetail, TransactionRecord } from '../../common/protocol/inspector/records.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { locksTables } from '../../common/sql/predicates.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type CallSite, callSiteOf } from '../../common/verdicts/call-stack.ts';
import { lockingStatements } from '../sql/locking-statements.ts';
import { analysisOf, isReader, transactionOf } from './waits.ts';

export const evidenceLimit = 8;

export const nameOf = (actor: Party['actor']): string =>
  ('gid' in actor ? actor.gid : undefined) ?? actor.client ?? actor.session ?? '?';

/** Names a client together with its session or task. On an attached server, the name already has the session. */
export function labelOf(actor: Party['actor']): Text {
  const name = nameOf(actor);
  const { session, task, client } = actor;
  if (name !== client || name.endsWith(`(${session})`)) return text(name, name);
  if (session && !(task && session.startsWith('0x')))
    return text(`${name} (session ${session})`, `${name} 的会话 ${session}`);
  return task ? text(`${name} (${task})`, `${name} 的 ${task}`) : text(name, name);
}

export const siteOf = ({ role, actor }: Party): CallSite =>
  callSiteOf(role === 'transaction' ? actor.statements.at(-1) : actor);

const heldLock = ({ from, resource }: WaitEdge): LockDetail | undefined =>
  transactionOf(from)?.blockedBy.find(({ transaction }) => transaction === transactionOf(resource)?.id)?.lock;

/** Returns whether the blocker has a MySQL or MariaDB lock that belongs to its session rather than a transaction. */
export function holdsTableLock(edge: WaitEdge): boolean {
  const holder = transactionOf(edge.resource);
  if (!holder || holder.server.startsWith('postgres')) return false;
  const { scope, mode } = heldLock(edge) ?? {};
  if (!mode && scope !== 'global') return holder.statements.some(({ sql }) => locksTables(analysisOf(holder, sql)));
  return isTableLock({ scope, mode });
}

export const waitsForGap = (party: Party): boolean =>
  transactionOf(party)?.waitingFor?.lock?.scope === 'insert-intention';

export function targetOf(party: Party): Text {
  const server = serverName(serverOf(party));
  if (party.role !== 'transaction')
    return text(`the ${server} lock ${party.lock.name}`, `${server} 锁 ${party.lock.name}`);
  const { type, name, inferred, lock } = party.actor.waitingFor ?? {};
  if (lock?.scope === 'global') return text('the global read lock', '全局读锁');
  if (name === 'virtualxid' && type === 'other') return text('the lock on an older transaction', '更早事务的事务锁');
  if (name && type === 'row') {
    if (waitsForGap(party)) return text(`a gap in the table ${name}`, `表 ${name} 中的一个间隙`);
    return inferred
      ? text(`a row (probably in the table ${name})`, `一行（很可能在表 ${name} 中）`)
      : text(`a row in the table ${name}`, `表 ${name} 中的一行`);
  }
  if (!name || type !== 'table') return text('a database lock', '数据库锁');
  return lock?.scope === 'metadata'
    ? text(`the metadata lock on ${name}`, `表 ${name} 的元数据锁`)
    : text(`a lock on the table ${name}`, `表 ${name} 上的锁`);
}

/** Like `text`, but puts a space between Chinese and Latin characters, because names can be in either script. */
export const sentence = (en: string, zh: string): Text =>
  text(en, zh.replace(/(?<=\p{sc=Han})(?=[\w/])|(?<=[\w)])(?=\p{sc=Han})/gu, ' '));

function modeOf(lock: LockDetail | undefined): Text {
  const parts = (label: string): string[] =>
    [lock?.mode, lock?.index && `${label} ${lock.index}`].flatMap((one) => one || []);
  return lock?.mode || lock?.index
    ? text(` (${parts('index').join(', ')})`, `（${parts('索引').join('，')}）`)
    : text('', '');
}

function relationOf(edge: WaitEdge): Text {
  const [wanted, ahead] = [edge.from, edge.resource].map((party) => transactionOf(party)?.waitingFor);
  if (isCandidate(edge)) return text('possibly blocked by', '阻塞者可能是');
  if (edge.resource.role === 'waiter' || (ahead && ahead.name === wanted?.name))
    return text('behind', '排在它前面的是');
  return text('held by', '持有者是');
}

export function lastStatement(transaction: TransactionRecord, what: Text): Evidence {
  const who = labelOf(transaction);
  const last = transaction.statements.at(-1);
  return {
    time: transaction.stateSince,
    text: sentence(`${who.en} ${what.en}`, `${who['zh-cn']}${what['zh-cn']}`),
    detail: last?.sql,
    ...callSiteOf(last),
  };
}

export const idleEvidence = (transaction: TransactionRecord): Evidence =>
  lastStatement(transaction, text('finished a statement and left its transaction open.', '执行完语句后没有结束事务。'));

/** Shows where the blocker acquired the lock. */
export function lockEvidence(edge: WaitEdge): Evidence[] {
  const { from, resource } = edge;
  const who = labelOf(resource.actor);
  if (resource.role === 'holder') {
    const { actor, lock } = resource;
    const mode = isReader(resource) ? text(' as a read lock', '的读锁') : text('', '');
    const held = sentence(
      `${who.en} held ${lock.name}${mode.en}.`,
      `${who['zh-cn']}持有${lock.name}${mode['zh-cn']}。`,
    );
    return [{ time: actor.since, text: held, ...callSiteOf(actor) }];
  }
  if (resource.role !== 'transaction' || from.role !== 'transaction') return [];
  const mode = modeOf(heldLock(edge));
  const lock = waitsForGap(from) ? text('gap lock', '间隙锁') : text('lock', '锁');
  return lockingStatements(resource.actor, from.actor).map((statement) => ({
    time: statement.time,
    text: sentence(
      `${who.en} probably took the ${lock.en}${mode.en} with this statement.`,
      `${who['zh-cn']}很可能通过这条语句获取了${lock['zh-cn']}${mode['zh-cn']}。`,
    ),
    detail: statement.sql,
    ...callSiteOf(statement),
  }));
}

/** Shows where a blocker acquired the lock and, if that was an earlier statement, where it stopped. */
export function blockerEvidence(edge: WaitEdge, blocker = transactionOf(edge.resource)): Evidence[] {
  const locking = lockEvidence(edge);
  const isShown = locking.length > 0 && locking.at(-1)?.time === blocker?.statements.at(-1)?.time;
  if (!blocker || isShown || holdsTableLock(edge)) return locking;
  if (blocker.state === 'idle-in-transaction') return [...locking, idleEvidence(blocker)];
  return [...locking, lastStatement(blocker, text('had not finished its transaction.', '的事务尚未结束。'))];
}

export function waitEvidence(edges: readonly WaitEdge[], limit = evidenceLimit): Evidence[] {
  const shown = edges.slice(0, limit).map((edge): Evidence => {
    const { from, resource } = edge;
    const relation = relationOf(edge);
    const [waiter, blocker, target] = [labelOf(from.actor), labelOf(resource.actor), targetOf(from)];
    const mode = modeOf(transactionOf(from)?.waitingFor?.lock);
    return {
      time: stateSince(from),
      text: sentence(
        `${waiter.en} waited for ${target.en}${mode.en}, ${relation.en} ${blocker.en}.`,
        `${waiter['zh-cn']}等待${target['zh-cn']}${mode['zh-cn']}，${relation['zh-cn']}${blocker['zh-cn']}。`,
      ),
      detail: transactionOf(from)?.statements.at(-1)?.sql,
      ...siteOf(from),
    };
  });
  const [next, more] = [edges[limit], edges.length - limit];
  if (!next) return shown;
  return [...shown, { time: stateSince(next.from), text: text(`${more} more waited.`, `另有 ${more} 个等待者。`) }];
}
