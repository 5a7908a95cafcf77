/** Follows each order from the producer to the consumer, through a Redis stream, the lab's broker or RocketMQ. */

import type { Completion, Fault, Invoke, ServerState } from '../../../../common/protocol/history.ts';
import { childrenOf, type Operation, type Operations, operationsOf } from '../../../../common/run-model/operations.ts';
import { changesOf } from '../../../../common/run-model/row-changes.ts';
import type { CheckedRun } from '../../../summarize-run.ts';
import { sqlOf } from '../../summaries/history-queries.ts';
import type { Order } from '../stock-withdrawals.ts';
import { type FaultPeriod, faultOn, faultPeriods } from './faults.ts';
import { type Decision, decisionsIn, type StatusCheck, statusChecksIn } from './status-checks.ts';

export const [producer, consumer] = ['order-service', 'stock-service'] as const;

export interface OrderTrace extends Order {
  readonly request: Operation;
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
  readonly sends: readonly Operation[];
  /** The commands that sent a half message. */
  readonly prepares: readonly Operation[];
  readonly checks: readonly StatusCheck[];
  readonly decisions: readonly Decision[];
  /** The state in which the broker stopped checking the half message. */
  readonly givenUp: ServerState | undefined;
  /** The last state of a half message that was never resolved. */
  readonly unresolved: ServerState | undefined;
  readonly deliveries: readonly Completion[];
  /** The consumer's statements that mention the order. */
  readonly statements: readonly Operation[];
  readonly withdrawals: readonly ServerState[];
  readonly acknowledgment: Invoke | undefined;
}

export interface TracedRun extends CheckedRun {
  readonly operations: Operations;
  readonly faults: readonly FaultPeriod[];
  readonly orders: readonly OrderTrace[];
  /** The rows that mark messages as processed. */
  readonly inbox: readonly ServerState[];
}

const isSend = ({ invoke }: Operation): boolean =>
  invoke.operation === 'call send' ||
  (invoke.operation === 'redis.xadd' && [producer, 'relay'].includes(invoke.process));
const isPrepare = ({ invoke }: Operation): boolean => /^(call |rocketmq\.)prepare$/.test(invoke.operation);

export function traceOrders(run: CheckedRun): TracedRun {
  const operations = operationsOf(run.events);
  const faults = faultPeriods(run.events);
  const requests = childrenOf(operations, undefined).filter(({ invoke }) => invoke.operation === 'order');
  const changes = changesOf(run.events).map(({ state }) => state);
  const latest = new Map(changes.map((state) => [state.key, state]));
  const mentions = groupByOrder(requests, operations, changes);
  const orders = mentions.map(({ request, commands, states }): OrderTrace => {
    const rows = (table: string): ServerState[] => states.filter(({ key }) => key.startsWith(`${table}/`));
    const consumed = (pattern: RegExp): Operation[] =>
      commands.filter(({ invoke }) => invoke.process === consumer && pattern.test(invoke.operation));
    const checks = statusChecksIn(commands, operations);
    // A crash point pauses only the request that reaches it.
    const own = faults.filter(({ begin: { at } }) => !at || at.parent === request.invoke.op);
    // A producer may respond first and commit the message in the background.
    const pauses = own.flatMap(({ begin, end }) => (begin.at ? end : []));
    const until = Math.max(request.completion?.time ?? Number.POSITIVE_INFINITY, ...pauses);
    return {
      ...(request.invoke.value as Order),
      request,
      fault: faultOn(own, producer, request.invoke.time, until),
      row: rows('orders')[0],
      commit: commitIn(childrenOf(operations, request.invoke.op), new Set(commands)),
      outbox: rows('outbox')[0],
      record: rows('message_transaction').at(-1),
      sends: commands.filter(isSend),
      prepares: commands.filter(isPrepare),
      checks,
      decisions: decisionsIn(commands, checks),
      givenUp: states.find(({ key, cause }) => key.endsWith(':parked') || cause === 'given up'),
      unresolved: states.find((state) => /\bhalf\//.test(state.key) && latest.get(state.key) === state),
      deliveries: consumed(/\.(xread|xreadgroup|xrange|xclaim|xautoclaim|receive)$/).flatMap(({ completion }) =>
        completion?.type === 'ok' ? completion : [],
      ),
      statements: consumed(/^postgres\./),
      withdrawals: rows('withdrawal'),
      acknowledgment: consumed(/\.x?ack$/).find(({ completion }) => completion?.type === 'ok')?.invoke,
    };
  });
  const inbox = changes.filter(({ key, value }) => key.startsWith('inbox/') && value !== null);
  return { ...run, operations, faults, orders, inbox };
}

interface Mentions {
  readonly request: Operation;
  readonly commands: Operation[];
  readonly states: ServerState[];
}

/** Finds what mentions each order, by the ID of the order, its transaction, its half message or its stream entry. */
function groupByOrder(requests: readonly Operation[], operations: Operations, changes: ServerState[]): Mentions[] {
  const all = requests.map((request): Mentions => ({ request, commands: [], states: [] }));
  const byId = new Map<unknown, Mentions>(all.map((one) => [(one.request.invoke.value as Order).id, one]));
  const byRequest = new Map<unknown, Mentions>(all.map((one) => [one.request.invoke.op, one]));
  const mentionedIn = (value: unknown): Set<Mentions> =>
    new Set((JSON.stringify(value ?? '').match(/[\w-]+/g) ?? []).flatMap((word) => byId.get(word) ?? []));
  for (const command of operations.values()) {
    const { invoke, completion } = command;
    if (isPrepare(command) || isSend(command)) {
      const [owner = byRequest.get(invoke.parent)] = mentionedIn(invoke.value);
      const { transaction, key } = Object(invoke.value);
      const ids = isPrepare(command) ? [transaction ?? key, Object(completion?.value).half] : [completion?.value];
      for (const id of ids) if (owner) byId.set(id, owner);
    }
  }
  for (const command of operations.values()) {
    const { invoke, completion } = command;
    const isRead = /\.(xread|xrange|xclaim|xautoclaim|receive|check)/.test(invoke.operation);
    // XAUTOCLAIM also returns a cursor, which is the ID of an entry that it did not deliver.
    const result = invoke.operation === 'redis.xautoclaim' ? Object(completion?.value)[1] : completion?.value;
    for (const one of mentionedIn(isRead ? result : invoke.value)) one.commands.push(command);
  }
  for (const state of changes) for (const one of mentionedIn(state.value)) one.states.push(state);
  return all;
}

function commitIn(commands: readonly Operation[], mentioning: ReadonlySet<Operation>): Invoke | undefined {
  const insert = commands.findLastIndex((one) => mentioning.has(one) && /\binto\s+orders\b/i.test(sqlOf(one)));
  if (insert < 0) return undefined;
  const boundary = commands.slice(0, insert).findLast((one) => /^(begin|start|commit)\b/i.test(sqlOf(one)));
  const isCommit = (one: Operation): boolean => /^commit\b/i.test(sqlOf(one));
  return (!boundary || isCommit(boundary) ? commands[insert] : commands.slice(insert).find(isCommit))?.invoke;
}

/** Returns whether the producer had not yet tried to commit the order at the time of an event. */
export function isBeforeCommit({ commit, row }: OrderTrace, { time }: { readonly time: number }): boolean {
  return commit ? time < commit.time : !row;
}
