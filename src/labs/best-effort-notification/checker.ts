/** Checks that each order ends up in the same state as its payment, and that each paid order ships exactly once. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { lastCommandOf, type Operation, succeeded } from '../../common/run-model/operations.ts';
import { changesOf, lastStates } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { joinTexts, type Text, text } from '../../common/text/text.ts';
import { blame, blameOperation, blameWrites } from '../../engine/checkers/core/blame.ts';
import {
  type CheckResult,
  inconclusive,
  type Proof,
  passed,
  violated,
} from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { checkModel } from '../../engine/checkers/core/model/check-model.ts';
import { receiver, sender } from './harness.ts';
import { paymentModel } from './model.ts';
import { attemptsOf, checkRetries, findEndlessRetries } from './retry-checker.ts';
import { checkShipments } from './shipment-checker.ts';
import { orderIn, paymentIn, statusLabel } from './tables.ts';

export function checkNotifications(events: readonly HistoryEvent[]): CheckResult {
  const run = runModelOf(events);
  const result = allOf(checkAgreement(run), checkShipments(events));
  return result.outcome === 'violated' ? result : (findUnpaidUpdate(run) ?? checkModel(paymentModel, events) ?? result);
}

/** Runs `checkNotifications`, and also checks that retries are bounded and back off. */
export function checkWithRetries(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkRetries(events), checkNotifications(events));
}

/** Checks a run of the fault search. */
export function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const result = checkNotifications(events);
  return result.outcome === 'violated'
    ? result
    : (findFailedReconcile(runModelOf(events)) ?? findEndlessRetries(events) ?? result);
}

/**
 * Detects a `reconcile` operation that throws even though no fault was injected. The error prevents the remaining
 * orders from being reconciled.
 */
function findFailedReconcile(run: RunModel): CheckResult | undefined {
  if (run.faults.length > 0) return undefined;
  const query = run.named('reconcile').at(-1);
  if (!query?.completion || query.completion.type === 'ok') return undefined;
  const { op } = query;
  // On a busy machine, a call can time out even without a fault.
  if (run.operations.get(lastCommandOf(run.operations, op))?.completion?.type === 'info') return undefined;
  const sentence = text(
    `${receiver}'s reconcile operation keeps throwing even though no fault was injected, so it never reaches the remaining orders.`,
    `没有任何故障，${receiver} 的 reconcile 却一再抛异常：排在这笔订单后面的，永远查不到。`,
  );
  return violated('never-succeeded', sentence, blameOperation(run, op));
}

/** Checks that the final status of each order matches the final state of its payment. */
function checkAgreement(run: RunModel): CheckResult {
  const last = lastStates(run.received);
  const payments = last.flatMap((state) => paymentIn(state) ?? []);
  if (payments.length === 0) return inconclusive('nothing-paid', text('No payment was made.', '没有发生任何付款。'));
  const orders = Map.groupBy(last, (state) => orderIn(state)?.id);
  for (const { id, status } of payments) {
    const orderState = orders.get(id)?.[0];
    if (!orderState) {
      const sentence = text(`${id} is missing from the orders database.`, `orders 里已经没有 ${id} 了。`);
      return violated('order-forgotten', sentence, { ids: [id] });
    }
    if (orderIn(orderState)?.status !== status) return explain(run, { id, status }, orderState);
  }
  const all = [...Map.groupBy(payments, ({ status }) => status)].map(([status, group]) => {
    const ids = formatList(group.map(({ id }) => id));
    return text(`${ids.en} as ${status}`, `${ids['zh-cn']} ${statusLabel(status)['zh-cn']}`);
  });
  const { en, 'zh-cn': zh } = joinTexts(all, ' and ', '，');
  const sentence = text(`${receiver} correctly recorded ${en}.`, `${receiver} 的记录正确：${zh}。`);
  return passed('services-agree', sentence);
}

/** Finds an order whose status changed although it has no payment. */
function findUnpaidUpdate(run: RunModel): CheckResult | undefined {
  const last = lastStates(run.received);
  const paid = new Set(last.map((state) => paymentIn(state)?.id));
  for (const state of last) {
    const order = orderIn(state);
    if (!order || order.status === 'placed' || paid.has(order.id)) continue;
    const status = statusLabel(order.status);
    const sentence = text(
      `${order.id} has no payment, but its status is '${status.en}' in the orders database.`,
      `${order.id} 没有付款记录，在 orders 里却是${status['zh-cn']}。`,
    );
    return violated('services-disagree', sentence, { ...blameWrites(run, state), ids: [order.id] });
  }
  return undefined;
}

type Paid = NonNullable<ReturnType<typeof paymentIn>>;

/**
 * Explains why an order and its payment disagree.
 * @param orderState the final state of the order's row
 */
function explain(run: RunModel, { id, status }: Paid, orderState: ServerState): CheckResult {
  const [actual, recorded] = [statusLabel(status), statusLabel(orderIn(orderState)?.status ?? 'placed')];
  const sentence = text(
    `${id}'s status is '${actual.en}' in the accounts database but '${recorded.en}' in the orders database.`,
    `${id} 在 accounts 里${actual['zh-cn']}，在 orders 里却是${recorded['zh-cn']}。`,
  );
  const wrong = violated('services-disagree', sentence, { ids: [id], keys: [orderState.key] });

  const correctChange = changesOf(run.received).find(
    ({ state }) => orderIn(state)?.id === id && orderIn(state)?.status === status,
  );
  if (correctChange) {
    const [since, at] = [formatInstant(correctChange.state.time), formatInstant(orderState.time)];
    return {
      ...wrong,
      cause: text(
        `${receiver} applied an outdated '${recorded.en}' notification at ${at.en}. It had already marked the order as ${actual.en} at ${since.en}.`,
        `${receiver} 在${since['zh-cn']}已经知道它${actual['zh-cn']}，却在${at['zh-cn']}又照着更早的“${recorded['zh-cn']}”通知改了回去。`,
      ),
      ...blameWrites(run, orderState),
      interval: { from: correctChange.state.time, to: orderState.time },
    };
  }

  const attempts = attemptsOf(run.operations.values(), id, status);
  const paid = lastStates(run.received).find((state) => paymentIn(state)?.id === id);
  const latest = attempts.at(-1) ?? (paid && run.writeOf(paid));
  const from = latest?.invoke.time ?? orderState.time;
  const idle = attempts.length > 1 ? idleReconcile(run, id, paid?.time ?? 0) : undefined;
  const interval = { from, to: run.end };
  if (idle) return { ...wrong, ...idle, interval };
  const acknowledged = attempts.find(succeeded);
  const blamed = acknowledged ? answeredBy(run, acknowledged) : latest?.invoke.op;
  const cause = acknowledged ? describeEmptyAcknowledgment(acknowledged) : givenUp(run, attempts);
  const senders = latest?.invoke.parent === undefined ? [] : [latest.invoke.parent];
  return { ...wrong, cause, operations: senders, ...blame(run.operations, blamed), interval };
}

/**
 * Blames the `reconcile` operation if it never queried this order. The sender may stop retrying, so the receiver is
 * responsible for finding missed updates.
 * @param since the time of the payment's last change
 */
function idleReconcile(run: RunModel, id: string, since: number): Proof | undefined {
  const all = [...run.operations.values()].filter(({ from }) => from >= since);
  const reconcile = all.findLast((one) => one.process === receiver && one.name === 'reconcile');
  const isQuery = ({ invoke: { process, service, value } }: Operation): boolean =>
    process === receiver && service === sender && JSON.stringify(value).includes(`"${id}"`);
  if (!reconcile || all.some(isQuery)) return undefined;
  const cause = text(
    `${receiver}'s reconcile operation never queried ${id}. It must look for missed updates, because ${sender} may give up after a few attempts.`,
    `${receiver} 的 reconcile 没有查询过 ${id}。${sender} 重试几次后可以放弃，所以接收方必须主动查询。`,
  );
  return { cause, operations: [reconcile.op], actor: { process: receiver, operation: reconcile.name } };
}

/** Returns the last command sent by the call's handler, or the call itself if the handler sent no commands. */
function answeredBy(run: RunModel, call: Operation): number {
  const [handler] = run.childrenOf(call);
  return (run.childrenOf(handler).at(-1) ?? call).invoke.op;
}

function describeEmptyAcknowledgment({ invoke, completion }: Operation): Text {
  const at = formatInstant(completion?.time ?? invoke.time);
  return text(
    `${receiver} acknowledged the notification at ${at.en} without processing it, so the sender never retried.`,
    `${receiver} 在${at['zh-cn']}返回了成功，其实没有处理通知，发送方也就不再重试。`,
  );
}

function givenUp(run: RunModel, attempts: readonly Operation[]): Text {
  const last = attempts.at(-1);
  if (!last) return text(`${receiver} was never notified.`, `从未向 ${receiver} 发送过通知。`);
  const { time } = last.invoke;
  const at = formatInstant(time);
  const frequency =
    attempts.length === 1
      ? text(`once (at ${at.en})`, `只在${at['zh-cn']}通知过 ${receiver} 一次`)
      : text(
          `${attempts.length} times (the last attempt came at ${at.en})`,
          `一共通知了 ${receiver} ${attempts.length} 次，最后一次在${at['zh-cn']}发出`,
        );
  const answer =
    last.completion?.type === 'fail'
      ? text('received an error', '对方返回了错误')
      : text('received no response', '没收到响应');
  const crashed = run.exits.some((exit) => exit.of === sender && exit.time > time);
  if (!last.completion && !crashed) {
    return text(
      `${sender}'s notification was still in flight when the run ended. Store it as a pending row until it is acknowledged.`,
      `运行结束时，${sender} 的通知还在途中。通知得到确认之前，应当保存为一行 pending 记录。`,
    );
  }
  const end = crashed
    ? text('did not retry after it restarted', '重启之后没有再重试')
    : text('did not retry', '就没有再试');
  return text(
    `${sender} notified ${receiver} ${frequency.en}, ${answer.en}, and ${end.en}.`,
    `${sender} ${frequency['zh-cn']}，${answer['zh-cn']}，${end['zh-cn']}。`,
  );
}
