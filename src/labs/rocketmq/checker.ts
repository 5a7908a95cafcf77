/** Whether each order that was committed has taken one book out of the stock, and what the broker did on the way there. */
import { blame, type Explanation } from '../../checkers/core/blame.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import type { Miscount } from '../../checkers/messaging/exactly-once.ts';
import { checkUnfinished } from '../../checkers/transactions/unfinished-work.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, Invoke } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { committedOrders } from '../../workloads/messaging/stock-withdrawals.ts';
import { checkWithdrawals } from '../../workloads/messaging/withdrawal-checker.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import type { HalfMessage } from './harness.ts';

type Events = readonly HistoryEvent[];

export function checkDelivery(events: Events): CheckResult {
  const { result, miscount } = checkWithdrawals(events);
  if (miscount) return { ...result, ...explain(events, miscount) };
  const left = checkUnfinished(events, (state) => {
    const half = rowOf<HalfMessage>('half', state);
    return half && { id: half.key, what: text('a half message', '半消息') };
  });
  if (left.outcome === 'violated') return left;
  const byOrder = Map.groupBy(events, messageKeyOf);
  const [way] = committedOrders(events).flatMap(({ id }) => wayOf(byOrder.get(id) ?? [], id) ?? []);
  if (!way || result.outcome !== 'holds') return result;
  const { en, 'zh-cn': zh } = result.sentence;
  return { ...result, name: way.name, sentence: text(`${way.words.en} ${en}`, way.words['zh-cn'] + zh) };
}

/** The key of the message that a command or a broker state refers to. It is the order's ID. */
function messageKeyOf(event: HistoryEvent): string | undefined {
  if (event.type === 'state') return (rowOf<HalfMessage>('half', event) ?? rowOf<HalfMessage>('messages', event))?.key;
  return event.type === 'invoke' ? (event.value as HalfMessage | undefined)?.key : undefined;
}

/** What the broker has had of an order in a topic, at any time. */
function toldOf(events: Events, topic: 'half' | 'messages', id: string): HalfMessage[] {
  return events
    .flatMap((event) => (event.type === 'state' ? (rowOf<HalfMessage>(topic, event) ?? []) : []))
    .filter(({ key }) => key === id);
}

function sentOf(events: Events, command: 'commit' | 'rollback' | 'ack', id: string): Invoke | undefined {
  return events.find(
    (event): event is Invoke =>
      event.type === 'invoke' && event.operation === `rocketmq.${command}` && (event.value as HalfMessage).key === id,
  );
}

/** What was out of the ordinary on a message's way. */
function wayOf(events: Events, id: string): { name: string; words: Text } | undefined {
  const givenUp = toldOf(events, 'half', id).find(({ state }) => state === 'given up');
  const times = toldOf(events, 'messages', id).length;
  if (givenUp) {
    const words = text(
      `RocketMQ gave up on ${id} after ${givenUp.checks} checks, until a person had it ask again.`,
      `RocketMQ 回查 ${givenUp.checks} 次后放弃了 ${id}，靠人工让它重新回查才投递。`,
    );
    return { name: 'parked-until-answered', words };
  }
  if (sentOf(events, 'rollback', id)) {
    const words = text(
      `${id} was rolled back at RocketMQ, and a later commit delivered it all the same.`,
      `${id} 的半消息已经回滚，后到的 commit 照样把它投递了。`,
    );
    return { name: 'delivered-after-rollback', words };
  }
  if (times > 1) {
    const words = text(
      `RocketMQ delivered ${id} ${often(times)}, and the stock took it once.`,
      `RocketMQ 把 ${id} 投递了 ${times} 次，库存只处理了一次。`,
    );
    return { name: 'duplicate-ignored', words };
  }
  if (!(sentOf(events, 'commit', id)?.value as HalfMessage | undefined)?.checks) return undefined;
  const words = text(
    `RocketMQ got no commit for ${id}, asked back, and delivered it.`,
    `RocketMQ 没等到 ${id} 的结果，回查之后投递了。`,
  );
  return { name: 'delivered-by-check', words };
}

const often = (times: number): string => (times === 2 ? 'twice' : `${times} times`);

function explain(events: Events, miscount: Miscount): Partial<Explanation> {
  const { id } =
    miscount.kind === 'twice' ? miscount.first : miscount.kind === 'never' ? miscount.wanted : miscount.found;
  const because = (command: Invoke | undefined, words: (at: string) => Text): Partial<Explanation> | undefined =>
    command && { cause: words(formatDuration(command.time)), ...blame(operationsOf(events), command.op) };
  if (miscount.kind === 'twice') {
    const times = toldOf(events, 'messages', id).length;
    const how =
      times > 1
        ? text(
            `RocketMQ delivered it ${often(times)}, once for each commit`,
            `每个 commit 都会投递一次，RocketMQ 投递了 ${times} 次`,
          )
        : text('It was not acknowledged and came again', '消息没有确认，于是又来了一次');
    return { cause: text(`${how.en}; the stock did not know it again.`, `${how['zh-cn']}；库存没认出是同一条。`) };
  }
  if (miscount.kind === 'unwanted') {
    return (
      because(sentOf(events, 'commit', id), (at) =>
        text(`Its half message was committed at ${at}.`, `它的半消息却在 ${at} 被 commit 了。`),
      ) ?? {}
    );
  }
  return (
    because(sentOf(events, 'ack', id), (at) =>
      text(
        `Its message was acknowledged at ${at}, though its work was not done.`,
        `消息在 ${at} 就确认了，活却没有干。`,
      ),
    ) ??
    because(sentOf(events, 'rollback', id), (at) =>
      text(
        `Its half message was rolled back at ${at}, so RocketMQ never asked again.`,
        `它的半消息在 ${at} 被回滚，RocketMQ 从此不再回查。`,
      ),
    ) ?? {
      cause:
        toldOf(events, 'half', id).length > 0
          ? text('No check was answered, and RocketMQ gave up.', '回查一直没有得到回答，RocketMQ 放弃了。')
          : text('No message about it was ever sent.', '它的消息根本没有发出去。'),
    }
  );
}
