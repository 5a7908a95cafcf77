/** Checks delivery, per-key order and parking for any mix of customers, poison messages and faults. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { type Operation, succeeded } from '../../common/run-model/operations.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { mentionsId } from '../../common/run-model/run-queries.ts';
import { text } from '../../common/text/text.ts';
import { committedOrders, type Order, withdrawalIn } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { checkWithdrawals } from '../../course/workloads/messaging/withdrawal-checker.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { blameCommands, blameWrites } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, violated } from '../../engine/checkers/core/check-result.ts';
import { checkKeyOrder } from '../../engine/checkers/messaging/per-key-order.ts';
import { checkPoisonMessage } from '../../engine/checkers/messaging/poison-message.ts';
import { orderIdIn, parked, unhandledOrders } from './harness.ts';
import { isPoison, maxFailures } from './model.ts';

type OutboxRow = { readonly id: number; readonly key: string; readonly number: number; readonly payload: string };

export function checkConsumer(events: readonly HistoryEvent[]): CheckResult {
  const states = lastStates(events);
  const [first] = unhandledOrders(states);
  const result = checkWithdrawals(events, () =>
    committedOrders(events).map((one) => ({ ...one, certain: one.id === first?.id })),
  );
  const run = runModelOf(events);
  if (result.outcome !== 'violated')
    return findOvertaking(run, states) ?? findEarlyParking(run, states) ?? findDropped(run, states) ?? result;
  if (result.name !== 'missing-effect' || !first || !isPoison(first)) return result;
  const sentence = text(
    `${first.id} was committed, but its message was neither processed nor parked.`,
    `${first.id} 下单成功了，它的消息却既没有生效，也没有转入死信。`,
  );
  return { ...result, sentence };
}

function findOvertaking(run: RunModel, states: readonly ServerState[]): CheckResult | undefined {
  const rows = states.flatMap((state) => rowOf<OutboxRow>('outbox', state) ?? []).sort((a, b) => a.id - b.id);
  const withdrawn = new Set(states.map((state) => withdrawalIn(state)?.id));
  for (const queue of Map.groupBy(rows, ({ key }) => key).values()) {
    // Concurrent orders can get their row IDs and their numbers in opposite orders. Either order is then valid.
    if (queue.some(({ number }, i) => number < (queue[i - 1]?.number ?? 0))) continue;
    const ids = queue.map(({ payload }) => orderIdIn(payload));
    const swapped = checkKeyOrder(run.received, withdrawalIn, ids);
    if (swapped) {
      // After a fault, concurrency is not the only possible cause.
      const { cause: _, ...observed } = swapped;
      return run.faults.some(({ kind }) => kind !== 'stop') ? observed : swapped;
    }
    const poison = ids.find((id) => !withdrawn.has(id));
    if (poison === undefined) continue;
    const behind = ids.slice(ids.indexOf(poison) + 1);
    const result = checkPoisonMessage(run.received, { effect: withdrawalIn, poison, behind, others: [], parked });
    if (result.name === 'poison-overtaken') return result;
  }
  return undefined;
}

/** Finds a valid message that was parked although the whole run had too few failures to justify it. */
function findEarlyParking(run: RunModel, states: readonly ServerState[]): CheckResult | undefined {
  const orders = states.flatMap((state) => rowOf<Order>('orders', state) ?? []);
  const poisons = orders.filter(isPoison);
  const errors = run.commands.filter(
    (one) => (one.outcome === 'fail' || one.outcome === 'info') && !poisons.some(({ id }) => mentionsId(one, id)),
  );
  // A rejection is already among the errors.
  const faults = run.faults.map(({ kind }) => kind).filter((kind) => kind !== 'stop' && kind !== 'reject');
  // Attempts that cannot connect during an outage send no command, so they cannot be counted.
  if (faults.includes('cut') || errors.length + faults.length >= maxFailures) return undefined;
  const withdrawn = new Set(states.map((state) => withdrawalIn(state)?.id));
  const isBlocked = ({ id, customer }: Order): boolean =>
    !withdrawn.has(id) && poisons.some((poison) => poison.customer === customer);
  const valid = new Set<unknown>(orders.flatMap((one) => (isBlocked(one) ? [] : one.id)));
  const row = states.find((state) => valid.has(parked(state)?.id));
  if (!row) return undefined;
  const id = parked(row)?.id ?? row.key;
  const sentence = text(
    `The message for ${id} is valid, but it was parked before it had failed ${maxFailures} times.`,
    `${id} 的消息本身没有问题，还没失败满 ${maxFailures} 次就被转入了死信。`,
  );
  return violated('parked-early', sentence, { ...blameWrites(run, row), ids: [id] });
}

/** Finds a message behind a parked one that was acknowledged without being applied or stored. */
function findDropped(run: RunModel, states: readonly ServerState[]): CheckResult | undefined {
  const withdrawn = new Set(states.map((state) => withdrawalIn(state)?.id));
  const stored = states.filter(({ key }) => key.startsWith('inbox_trouble/'));
  const commands = [...run.operations.values()].filter(succeeded);
  const writes = commands
    .filter(({ name, args }) => name === 'redis.xadd' || String(args).includes('inbox_trouble'))
    .map((command) => ({ ...command, json: JSON.stringify(command.args) ?? '' }));
  const acknowledgmentOf = ({ completion }: Operation): Operation | undefined =>
    commands.find((one) => one.name === 'redis.xack' && [one.args].flat(2).includes(completion?.value));
  const orders = states.flatMap((state) => rowOf<Order>('orders', state) ?? []);
  const dead = new Set(states.map((state) => parked(state)?.id));
  const blockedKeys = new Set(orders.flatMap(({ id, customer }) => (dead.has(id) ? customer : [])));
  for (const { id } of orders.filter(({ id, customer }) => blockedKeys.has(customer) && !withdrawn.has(id))) {
    const mention = new RegExp(`${id}(?![\\d-])`);
    if (stored.some(({ value }) => mention.test(value ?? ''))) continue;
    const own = writes.filter(({ json }) => mention.test(json));
    // The run can end before the observer reports the row.
    if (own.some(({ args }) => String(args).includes('inbox_trouble'))) continue;
    const acknowledgments = own.filter(({ name }) => name === 'redis.xadd').map(acknowledgmentOf);
    if (acknowledgments.length === 0 || acknowledgments.includes(undefined)) continue;
    const sentence = text(
      `The message for ${id} was blocked by a parked message, and was acknowledged without being stored in inbox_trouble.`,
      `${id} 的消息被一条死信阻塞，却没有存入 inbox_trouble 就被确认了。`,
    );
    return violated('blocked-message-dropped', sentence, { ...blameCommands(run, acknowledgments[0]), ids: [id] });
  }
  return undefined;
}
