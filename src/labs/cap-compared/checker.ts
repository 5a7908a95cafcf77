/** Checks each client's lookups against its own registry's state, and summarizes the results in one verdict. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { cachedByHistory } from '../../common/run-model/history-indexes.ts';
import type { Completed } from '../../common/run-model/operations.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { formatList } from '../../common/text/formatting.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { findImpatientLookup } from '../../course/workloads/registry/lookup-checker.ts';
import { type Lookup, lookupsOf } from '../../course/workloads/registry/lookup-history.ts';
import { hasAddress } from '../../course/workloads/registry/registry.ts';
import { blameLastCommand } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { systems as all, eureka, type System } from './registries.ts';

const cachedModel = cachedByHistory(runModelOf);

/** Returns the lookups of one registry's client. */
export function lookupsOn(events: readonly HistoryEvent[], system: System): Lookup[] {
  return lookupsOf(events, system).flatMap((one) =>
    one.client === system.client ? { ...one, server: system.last } : [],
  );
}

export function checkRegistries(events: readonly HistoryEvent[], systems: readonly System[] = all): CheckResult {
  const results = systems.flatMap((system) => {
    const lookups = lookupsOn(events, system);
    const decisive = lookups.find(({ outdated }) => outdated !== undefined) ?? lookups.at(-1);
    return decisive ? [{ ...system, decisive, hasAnswered: lookups.some(({ address }) => address !== undefined) }] : [];
  });
  const summaries = [...Map.groupBy(results, ({ decisive }) => kindOf(decisive))].map(([outcome, group]) => {
    const names = formatList(group.map(({ name }) => name));
    return text(`On ${names.en}, the client ${outcome.en}.`, `${names['zh-cn']} 的客户端${outcome['zh-cn']}。`);
  });
  const sentence = joinSentences(summaries);
  const run = runModelOf(events);
  const broken = (name: string, { op, from, outdated }: Lookup, cause: Text): CheckResult => ({
    ...violated(name, sentence, { cause, operations: results.map(({ decisive }) => decisive.op) }),
    interval: { from: outdated ?? from, to: Math.max(...results.map(({ decisive }) => decisive.to)) },
    ...blameLastCommand(run, op),
  });
  const stale = results.find(({ decisive }) => decisive.outdated !== undefined);
  if (stale) {
    const { client, servers, decisive } = stale;
    const cause = text(
      `Client ${client} returned the stale address ${decisive.address}. ${servers[0]} already had a newer one.`,
      `${client} 返回 ${decisive.address} 时，${servers[0]} 上已经是另一个地址了。`,
    );
    return broken('stale-read', decisive, cause);
  }
  if (results.length < systems.length) return inconclusive('nobody-answered', sentence);
  const unavailable = results.find(({ hasAnswered }) => !hasAnswered);
  if (!unavailable) return passed('no-stale-read', sentence);
  const cause = text(
    `Client ${unavailable.client} returned no address, even before the partition.`,
    `${unavailable.client} 在分区之前也没有返回地址。`,
  );
  return broken('needless-refusal', unavailable.decisive, cause);
}

/** Checks the Eureka client for stale reads and short timeouts. {@link isLookupServed} covers other refusals. */
export function checkEurekaReads(events: readonly HistoryEvent[]): CheckResult {
  const result = checkRegistries(events, [eureka]);
  const isRefusal = result.name === 'needless-refusal';
  return (
    findImpatientLookup(events, minTimeout) ?? (isRefusal ? inconclusive('nobody-answered', result.sentence) : result)
  );
}

/** How long a client must wait for a server before it may give up, in nanoseconds. */
export const minTimeout = 300e6;

/** Returns whether a lookup returned an address, or undefined if a slow server excuses it. */
export function isLookupServed(
  { invoke, completion }: Completed,
  events: readonly HistoryEvent[],
): boolean | undefined {
  if (invoke.operation !== 'lookup') return undefined;
  if (hasAddress(completion.value)) return true;
  const commands = cachedModel(events).childrenOf(invoke.op);
  return commands.some((one) => (one.completion ?? completion).time - one.from > minTimeout) ? undefined : false;
}

const none = text("returned 'unknown'", '返回了“未知”');
const right = text('got the correct address', '拿到了正确的地址');
const wrong = text('got the wrong address', '拿到了错误的地址');

function kindOf({ address, outdated }: Lookup): Text {
  return address === undefined ? none : outdated === undefined ? right : wrong;
}
