/** Builds the message and evidence for each warning about blocked work. */
import { type CallSite, callSiteOf } from '../../common/protocol/call-stack.ts';
import { formatDuration } from '../../common/protocol/duration.ts';
import type { Evidence, TransactionRecord } from '../../common/protocol/inspector/records.ts';
import {
  isCandidate,
  type Party,
  serverOf,
  stateSince,
  type WaitEdge,
} from '../../common/protocol/inspector/wait-graph.ts';
import { serverName } from '../../common/protocol/server-kinds.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { statementText } from '../sql/statements.ts';
import type { Finding } from '../tracker.ts';
import type { Command, Reply } from '../traffic.ts';

const evidenceLimit = 8;

const nameOf = (actor: Party['actor']): string =>
  ('gid' in actor ? actor.gid : undefined) ?? actor.client ?? actor.session ?? '?';

const siteOf = ({ role, actor }: Party): CallSite =>
  callSiteOf(role === 'transaction' ? actor.statements.at(-1) : actor);

function targetOf(party: Party): Text {
  const server = serverName(serverOf(party));
  if (party.role !== 'transaction')
    return text(`the ${server} lock ${party.lock.name}`, `${server} 锁 ${party.lock.name}`);
  const { type, name, inferred } = party.actor.waitingFor ?? {};
  if (inferred)
    return text(`a ${server} row, probably in the table ${name}`, `${server} 中的一行（很可能在表 ${name} 中）`);
  if (type === 'row' && name) return text(`a row in the ${server} table ${name}`, `${server} 表 ${name} 中的一行`);
  if (type === 'table' && name) return text(`the ${server} table ${name}`, `${server} 表 ${name}`);
  return text(`a ${server} lock`, `${server} 中的锁`);
}

function relationOf(edge: WaitEdge): Text {
  if (edge.resource.role === 'waiter') return text('queued behind', '排在它前面的是');
  return isCandidate(edge) ? text('possibly held by', '持有者可能是') : text('held by', '持有者是');
}

const waitersOf = (blocked: readonly WaitEdge[]): string[] =>
  [...new Set(blocked.map(({ from }) => nameOf(from.actor)))].slice(0, 3);

function idleEvidence(transaction: TransactionRecord): Evidence {
  const name = nameOf(transaction);
  const last = transaction.statements.at(-1);
  return {
    time: transaction.stateSince,
    text: text(`${name} finished a statement and left its transaction open.`, `${name} 执行完语句后没有结束事务。`),
    detail: last?.sql,
    ...callSiteOf(last),
  };
}

function waitEvidence(edges: readonly WaitEdge[]): Evidence[] {
  return edges.slice(0, evidenceLimit).map((edge) => {
    const { from, resource } = edge;
    const relation = relationOf(edge);
    const [waiter, blocker, target] = [nameOf(from.actor), nameOf(resource.actor), targetOf(from)];
    return {
      time: stateSince(from),
      text: text(
        `${waiter} waited for ${target.en}, ${relation.en} ${blocker}.`,
        `${waiter} 等待 ${target['zh-cn']}，${relation['zh-cn']} ${blocker}。`,
      ),
      detail: from.role === 'transaction' ? from.actor.statements.at(-1)?.sql : undefined,
      ...siteOf(from),
    };
  });
}

export function idleBlocker(transaction: TransactionRecord, blocked: readonly WaitEdge[], time: number): Finding {
  const name = nameOf(transaction);
  const idle = formatDuration(time - transaction.stateSince);
  const waiters = waitersOf(blocked);
  const inferred = blocked.every(isCandidate);
  return {
    name: 'idle-blocker',
    server: transaction.server,
    subject: name,
    time,
    ...callSiteOf(transaction.statements.at(-1)),
    message: text(
      `${name} was idle in a transaction for at least ${idle} and ${inferred ? 'probably ' : ''}blocked ${waiters.join(', ')}.`,
      `${name} 在事务中空闲了至少 ${idle}，${inferred ? '很可能' : ''}阻塞了 ${waiters.join('、')}。`,
    ),
    evidence: [idleEvidence(transaction), ...waitEvidence(blocked)],
    ...(inferred && { inferred }),
  };
}

/** Describes idle transactions of which at least one is a blocker. */
export function idleCandidates(
  candidates: readonly TransactionRecord[],
  blocked: readonly WaitEdge[],
  time: number,
): Finding {
  const waiters = waitersOf(blocked);
  const shown = candidates.slice(0, evidenceLimit);
  return {
    name: 'idle-blocker',
    server: shown[0]?.server ?? '',
    subject: [...new Set(shown.map(nameOf))].join(', '),
    time,
    inferred: true,
    message: text(
      `One of ${candidates.length} idle transactions probably blocked ${waiters.join(', ')}. The server does not report which one.`,
      `${candidates.length} 个空闲事务中很可能有一个阻塞了 ${waiters.join('、')}，但服务器没有报告是哪一个。`,
    ),
    evidence: [...shown.map(idleEvidence), ...waitEvidence(blocked)],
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
    evidence: [
      {
        time: transaction.stateSince,
        text: text(
          `${gid} was prepared. It keeps its locks until it is committed or rolled back, even if its client disconnects.`,
          `${gid} 已完成准备。即使客户端断开，它也会一直持有锁，直到提交或回滚。`,
        ),
        detail: last?.sql,
        ...callSiteOf(last),
      },
      ...waitEvidence(blocked),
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
  const who =
    names.length > 1
      ? text(list.format(names), `${names.join('、')} `)
      : text(`tasks in ${names[0]}`, `${names[0]} 的多个任务`);
  return {
    name: 'deadlock',
    server: serverOf(last),
    subject: names.join(', '),
    time,
    inferred,
    ...siteOf(last),
    message: text(
      `${inferred ? 'Probable deadlock' : 'Deadlock'} in ${list.format(servers)}: ${who.en} waited for each other.`,
      `${servers.join(' 和 ')} 上${inferred ? '很可能' : ''}发生了死锁：${who['zh-cn']}互相等待。`,
    ),
    evidence: waitEvidence(edges),
  };
}

export function deadlockVictim(command: Command, { time, error }: Reply): Finding {
  const { server, client } = command.connection;
  const site = callSiteOf(command.origin);
  return {
    name: 'deadlock',
    server,
    subject: client.id,
    time,
    ...site,
    message: text(
      `${serverName(server)} detected a deadlock and aborted a transaction started by ${client.id}.`,
      `${serverName(server)} 检测到死锁，中止了 ${client.id} 的事务。`,
    ),
    evidence: [
      {
        time: command.time,
        text: text(`${client.id} sent a statement that waited for a lock.`, `${client.id} 发送的语句开始等待锁。`),
        detail: statementText(command),
        ...site,
      },
      { time, text: text('The server returned a deadlock error.', '服务器返回了死锁错误。'), detail: error?.detail },
    ],
  };
}
