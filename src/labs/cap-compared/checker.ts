/** What each system's client said last, in one sentence; each is held against the word of its own system's servers. */

import { blame } from '../../checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../checkers/core/check-result.ts';
import { formatList } from '../../checkers/core/message-formatting.ts';
import { lastCommandOf, operationsOf } from '../../checkers/core/operations.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { type Lookup, lookupsOf } from '../../workloads/registry/lookup-history.ts';
import { systems as all, type System } from './registries.ts';

export function checkRegistries(events: readonly HistoryEvent[], systems: readonly System[] = all): CheckResult {
  const operations = operationsOf(events);
  const asked = systems.flatMap((system) => {
    const own = events.filter((event) => event.type !== 'state' || system.servers.includes(event.service));
    const lookups = lookupsOf(own, system).filter(({ client }) => client === system.client);
    const telling = lookups.find(({ outdated }) => outdated !== undefined) ?? lookups.at(-1);
    return telling ? [{ ...system, telling, hasAnswered: lookups.some(({ address }) => address !== undefined) }] : [];
  });
  const said = [...Map.groupBy(asked, ({ telling }) => kindOf(telling))].map(([words, alike]) => {
    const names = formatList(alike.map(({ name }) => name));
    return text(`On ${names.en} the client ${words.en}.`, `${names['zh-cn']} 的客户端${words['zh-cn']}。`);
  });
  const sentence = text(said.map(({ en }) => en).join(' '), said.map((one) => one['zh-cn']).join(''));
  const broken = (name: string, { op, from, outdated }: Lookup, cause: Text): CheckResult => ({
    ...{ outcome: 'violated', name, sentence, cause, operations: asked.map(({ telling }) => telling.op) },
    interval: { from: outdated ?? from, to: Math.max(...asked.map(({ telling }) => telling.to)) },
    ...blame(operations, lastCommandOf(operations, op)),
  });
  const stale = asked.find(({ telling }) => telling.outdated !== undefined);
  if (stale) {
    const { client, servers, telling } = stale;
    const cause = text(
      `${client} said ${telling.address} when ${servers[0]} had another address.`,
      `${client} 回答 ${telling.address} 时，${servers[0]} 上已经是另一个地址了。`,
    );
    return broken('stale-read', telling, cause);
  }
  if (asked.length < systems.length) return inconclusive('nobody-answered', sentence);
  const mute = asked.find(({ hasAnswered }) => !hasAnswered);
  if (!mute) return passed('no-stale-read', sentence);
  const cause = text(`${mute.client} did not know before the cut, either.`, `${mute.client} 在分区之前也说不知道。`);
  return broken('needless-refusal', mute.telling, cause);
}

const none = text('said that it did not know', '如实回答“不知道”');
const right = text('got the right address', '拿到了正确的地址');
const wrong = text('got a wrong address', '拿到了错的地址');

function kindOf({ address, outdated }: Lookup): Text {
  return address === undefined ? none : outdated === undefined ? right : wrong;
}
