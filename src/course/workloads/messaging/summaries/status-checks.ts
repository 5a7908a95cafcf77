/** Reads the status checks and decisions for a half message, from calls to the lab's broker or RocketMQ commands. */

import type { Completion, Invoke } from '../../../../common/protocol/history.ts';
import type { RunOperation } from '../../../../common/run-model/model-types.ts';
import type { RunModel } from '../../../../common/run-model/run-model.ts';
import { rowCountOf, sqlOf } from '../../../../common/run-model/sql-commands.ts';
import { analyzeCommand } from '../../../../common/sql/analyze.ts';

export interface StatusCheck {
  readonly command: RunOperation;
  /** The event in which the broker asks. */
  readonly event: Invoke | Completion;
  /** The statements that the producer ran to find the answer. */
  readonly statements: readonly RunOperation[];
}

/** The producer's instruction to deliver or discard a half message. */
export interface Decision {
  readonly commits: boolean;
  readonly event: Invoke | Completion;
  /** The status check that the decision answers, if any. */
  readonly check: StatusCheck | undefined;
}

/** A RocketMQ producer polls for checks, so a check's statements are those that follow it in the same loop. */
function statementsAfter(model: RunModel, poll: RunOperation): RunOperation[] {
  const loop = model.childrenOf(poll.parent);
  const later = loop.slice(loop.indexOf(poll) + 1);
  const next = later.findIndex(({ name }) => name === poll.name);
  return later.slice(0, next < 0 ? undefined : next).filter(sqlOf);
}

/** @param commands the commands that mention one order */
export function statusChecksIn(commands: readonly RunOperation[], model: RunModel): StatusCheck[] {
  return commands.flatMap((command): StatusCheck[] => {
    const { invoke, completion } = command;
    if (invoke.operation === 'rocketmq.check' && completion)
      return [{ command, event: completion, statements: statementsAfter(model, command) }];
    if (invoke.operation !== 'call check') return [];
    const sent = model.childrenOf(command).flatMap((handler) => model.childrenOf(handler));
    return [{ command, event: invoke, statements: sent.filter(sqlOf) }];
  });
}

/** Returns the decisions that are known to have reached the broker, in order. */
export function decisionsIn(commands: readonly RunOperation[], checks: readonly StatusCheck[]): Decision[] {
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
  if (!query || others.length > 0 || rowCountOf(query) !== 0) return false;
  const { words, reads, text: sql } = analyzeCommand(query.invoke);
  const readsOutcome = reads.includes('orders') || reads.includes('message_transaction');
  return words[0] === 'SELECT' && readsOutcome && !/lock/i.test(sql);
}
