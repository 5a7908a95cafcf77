/** Whether every answer was right when it was given, and was given where it could be; and how it came about. */
import { blame } from '../../checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../checkers/core/check-result.ts';
import { formatList } from '../../checkers/core/message-formatting.ts';
import { childrenOf, lastCommandOf, type Operations, operationsOf } from '../../checkers/core/operations.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { type Cluster, clusterOf, electionOf, type Lookup, lookupsOf } from './lookup-history.ts';
import type { Registry } from './registry.ts';

/** So long an answer may be waited for, ns. */
const timeout = 500e6;
/** So long a client has to find its server again after a fault, ns. */
const toRecover = 10e9;

export function checkLookups(events: readonly HistoryEvent[], registry: Registry): CheckResult {
  const operations = operationsOf(events);
  const lookups = lookupsOf(events, registry);
  const outdated = lookups.find((lookup) => lookup.outdated !== undefined);
  if (outdated) return staleReadResult(events, operations, outdated);
  const cluster = clusterOf(events);
  const lastByClient = new Map(lookups.map((lookup) => [lookup.client, lookup]));
  const lasting = lookups.find(
    (lookup) => lastByClient.get(lookup.client) === lookup && isPermanentFailure(cluster, lookup),
  );
  if (lasting) return permanentFailureResult(operations, lasting);
  const refusal = lookups.find(
    (lookup) => lookup.address === undefined && couldKnow(cluster, operations, registry, lookup),
  );
  if (refusal) return refusalResult(operations, registry, refusal);
  const known = lookups.filter(({ address }) => address !== undefined).length;
  if (known === 0)
    return inconclusive('nobody-answered', text('Nobody was told an address.', '没有客户端得到过地址。'));
  const election = electionSentence(events);
  const refused = refusalSentence(lookups);
  const sentence = text(
    `${refused.en}No answer was out of date.${election.en}`,
    `${refused['zh-cn']}没有读到旧地址。${election['zh-cn']}`,
  );
  return passed('no-stale-read', sentence);
}

function staleReadResult(events: readonly HistoryEvent[], operations: Operations, lookup: Lookup): CheckResult {
  const { op, client, address = '', outdated = 0, to } = lookup;
  const age = formatDuration(to - outdated);
  const sentence =
    outdated === 0
      ? text(
          `${client} answered '${address}', which was never registered.`,
          `${client} 回答了“${address}”，这个地址从未注册过。`,
        )
      : text(
          `${client} said that payments is at ${address}, but it had moved ${age} before.`,
          `${client} 说 payments 在 ${address}，其实 ${age} 前就搬走了。`,
        );
  const cause = outdated === 0 ? undefined : whyOutdated(events, operations, lookup);
  const last = lastCommandOf(operations, op);
  // Who asks nobody says what it was told before.
  const source = last === op ? lastReadBefore(operations, lookup) : last;
  return {
    outcome: 'violated',
    name: outdated === 0 ? 'made-up-answer' : 'stale-read',
    sentence,
    ...(cause ? { cause } : {}),
    operations: [op],
    ...blame(operations, source),
    interval: { from: outdated, to },
  };
}

/** The command by which a client had learnt what it says without asking; the lookup itself where there is none. */
function lastReadBefore(operations: Operations, { op, client, from, address = '' }: Lookup): number {
  // Consul tells the port by itself.
  const [host = ''] = address.split(':');
  const read = [...operations.values()].findLast(
    ({ invoke, completion }) =>
      invoke.process === client &&
      invoke.service !== undefined &&
      completion?.type === 'ok' &&
      completion.time <= from &&
      JSON.stringify(completion.value ?? '').includes(host),
  );
  return read?.invoke.op ?? op;
}

function whyOutdated(
  events: readonly HistoryEvent[],
  operations: Operations,
  { op, server, client, from, to }: Lookup,
): Text {
  const commands = [...operations.values()].filter(({ invoke }) => invoke.parent === op);
  const has = (name: string): boolean =>
    commands.some(
      ({ invoke, completion }) =>
        invoke.operation.endsWith(`.${name}`) && completion?.type === 'ok' && completion.time <= to,
    );
  if (commands.length === 0) {
    return text(
      `${client} did not ask ${server}: it gave the address that it remembered, as if that were fresh.`,
      `${client} 根本没有问 ${server}，把缓存里的地址当成了最新的。`,
    );
  }
  if (!has('get') && !has('exists') && !has('children')) {
    return text(
      `${server} had not answered, so it gave the address that it remembered, as if that were fresh.`,
      `${server} 没有回答，它就拿缓存里的地址顶上，还当成最新的。`,
    );
  }
  const cluster = clusterOf(events);
  const role = cluster.roleAt(server, from);
  const cut = cluster.faultAt(server, from);
  const since = cut ? formatDuration(from - cut.time) : undefined;
  if (role === 'undecided') {
    return text(
      `${server} knew that it had no leader, but a read of this kind it answers all the same, from what it has.`,
      `${server} 知道自己没有 Leader，但这种读它照样回答，用的是自己手里的数据。`,
    );
  }
  const cutOff = text(
    since ? `${server} had been cut off for ${since} and did not know` : `${server} was behind the others`,
    since ? `${server} 与其他服务器断开了 ${since}，自己还不知道` : `${server} 落后于其他服务器`,
  );
  const other = electionOf(events)?.leader;
  if (role !== 'leader' || !cut || other === undefined) {
    return text(
      `${cutOff.en}: it answers reads from what it has, and asks nobody.`,
      `${cutOff['zh-cn']}：读请求直接用自己手里的数据回答，不问别人。`,
    );
  }
  return has('sync')
    ? text(
        `${cutOff.en} that ${other} leads by now. A sync is answered by the leader alone, and ${client} asked the old one.`,
        `${cutOff['zh-cn']} Leader 已经换成了 ${other}。sync 由 Leader 自己回答，而 ${client} 问的正是旧 Leader。`,
      )
    : text(
        `${cutOff.en} that ${other} leads by now: it answers reads from what it has, and asks nobody.`,
        `${cutOff['zh-cn']} Leader 已经换成了 ${other}：读请求直接用自己手里的数据回答，不问别人。`,
      );
}

/** Whether nothing had ever happened to the server that it asked, or on the way there, and the server and a majority were together. */
function couldKnow(
  cluster: Cluster,
  operations: Operations,
  { servers }: Registry,
  { op, client, server, from, to }: Lookup,
): boolean {
  // A machine may be busy: who has waited in vain for a server that serves may give it up.
  const waited = childrenOf(operations, op).some(
    ({ invoke, completion }) => to - invoke.time > timeout && (completion === undefined || completion.time > to),
  );
  const excused = [server, client, `${client}>${server}`].some((target) => cluster.firstFaultOn(target) <= to);
  const served = (time: number): boolean => serves(cluster, server, time);
  const together = servers.filter((one) => !cluster.faultAt(one, from) && !cluster.faultAt(one, to));
  const hasLeader = together.some(
    (one) => cluster.roleAt(one, from) === 'leader' && cluster.roleAt(one, to) === 'leader',
  );
  return !waited && !excused && served(from) && served(to) && hasLeader && together.length > servers.length / 2;
}

function refusalResult(
  operations: Operations,
  { registered }: Registry,
  { op, client, server, from, to }: Lookup,
): CheckResult {
  return {
    outcome: 'violated',
    name: 'needless-refusal',
    sentence: text(
      `${client} did not say where payments is, though ${server} was with the majority.`,
      `${client} 没说出 payments 在哪里，可 ${server} 明明在多数派那边。`,
    ),
    cause: text(
      `${registered} could be read there all the time: to say 'unknown' then is no better than to be down.`,
      `${registered} 在那里一直读得到：这时还说“不知道”，和宕机没有区别。`,
    ),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
    interval: { from, to },
  };
}

/** Whether a client's last word is a refusal, long after the last fault, and from a server that has served since. */
function isPermanentFailure(cluster: Cluster, { address, server, from }: Lookup): boolean {
  if (address !== undefined) return false;
  const since = from - toRecover;
  const isCalm = cluster.lastFault <= since && !cluster.faultAt(server, from);
  return isCalm && [since, from].every((time) => serves(cluster, server, time));
}

function serves(cluster: Cluster, server: string, time: number): boolean {
  return ['leader', 'follower'].includes(cluster.roleAt(server, time) ?? '');
}

function permanentFailureResult(operations: Operations, { op, client, server, from, to }: Lookup): CheckResult {
  const last = lastCommandOf(operations, op);
  const cause = text(`${client} does not even ask ${server} any more.`, `${client} 连问都不再问 ${server} 了。`);
  return {
    outcome: 'violated',
    name: 'never-succeeded',
    sentence: text(
      `The fault is long over, and ${client} still does not say where payments is.`,
      `故障早就过去了，${client} 却还是说不出 payments 在哪里。`,
    ),
    ...(last === op ? { cause } : {}),
    operations: [op],
    ...blame(operations, last),
    interval: { from: from - toRecover, to },
  };
}

function electionSentence(events: readonly HistoryEvent[]): Text {
  const election = electionOf(events);
  if (!election) return text('', '');
  const length = formatDuration(election.length);
  return text(
    ` The majority had no leader for ${length}, then it elected ${election.leader}.`,
    `多数派有 ${length} 没有 Leader，之后选出了 ${election.leader}。`,
  );
}

function refusalSentence(lookups: readonly Lookup[]): Text {
  const clients = new Set(lookups.flatMap(({ address, client }) => (address === undefined ? [client] : [])));
  if (clients.size === 0) return text('', '');
  const { en, 'zh-cn': zh } = formatList([...clients].sort());
  return text(
    `${en}, on the side without a majority, said that it did not know. `,
    `${zh} 那边没有多数派，如实回答“不知道”。`,
  );
}
