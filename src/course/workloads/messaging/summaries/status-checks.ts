/** Reads the status checks and decisions for a half message, from calls to the lab's broker or RocketMQ commands. */

import type { Completion, Invoke } from '../../../../common/protocol/history.ts';
import { cachedIndex, childrenOf, type Operation, type Operations } from '../../../../common/run-model/operations.ts';
import { sqlOf } from '../../summaries/history-queries.ts';

export interface StatusCheck {
  readonly command: Operation;
  /** The event in which the broker asks. */
  readonly event: Invoke | Completion;
  /** The statements that the producer ran to find the answer. */
  readonly statements: readonly Operation[];
}

/** The producer's instruction to deliver or discard a half message. */
export interface Decision {
  readonly commits: boolean;
  readonly event: Invoke | Completion;
  /** The status check that the decision answers, if any. */
  readonly check: StatusCheck | undefined;
}

/** A RocketMQ producer polls for checks, so a check's statements are those that follow it in the same loop. */
const statementsByPoll = cachedIndex((operations) => {
  const byPoll = new Map<number, Operation[]>();
  const byLoop = new Map<number | undefined, Operation[]>();
  for (const command of operations.values()) {
    const { operation, op, parent } = command.invoke;
    if (sqlOf(command)) byLoop.get(parent)?.push(command);
    if (operation !== 'rocketmq.check') continue;
    const statements: Operation[] = [];
    byPoll.set(op, statements);
    byLoop.set(parent, statements);
  }
  return byPoll;
});

/** @param commands the commands that mention one order */
export function statusChecksIn(commands: readonly Operation[], operations: Operations): StatusCheck[] {
  return commands.flatMap((command): StatusCheck[] => {
    const { invoke, completion } = command;
    if (invoke.operation === 'rocketmq.check' && completion)
      return [{ command, event: completion, statements: statementsByPoll(operations).get(invoke.op) ?? [] }];
    if (invoke.operation !== 'call check') return [];
    const sent = childrenOf(operations, invoke.op).flatMap((handler) => childrenOf(operations, handler.invoke.op));
    return [{ command, event: invoke, statements: sent.filter(sqlOf) }];
  });
}

/** Returns the decisions that are known to have reached the broker, in order. */
export function decisionsIn(commands: readonly Operation[], checks: readonly StatusCheck[]): Decision[] {
  const answers = checks.flatMap((check): Decision[] => {
    const event = check.command.completion;
    const { state } = Object(event?.value);
    const isFinal = event?.type === 'ok' && (state === 'committed' || state === 'rolled-back');
    return isFinal ? [{ commits: state === 'committed', event, check }] : [];
  });
  const requests = commands.flatMap(({ invoke, completion }): Decision[] => {
    const verb = /^(?:call |rocketmq\.)(commit|rollback)$/.exec(invoke.operation)?.[1];
    if (!verb || completion?.type !== 'ok') return [];
    const check = Object(invoke.value).checks ? checks.findLast(({ event }) => event.time <= invoke.time) : undefined;
    return [{ commits: verb === 'commit', event: invoke, check }];
  });
  return [...answers, ...requests].sort((a, b) => a.event.time - b.event.time);
}

/** Returns whether a check did nothing but look for the order or its transaction record, without a lock, and found none. */
export function foundNoRow({ statements: [query, ...others] }: StatusCheck): boolean {
  if (!query || others.length > 0 || Object(query.completion?.value).rowCount !== 0) return false;
  return /^select\b[^;]*\bfrom\s+(orders|message_transaction)\b/i.test(sqlOf(query)) && !/lock/i.test(sqlOf(query));
}
