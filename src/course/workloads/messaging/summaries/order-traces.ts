/** Follows each order from the producer to the consumer, through a Redis stream, the lab's broker or RocketMQ. */

import { hasTrait } from '../../../../common/commands/traits.ts';
import type { Completion, Fault, Invoke, ServerState } from '../../../../common/protocol/history.ts';
import type { RunOperation } from '../../../../common/run-model/model-types.ts';
import { endOf, succeeded } from '../../../../common/run-model/operations.ts';
import { changesOf } from '../../../../common/run-model/row-changes.ts';
import type { RunModel } from '../../../../common/run-model/run-model.ts';
import { analyzeCommand } from '../../../../common/sql/analyze.ts';
import { matchesPhrase } from '../../../../common/sql/predicates.ts';
import type { CheckedRun } from '../../../summarize-run.ts';
import type { Order } from '../stock-withdrawals.ts';
import { faultOn } from './faults.ts';
import { type Decision, decisionsIn, type StatusCheck, statusChecksIn } from './status-checks.ts';

export const [producer, consumer] = ['order-service', 'stock-service'] as const;

export interface OrderTrace extends Order {
  readonly request: RunOperation;
  /** The fault that hit the producer during the request. */
  readonly fault: Fault | undefined;
  /** The order's row. Undefined if the order never committed. */
  readonly row: ServerState | undefined;
  /** The COMMIT of the order's transaction, or its INSERT in autocommit mode. */
  readonly commit: Invoke | undefined;
  readonly outbox: ServerState | undefined;
  /** The row that records the transaction's outcome for status checks. */
  readonly record: ServerState | undefined;
  /** The commands that sent an ordinary message. */
  readonly sends: readonly RunOperation[];
  /** The commands that sent a half message. */
  readonly prepares: readonly RunOperation[];
  readonly checks: readonly StatusCheck[];
  readonly decisions: readonly Decision[];
  /** The state in which the broker stopped checking the half message. */
  readonly givenUp: ServerState | undefined;
  /** The last state of a half message that was never resolved. */
  readonly unresolved: ServerState | undefined;
  readonly deliveries: readonly Completion[];
  /** The consumer's statements that mention the order. */
  readonly statements: readonly RunOperation[];
  readonly withdrawals: readonly ServerState[];
  readonly acknowledgment: Invoke | undefined;
}

export interface TracedRun extends CheckedRun {
  readonly orders: readonly OrderTrace[];
  /** The rows that mark messages as processed. */
  readonly inbox: readonly ServerState[];
}

const isSend = ({ name, process }: RunOperation): boolean =>
  name === 'call send' || (name === 'redis.xadd' && [producer, 'relay'].includes(process));
const isPrepare = ({ name }: RunOperation): boolean => /^(call |rocketmq\.)prepare$/.test(name);

export function traceOrders(run: CheckedRun): TracedRun {
  const { events, model } = run;
  const changes = changesOf(events).map(({ state }) => state);
  const latest = new Map(changes.map((state) => [state.key, state]));
  const orders = groupByOrder(model, changes).map(({ request, commands, states }): OrderTrace => {
    const rows = (table: string): ServerState[] => states.filter(({ key }) => key.startsWith(`${table}/`));
    const consumed = commands.filter(({ process }) => process === consumer);
    const checks = statusChecksIn(commands, model);
    // A crash point pauses only the request that reaches it.
    const own = model.faults.filter(({ at }) => !at || at.parent === request.invoke.op);
    // A producer may respond first and commit the message in the background.
    const pauses = own.flatMap(({ at, to }) => (at ? to : []));
    const insert = commands.findLast(
      (one) => one.parent === request.op && matchesPhrase(analyzeCommand(one.invoke), 'into orders'),
    );
    return {
      ...(request.invoke.value as Order),
      request,
      fault: faultOn(own, producer, request.from, Math.max(endOf(request), ...pauses)),
      row: rows('orders')[0],
      commit: insert && model.commitOf(insert)?.invoke,
      outbox: rows('outbox')[0],
      record: rows('message_transaction').at(-1),
      sends: commands.filter(isSend),
      prepares: commands.filter(isPrepare),
      checks,
      decisions: decisionsIn(commands, checks),
      givenUp: states.find(({ key, cause }) => key.endsWith(':parked') || cause === 'given up'),
      unresolved: states.find((state) => /\bhalf\//.test(state.key) && latest.get(state.key) === state),
      deliveries: consumed.flatMap(({ name, completion }) =>
        hasTrait(name, 'delivers') && completion?.type === 'ok' ? completion : [],
      ),
      statements: consumed.filter(({ name }) => name.startsWith('postgres.')),
      withdrawals: rows('withdrawal'),
      acknowledgment: consumed.find((one) => /\.x?ack$/.test(one.name) && succeeded(one))?.invoke,
    };
  });
  const inbox = changes.filter(({ key, value }) => key.startsWith('inbox/') && value !== null);
  return { ...run, orders, inbox };
}

interface Mentions {
  readonly request: RunOperation;
  readonly commands: RunOperation[];
  readonly states: ServerState[];
}

/** Finds what mentions each order, by the ID of the order, its transaction, its half message or its stream entry. */
function groupByOrder(model: RunModel, changes: ServerState[]): Mentions[] {
  const all = model.named('order').map((request): Mentions => ({ request, commands: [], states: [] }));
  const byId = new Map<unknown, Mentions>(all.map((one) => [(one.request.invoke.value as Order).id, one]));
  const byRequest = new Map<unknown, Mentions>(all.map((one) => [one.request.invoke.op, one]));
  const mentionedIn = (value: unknown): Set<Mentions> =>
    new Set((JSON.stringify(value ?? '').match(/[\w-]+/g) ?? []).flatMap((word) => byId.get(word) ?? []));
  for (const command of model.commands.filter((one) => isPrepare(one) || isSend(one))) {
    const [owner = byRequest.get(command.parent)] = mentionedIn(command.args);
    const { transaction, key } = Object(command.args);
    const ids = isPrepare(command) ? [transaction ?? key, Object(command.reply).half] : [command.reply];
    for (const id of ids) if (owner) byId.set(id, owner);
  }
  for (const command of model.commands) {
    const isRead = hasTrait(command.name, 'delivers') || command.name === 'rocketmq.check';
    // XAUTOCLAIM also returns a cursor, which is the ID of an entry that it did not deliver.
    const result = command.name === 'redis.xautoclaim' ? Object(command.reply)[1] : command.reply;
    for (const one of mentionedIn(isRead ? result : command.args)) one.commands.push(command);
  }
  for (const state of changes) for (const one of mentionedIn(state.value)) one.states.push(state);
  return all;
}

/** Returns whether the producer had not yet tried to commit the order at the time of an event. */
export function isBeforeCommit({ commit, row }: OrderTrace, { time }: { readonly time: number }): boolean {
  return commit ? time < commit.time : !row;
}
