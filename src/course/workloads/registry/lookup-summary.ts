/** Summarizes a run against a quorum-based registry, and classifies the decisive lookup as CP or AP. */

import type { ServerState } from '../../../common/protocol/history.ts';
import type { ComparedValue } from '../../../common/protocol/run-summary.ts';
import type { Operation } from '../../../common/run-model/operations.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { Lab } from '../../lab.ts';
import { type CheckedRun, type Claim, claim, type Summarizer } from '../../summarize-run.ts';
import {
  addressRow,
  ap,
  cp,
  type LookupContext,
  lookupContexts,
  lookupRow,
  noTradeOff,
  readOf,
} from './lookup-context.ts';
import { clusterOf, leaderAfter } from './lookup-history.ts';
import { roleKey } from './registry.ts';

/** @param lab a lab whose scenes come from `registryScenes` */
export function lookupSummarizer({ services, scenes }: Lab): Summarizer {
  const registered = scenes[0]?.watch.find((key) => key !== roleKey) ?? '';
  return (run) => {
    const lookups = lookupContexts(run, { servers: services.map(({ id }) => id), registered });
    const failed = run.verdict.outcome === 'violated';
    const refusals = lookups.filter(({ address }) => address === undefined);
    const lookup = failed
      ? lookups.find(({ op }) => run.verdict.operations.includes(op))
      : (refusals.find(({ partition }) => partition) ?? refusals[0] ?? lookups.at(-1));
    if (!lookup || (failed && lookup.address !== undefined && lookup.outdated === undefined)) return undefined;
    const other = lookups.find(
      ({ client, current, partition, address, outdated }) =>
        !outdated && client !== lookup.client && current === lookup.current && !partition && address,
    );
    const reason = failed ? explainStaleRead(run, lookup) : (explainPass(run, lookup, lookups) ?? run.verdict.sentence);
    return {
      consequence: failed ? undefined : describePass(lookup),
      reason,
      decisive: lookup.operation.completion,
      values: [addressRow(lookup), clientRow(lookup, failed), other && clientRow(other, false)],
    };
  };
}

function clientRow(lookup: LookupContext, isRefusalWrong: boolean): ComparedValue {
  const { client, partition } = lookup;
  const label = partition
    ? text(`${client}, during partition`, `${client}（分区期间）`)
    : text(`${client}'s lookup`, `${client} 的查询结果`);
  return lookupRow(label, lookup, isRefusalWrong);
}

function describePass({ client, address }: LookupContext): Text {
  return address === undefined
    ? text(
        `${client} returned 'unknown' instead of risking a stale address.`,
        `${client} 返回了“未知”，没有冒险给出旧地址。`,
      )
    : text('Every lookup returned the current address of payments.', '每次查询都返回了 payments 的最新地址。');
}

/** Finds the event in which another server succeeded the lookup's partitioned server as leader. */
function successorOf(run: CheckedRun, { server, partition, to }: LookupContext): ServerState | undefined {
  if (!partition || clusterOf(run.events).roleAt(server, partition.time) !== 'leader') return undefined;
  const next = leaderAfter(run.events, partition);
  return next && next.time <= to ? next : undefined;
}

function describePartition(run: CheckedRun, lookup: LookupContext): Claim {
  const { server, partition, current } = lookup;
  const move = partition && current && current.time > partition.time ? current : undefined;
  const successor = successorOf(run, lookup);
  const role = successor ? text('The old leader, ', '旧 Leader ') : text('', '');
  const missed = move ? text(' and missed the address change', '，错过了地址变更') : text('', '');
  const sentence = text(
    `${role.en}${server}${successor ? ',' : ''} was partitioned${missed.en}.`,
    `${role['zh-cn']}${server} 被网络分区隔离${missed['zh-cn']}。`,
  );
  return claim(sentence, partition, successor, move);
}

const tradeOff = (chosen: Text, other: Text): Text =>
  text(
    `This lookup chose ${chosen.en} over ${other.en}.`,
    `这次查询选择了 ${chosen['zh-cn']}，而不是 ${other['zh-cn']}。`,
  );

function explainStaleRead(run: CheckedRun, lookup: LookupContext): Claim[] | undefined {
  if (!lookup.outdated) return undefined;
  if (!lookup.partition) return [staleSource(run, lookup)];
  return [describePartition(run, lookup), staleSource(run, lookup), tradeOff(ap, cp)];
}

function staleSource(run: CheckedRun, lookup: LookupContext): Claim {
  const { client, server, from, answered, unanswered } = lookup;
  const read = readOf(lookup, lookup.address)?.invoke;
  if (!read) {
    const sentence = unanswered[0]
      ? text(
          `${server} did not serve the request, so ${client} used its cache.`,
          `${server} 没有处理请求，${client} 就用了本地缓存。`,
        )
      : text(`${client} used its cache without reading the address.`, `${client} 没有读取地址，直接用了本地缓存。`);
    return claim(sentence, unanswered[0]);
  }
  if (!lookup.partition) {
    const lag = text(
      `${server} lagged behind the other servers, and served the read from its local copy.`,
      `${server} 落后于其他服务器，却直接用本地副本响应了读请求。`,
    );
    return claim(lag, read);
  }
  if (/[?&]stale/.test(JSON.stringify(read.value)))
    return claim(
      text('The `?stale` mode let it answer from its local copy.', '`?stale` 模式允许它直接用本地副本响应。'),
      read,
    );
  if (!successorOf(run, lookup) || clusterOf(run.events).roleAt(server, from) !== 'leader')
    return claim(text('It still served the read from its local copy.', '它仍然用本地副本响应了读请求。'), read);
  const sync = answered.find(isSync)?.invoke;
  const served = sync ? text('`sync` and the read', ' `sync` 和读请求') : text('the read', '读请求');
  const sentence = text(
    `Still acting as leader (split brain), it served ${served.en} without a quorum.`,
    `它仍以 Leader 自居（脑裂），未经多数派确认就处理了${served['zh-cn']}。`,
  );
  return claim(sentence, sync, read);
}

function explainPass(run: CheckedRun, lookup: LookupContext, all: readonly LookupContext[]): Claim[] | undefined {
  if (lookup.address !== undefined && all.every(({ partition }) => !partition))
    return [claim(noTradeOff, lookup.current)];
  const [blocked] = lookup.unanswered;
  if (lookup.address !== undefined || !lookup.partition || !blocked) return undefined;
  return [describePartition(run, lookup), claim(describeBlocked(blocked), blocked), tradeOff(cp, ap)];
}

function describeBlocked(command: Operation): Text {
  const { process, operation, value } = command.invoke;
  if (isSync(command))
    return text(`${process}'s \`sync\` could not reach a leader.`, `${process} 的 \`sync\` 联系不上 Leader。`);
  if (/\.(set|create|put|delete|multi)$/.test(operation))
    return text(
      `${process} guards its read with a write, which got no quorum.`,
      `${process} 用一次写入来确认读到的是最新值，而这次写入得不到多数派确认。`,
    );
  if (/[?&]consistent/.test(JSON.stringify(value)))
    return text(
      `${process}'s \`?consistent\` read got no quorum.`,
      `${process} 的 \`?consistent\` 读得不到多数派确认。`,
    );
  return text(
    `Without a leader to reach, it did not serve ${process}'s read.`,
    `它联系不上 Leader，没有处理 ${process} 的读请求。`,
  );
}

const isSync = ({ invoke }: Operation): boolean => invoke.operation.endsWith('.sync');
