/** Checks delivery, per-key order and parking for any mix of customers, poison messages and faults. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { text } from '../../common/protocol/text.ts';
import { type Operation, operationsOf } from '../../common/run-model/operations.ts';
import { commandOf, lastStates } from '../../common/run-model/row-changes.ts';
import { committedOrders, type Order, withdrawalIn } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { blameCommands } from '../../engine/checkers/core/blame.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { checkKeyOrder } from '../../engine/checkers/messaging/per-key-order.ts';
import { checkPoisonMessage } from '../../engine/checkers/messaging/poison-message.ts';
import { checkDelivery } from './checker.ts';
import { orderIdIn, parked, unhandledOrders } from './harness.ts';

type Events = readonly HistoryEvent[];
type OutboxRow = { readonly id: number; readonly key: string; readonly number: number; readonly payload: string };

/** The number of failures before which a valid message must not be parked. */
const maxFailures = 5;

const isPoison = ({ item }: Order): boolean => item === 'map';

export function checkConsumer(events: Events): CheckResult {
  const states = lastStates(events);
  const [first] = unhandledOrders(states);
  const result = checkDelivery(events, () =>
    committedOrders(events).map((one) => ({ ...one, certain: one.id === first?.id })),
  );
  if (result.outcome !== 'violated')
    return findOvertaking(events, states) ?? findEarlyParking(events, states) ?? findDropped(events, states) ?? result;
  if (result.name !== 'missing-effect' || !first || !isPoison(first)) return result;
  const sentence = text(
    `${first.id} was committed, but its message was neither processed nor parked.`,
    `${first.id} 下单成功了，它的消息却既没有生效，也没有转入死信。`,
  );
  return { ...result, sentence };
}

function findOvertaking(events: Events, states: readonly ServerState[]): CheckResult | undefined {
  const rows = states.flatMap((state) => rowOf<OutboxRow>('outbox', state) ?? []).sort((a, b) => a.id - b.id);
  const withdrawn = new Set(states.map((state) => withdrawalIn(state)?.id));
  for (const queue of Map.groupBy(rows, ({ key }) => key).values()) {
    // Concurrent orders can get their row IDs and their numbers in opposite orders. Either order is then valid.
    if (queue.some(({ number }, i) => number < (queue[i - 1]?.number ?? 0))) continue;
    const ids = queue.map(({ payload }) => orderIdIn(payload));
    const swapped = checkKeyOrder(events, withdrawalIn, ids);
    if (swapped) {
      // After a fault, concurrency is not the only possible cause.
      const { cause: _, ...observed } = swapped;
      return events.some((event) => event.type === 'fault' && event.fault !== 'stop') ? observed : swapped;
    }
    const poison = ids.find((id) => !withdrawn.has(id));
    if (poison === undefined) continue;
    const behind = ids.slice(ids.indexOf(poison) + 1);
    const result = checkPoisonMessage(events, { effect: withdrawalIn, poison, behind, others: [], parked });
    if (result.name === 'poison-overtaken') return result;
  }
  return undefined;
}

/** Finds a valid message that was parked although the whole run had too few failures to justify it. */
function findEarlyParking(events: Events, states: readonly ServerState[]): CheckResult | undefined {
  const faults = events.flatMap((event) => (event.type === 'fault' && event.phase === 'begin' ? event.fault : []));
  const errors = events.filter((event) => (event.type === 'fail' || event.type === 'info') && event.service);
  // Attempts that cannot connect during an outage send no command, so they cannot be counted.
  if (faults.includes('cut') || errors.length + faults.filter((kind) => kind !== 'stop').length >= maxFailures)
    return undefined;
  const orders = states.flatMap((state) => rowOf<Order>('orders', state) ?? []);
  const poisoned = new Set(orders.filter(isPoison).map(({ customer }) => customer));
  const valid = new Set<unknown>(orders.flatMap(({ id, customer }) => (poisoned.has(customer) ? [] : id)));
  const row = states.find((state) => valid.has(parked(state)?.id));
  if (!row) return undefined;
  const [id, operations] = [parked(row)?.id, operationsOf(events)];
  const sentence = text(
    `The message for ${id} is valid, but it was parked before it had failed ${maxFailures} times.`,
    `${id} 的消息本身没有问题，还没失败满 ${maxFailures} 次就被转入了死信。`,
  );
  return {
    outcome: 'violated',
    name: 'parked-early',
    sentence,
    ...blameCommands(operations, commandOf(operations, row)),
  };
}

/** Finds a message behind a parked one that was acknowledged without being applied or stored. */
function findDropped(events: Events, states: readonly ServerState[]): CheckResult | undefined {
  const withdrawn = new Set(states.map((state) => withdrawalIn(state)?.id));
  const stored = states.filter(({ key }) => key.startsWith('inbox_trouble/'));
  const operations = operationsOf(events);
  const commands = [...operations.values()].filter(({ completion }) => completion?.type === 'ok');
  const acknowledgmentOf = ({ completion }: Operation): Operation | undefined =>
    commands.find(
      ({ invoke }) => invoke.operation === 'redis.xack' && [invoke.value].flat(2).includes(completion?.value),
    );
  const orders = states.flatMap((state) => rowOf<Order>('orders', state) ?? []);
  const dead = new Set(states.map((state) => parked(state)?.id));
  const blockedKeys = new Set(orders.flatMap(({ id, customer }) => (dead.has(id) ? customer : [])));
  for (const { id } of orders.filter(({ id, customer }) => blockedKeys.has(customer) && !withdrawn.has(id))) {
    const mention = new RegExp(`${id}(?![\\d-])`);
    if (stored.some(({ value }) => mention.test(value ?? ''))) continue;
    const own = commands.filter(({ invoke }) => mention.test(JSON.stringify(invoke.value) ?? ''));
    // The run can end before the observer reports the row.
    if (own.some(({ invoke }) => String(invoke.value).includes('inbox_trouble'))) continue;
    const acknowledgments = own.filter(({ invoke }) => invoke.operation === 'redis.xadd').map(acknowledgmentOf);
    if (acknowledgments.length === 0 || acknowledgments.includes(undefined)) continue;
    const sentence = text(
      `The message for ${id} was blocked by a parked message, and was acknowledged without being stored in inbox_trouble.`,
      `${id} 的消息被一条死信阻塞，却没有存入 inbox_trouble 就被确认了。`,
    );
    return {
      outcome: 'violated',
      name: 'blocked-message-dropped',
      sentence,
      ...blameCommands(operations, acknowledgments[0]),
    };
  }
  return undefined;
}
