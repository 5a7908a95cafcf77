/** Compares the registries by how each lookup behaved during the partition, not by the product's reputation. */

import { formatList } from '../../common/text/formatting.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { type Claim, claim, type Summarizer } from '../../course/summarize-run.ts';
import {
  addressRow,
  ap,
  cp,
  type LookupContext,
  lookupContexts,
  lookupRow,
  noTradeOff,
  readOf,
} from '../../course/workloads/registry/lookup-context.ts';
import { lookupsOn } from './checker.ts';
import { eureka, type System, systems } from './registries.ts';

/** A way for a lookup to behave on a partitioned server. */
interface Behavior {
  readonly choice: 'CP' | 'AP';
  describe(names: Text): Text;
}

const refused: Behavior = {
  choice: 'CP',
  describe: ({ en, 'zh-cn': zh }) =>
    text(`${en} served no read without a quorum: ${cp.en}.`, `${zh} 失去多数派后不再处理读请求，这是 ${cp['zh-cn']}。`),
};
const servedStale: Behavior = {
  choice: 'AP',
  describe: ({ en, 'zh-cn': zh }) =>
    text(`${en} served an old local copy: ${ap.en}.`, `${zh} 用本地的旧副本响应，这是 ${ap['zh-cn']}。`),
};
const crossChecked: Behavior = {
  choice: 'CP',
  describe: ({ en, 'zh-cn': zh }) =>
    text(
      `${en} is AP (available but stale), but its client compared both servers and refused when they disagreed.`,
      `${zh} 本身是 AP（可用，但数据是旧的），但客户端比对了两台服务器，发现不一致就没有返回地址。`,
    ),
};

interface Result {
  readonly name: string;
  readonly lookup: LookupContext;
  readonly behavior: Behavior | undefined;
  readonly wrong: boolean;
}

export const summarize: Summarizer = (run) => {
  const { events, verdict } = run;
  const results = systems.flatMap((system): Result[] => {
    const lookups = lookupContexts(run, system, lookupsOn(events, system));
    const neverAnswered = verdict.name === 'needless-refusal' && lookups.every(({ address }) => address === undefined);
    const wrong = neverAnswered ? lookups[0] : lookups.find(({ outdated }) => outdated !== undefined);
    const lookup = wrong ?? lookups.findLast(({ partition }) => partition) ?? lookups.at(-1);
    return lookup
      ? [{ name: system.name, lookup, behavior: behaviorOf(system, lookup), wrong: wrong !== undefined }]
      : [];
  });
  const decisive = verdict.outcome === 'violated' ? results.find(({ wrong }) => wrong) : results.at(-1);
  if (!decisive) return undefined;
  const isExplained = verdict.name !== 'needless-refusal' && results.every(({ behavior }) => behavior);
  const rows = results.map(({ name, lookup, behavior, wrong }) => {
    const label = behavior
      ? text(
          `${name} ${behavior === crossChecked ? 'client ' : ''}(${behavior.choice})`,
          `${name} 查询（${behavior.choice}）`,
        )
      : text(`${name} lookup`, `${name} 查询`);
    return lookupRow(label, lookup, wrong);
  });
  const isUnpartitioned = !decisive.wrong && results.every(({ lookup }) => !lookup.partition);
  const fallback = isUnpartitioned ? noTradeOff : (verdict.cause ?? verdict.sentence);
  return {
    consequence: isExplained ? consequenceOf(results) : verdict.sentence,
    reason: isExplained ? explain(results) : [fallback],
    decisive: decisive.lookup.operation.completion,
    values: [addressRow(decisive.lookup), ...rows],
  };
};

function behaviorOf(system: System, lookup: LookupContext): Behavior | undefined {
  const { partition, address, outdated, answered, unanswered, replaced } = lookup;
  if (!partition || !replaced) return undefined;
  if (address !== undefined) return outdated && readOf(lookup, address) ? servedStale : undefined;
  if (system !== eureka) return unanswered.length > 0 ? refused : undefined;
  const lists = new Map(answered.map(({ invoke, completion }) => [invoke.service, JSON.stringify(completion?.value)]));
  return new Set(lists.values()).size > 1 ? crossChecked : undefined;
}

const namesOf = (results: readonly Result[]): Text => formatList(results.map(({ name }) => name));

function consequenceOf(results: readonly Result[]): Text {
  const [stale, safe] = [namesOf(results.filter(({ wrong }) => wrong)), namesOf(results.filter(({ wrong }) => !wrong))];
  if (!stale.en)
    return text(
      "No stale address: every client returned 'unknown' during the partition (CP).",
      '没有读到旧地址：分区期间，每个客户端都返回了“未知”（CP）。',
    );
  return joinSentences([
    text(`${stale.en} gave a stale address (AP).`, `${stale['zh-cn']} 给出了旧地址（AP）。`),
    ...(safe.en ? [text(`Lookups on ${safe.en} gave none (CP).`, `查询 ${safe['zh-cn']} 则没有得到地址（CP）。`)] : []),
  ]);
}

function explain(results: readonly Result[]): Claim[] {
  const trigger = claim(
    text(
      "The payments service moved, but each client's server was partitioned.",
      'payments 已经迁移，但每个客户端连的服务器都被分区隔离了。',
    ),
    ...results.map(({ lookup }) => lookup.partition),
  );
  const behaviors = [...Map.groupBy(results, ({ behavior }) => behavior)].flatMap(([behavior, group]) => {
    const reads = group.flatMap(({ lookup }) =>
      behavior === refused ? lookup.unanswered.slice(0, 1) : lookup.answered.slice(-2),
    );
    const responses = group.map(({ lookup }) => lookup.operation.completion);
    return behavior ? claim(behavior.describe(namesOf(group)), ...reads, ...responses) : [];
  });
  return [trigger, ...behaviors];
}
