/** Whether the order service knows in the end what each payment has become, and has shipped the books that are paid for. */

import { blame, blameCommands } from '../../checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../checkers/core/check-result.ts';
import { allOf } from '../../checkers/core/combine-checks.ts';
import { lastCommandOf, type Operation, type Operations, operationsOf } from '../../checkers/core/operations.ts';
import { changesOf, commandOf, lastStates } from '../../checkers/core/row-changes.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { findFalseSuccess } from './false-success-checker.ts';
import { receiver, sender } from './harness.ts';
import { attemptsOf, checkRetries } from './retry-checker.ts';
import { checkShipments } from './shipment-checker.ts';
import { orderIn, paymentIn, statusLabels } from './tables.ts';

export function checkNotifications(events: readonly HistoryEvent[]): CheckResult {
  return findFalseSuccess(events) ?? allOf(checkAgreement(events), checkShipments(events));
}

/** The same, and nobody was told too often of anything. */
export function checkWithRetries(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkRetries(events), checkNotifications(events));
}

/** A query that throws where nothing has failed leaves out all orders after that one. */
export function findFailedReconcile(events: readonly HistoryEvent[]): CheckResult | undefined {
  if (events.some(({ type }) => type === 'fault')) return undefined;
  const operations = operationsOf(events);
  const query = [...operations.values()].findLast(({ invoke }) => invoke.operation === 'reconcile');
  if (!query?.completion || query.completion.type === 'ok') return undefined;
  const { op } = query.invoke;
  // On a busy machine a call may have had no answer in time.
  if (operations.get(lastCommandOf(operations, op))?.completion?.type === 'info') return undefined;
  return {
    outcome: 'violated',
    name: 'never-succeeded',
    sentence: text(
      `The reconcile of ${receiver} throws again and again, though nothing has failed: it never gets past that order.`,
      `没有任何故障，${receiver} 的 reconcile 却一再抛异常：排在这笔订单后面的，永远查不到。`,
    ),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
  };
}

/** The last state of each payment is what the order service has of its order. */
function checkAgreement(events: readonly HistoryEvent[]): CheckResult {
  const last = lastStates(events);
  const payments = last.flatMap((state) => paymentIn(state) ?? []);
  if (payments.length === 0) return inconclusive('nothing-paid', text('Nothing was paid.', '什么都没有付款。'));
  const orders = Map.groupBy(last, (state) => orderIn(state)?.id);
  for (const { id, status } of payments) {
    const has = orders.get(id)?.[0];
    if (!has) {
      const sentence = text(`orders does not know ${id} any more.`, `orders 里已经没有 ${id} 了。`);
      return { outcome: 'violated', name: 'order-forgotten', sentence, operations: [] };
    }
    if (orderIn(has)?.status !== status) return explain(events, { id, status }, has);
  }
  const all = payments.map(({ id, status }) => ({
    en: `${id} is ${status}`,
    'zh-cn': `${id} ${statusLabels[status]['zh-cn']}`,
  }));
  const [en, zh] = [all.map((one) => one.en).join(' and '), all.map((one) => one['zh-cn']).join('，')];
  const sentence = text(`${receiver} knows that ${en}.`, `${receiver} 知道 ${zh}。`);
  return passed('services-agree', sentence);
}

type Paid = NonNullable<ReturnType<typeof paymentIn>>;

/** @param has the last that the database of the orders says of an order whose payment has become something else */
function explain(events: readonly HistoryEvent[], { id, status }: Paid, has: ServerState): CheckResult {
  const operations = operationsOf(events);
  const [is, believed] = [statusLabels[status], statusLabels[orderIn(has)?.status ?? 'placed']];
  const sentence = text(
    `accounts says that ${id} is ${is.en}, but orders says that it is ${believed.en}.`,
    `accounts 说 ${id} ${is['zh-cn']}，orders 却说它${believed['zh-cn']}。`,
  );
  const wrong = { outcome: 'violated', name: 'services-disagree', sentence } as const;

  const knew = changesOf(events).find(({ state }) => orderIn(state)?.id === id && orderIn(state)?.status === status);
  if (knew) {
    const undone = commandOf(operations, has);
    const [since, at] = [knew.state.time, has.time].map(formatDuration);
    return {
      ...wrong,
      cause: text(
        `${receiver} knew at ${since} that it is ${is.en}. At ${at} the older notice, '${believed.en}', changed that back.`,
        `${receiver} 在 ${since} 已经知道它${is['zh-cn']}，${at} 又照着更早的“${believed['zh-cn']}”通知改了回去。`,
      ),
      ...blameCommands(operations, undone),
      interval: { from: knew.state.time, to: has.time },
    };
  }

  const tries = attemptsOf(operations.values(), id, status);
  const paid = lastStates(events).find((state) => paymentIn(state)?.id === id);
  const latest = tries.at(-1) ?? (paid && commandOf(operations, paid));
  const from = latest?.invoke.time ?? has.time;
  const idle = tries.length > 1 ? idleReconcile(operations, id) : undefined;
  if (idle) return { ...wrong, ...idle, interval: { from, to: Math.max(from, events.at(-1)?.time ?? from) } };
  const taken = tries.find(({ completion }) => completion?.type === 'ok');
  const guilty = taken ? answeredBy(operations, taken) : latest?.invoke.op;
  return {
    ...wrong,
    cause: taken ? takenForNothing(taken) : givenUp(events, tries),
    operations: latest?.invoke.parent === undefined ? [] : [latest.invoke.parent],
    ...(guilty === undefined ? {} : blame(operations, guilty)),
    interval: { from, to: Math.max(from, events.at(-1)?.time ?? from) },
  };
}

/** The sender may give up, for the receiver asks in the end: one that was to do so, and called nobody about this order. */
function idleReconcile(operations: Operations, id: string): Pick<CheckResult, 'cause' | 'operations'> | undefined {
  const all = [...operations.values()];
  const reconcile = all.findLast(({ invoke }) => invoke.process === receiver && invoke.operation === 'reconcile');
  const asks = ({ invoke: { process, service, value } }: Operation): boolean =>
    process === receiver && service === sender && JSON.stringify(value).includes(`"${id}"`);
  if (!reconcile || all.some(asks)) return undefined;
  const cause = text(
    `${sender} may give up after some tries. Then ${receiver} has to ask, but its reconcile did not ask about ${id}.`,
    `${sender} 试过几次后可以放弃，接下来该由 ${receiver} 主动去问；可它的 reconcile 没有问过 ${id} 的情况。`,
  );
  return { cause, operations: [reconcile.invoke.op] };
}

/** The last command of whoever answered a call; the call itself where it had none. */
function answeredBy(operations: Operations, { invoke: { op } }: Operation): number {
  const answer = [...operations.values()].find(({ invoke }) => invoke.parent === op)?.invoke.op;
  const last = answer === undefined ? op : lastCommandOf(operations, answer);
  return last === answer ? op : last;
}

function takenForNothing({ invoke, completion }: Operation): Text {
  const at = formatDuration(completion?.time ?? invoke.time);
  return text(
    `${receiver} answered at ${at} that all was well, but had done nothing: so nobody told it again.`,
    `${receiver} 在 ${at} 应答了成功，其实什么也没做：这样就不会再有人通知它了。`,
  );
}

function givenUp(events: readonly HistoryEvent[], tries: readonly Operation[]): Text {
  const last = tries.at(-1);
  if (!last) return text(`${receiver} was never told.`, `从来没有人通知过 ${receiver}。`);
  const { time } = last.invoke;
  const at = formatDuration(time);
  const often =
    tries.length === 1
      ? text(`once, at ${at}`, `只在 ${at} 通知过 ${receiver} 一次`)
      : text(`${tries.length} times, the last at ${at}`, `一共通知了 ${receiver} ${tries.length} 次，最后一次在 ${at}`);
  const answer =
    last.completion?.type === 'fail'
      ? text('was answered with an error', '对方返回了错误')
      : text('got no answer', '没等到应答');
  const died = events.some(
    (event) => event.type === 'life' && event.of === sender && event.phase === 'exit' && event.time > time,
  );
  const end = died
    ? text('had forgotten it when it was started again', '重启之后就忘了这件事')
    : text('did not try again', '就没有再试');
  return text(
    `${sender} told ${receiver} ${often.en}, ${answer.en}, and ${end.en}.`,
    `${sender} ${often['zh-cn']}，${answer['zh-cn']}，${end['zh-cn']}。`,
  );
}
