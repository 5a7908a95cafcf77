/**
 * Checks that stock was deducted exactly once for each committed order, and never for an uncommitted order. Also
 * explains the cause of any violation.
 */

import { formatDuration } from '../../common/protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { lastCommandOf, type Operation, type Operations, operationsOf } from '../../common/run-model/operations.ts';
import { checkWithdrawals } from '../../course/workloads/messaging/withdrawal-checker.ts';
import { blame, type Explanation } from '../../engine/checkers/core/blame.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import {
  checkUnfinished,
  findUnfinished,
  type OpenItemReader,
} from '../../engine/checkers/transactions/unfinished-work.ts';
import { type HalfMessage, halfMessageIn, halfMessagesOf, isSent } from './half-messages.ts';

/** A command that the producer sent to the broker, or the producer's response to a status check. */
interface Decision {
  readonly command: Operation;
  readonly time: number;
  readonly says: 'commit' | 'rollback' | 'send' | 'committed' | 'rolled-back' | 'unknown';
}

export function checkDelivery(events: readonly HistoryEvent[]): CheckResult {
  const { result, miscount } = checkWithdrawals(events);
  const operations = operationsOf(events);
  switch (miscount?.kind) {
    case 'never':
      return { ...result, ...whyNever(events, operations, miscount.wanted.id) };
    case 'unwanted':
      return { ...result, ...whyUnwanted(events, operations, miscount.found.id) };
    case 'twice':
      return result;
    default:
      return allOf(result, checkHalfMessages(events, operations));
  }
}

const openHalf: OpenItemReader = (state) => {
  const half = halfMessageIn(state);
  return half && { id: half.order, what: text('a half message', '半消息') };
};

/** Checks that no half message is left unresolved. */
function checkHalfMessages(events: readonly HistoryEvent[], operations: Operations): CheckResult {
  const result = checkUnfinished(events, openHalf);
  const [oldest] = findUnfinished(events, openHalf);
  const half = oldest && halfMessageIn(oldest.state);
  return half ? { ...result, ...whyOpen(operations, half) } : result;
}

/**
 * Runs `checkDelivery`. If a half message was parked after its last status check but was eventually resolved, the
 * verdict also states how long the message was parked.
 */
export function checkParkedDelivery(events: readonly HistoryEvent[]): CheckResult {
  const result = checkDelivery(events);
  const parked = events.find(
    (event): event is ServerState =>
      event.type === 'state' && event.key === '{messages}:parked' && event.value !== null,
  );
  const half = halfMessagesOf(events).find(({ id, gone }) => gone !== undefined && parked?.value?.includes(`"${id}"`));
  if (result.outcome !== 'holds' || !parked || half?.gone === undefined) return result;
  const length = formatDuration(half.gone - parked.time);
  const { sentence } = result;
  return {
    ...result,
    name: 'parked-until-answered',
    sentence: text(
      `The half message for ${half.order} was parked for ${length}, until the producer could report the transaction's status. ${sentence.en}`,
      `${half.order} 的半消息挂起了 ${length}，等到生产者能响应回查了才投递。${sentence['zh-cn']}`,
    ),
  };
}

function whyNever(events: readonly HistoryEvent[], operations: Operations, id: string): Partial<Explanation> {
  const half = halfMessagesOf(events).findLast(({ order }) => order === id);
  if (!half) {
    return isSent(events, id)
      ? {}
      : { cause: text('No message was ever sent for this order.', '它的消息根本没有发出去。') };
  }
  if (half.gone === undefined) return whyOpen(operations, half);
  const decision = decisionsOn(operations, half).findLast(({ says }) => says === 'rolled-back' || says === 'rollback');
  return decision ? because(operations, decision) : {};
}

function whyUnwanted(events: readonly HistoryEvent[], operations: Operations, id: string): Partial<Explanation> {
  const half = halfMessagesOf(events).findLast(({ order }) => order === id);
  const decision = half
    ? decisionsOn(operations, half).findLast(({ says }) => says === 'committed' || says === 'commit')
    : decisionsOf(operations).find(({ says, command }) => says === 'send' && mentions(command, id));
  return decision ? because(operations, decision) : {};
}

function whyOpen(operations: Operations, half: HalfMessage): Explanation {
  const decisions = decisionsOn(operations, half);
  const silent = decisions.filter(({ command }) => command.completion?.type !== 'ok').length;
  const last = decisions.at(-1);
  const prepared = [...operations.values()].find(
    ({ invoke, completion }) =>
      invoke.operation === 'call prepare' && (completion?.value as { half?: unknown } | undefined)?.half === half.id,
  );
  const blamed = last && blameFor(operations, last);
  return {
    cause: sentenceOn(decisions.length, silent),
    ...(blamed?.line || !prepared ? blamed : blame(operations, prepared.invoke.op)),
  };
}

/**
 * Describes the status checks for an unresolved half message.
 * @param silent the number of checks that got no response
 */
function sentenceOn(checks: number, silent: number): Text {
  const asked = checks === 1 ? 'One status check' : `${checks} status checks`;
  const times = text(`${asked} for the half message`, `它的半消息回查了 ${checks} 次`);
  if (silent === checks) {
    return text(
      `${times.en} got no response, so the broker stopped checking.`,
      `${times['zh-cn']}，都没有响应：broker 不再回查了。`,
    );
  }
  return silent === 0
    ? text(
        `${times.en} returned 'unknown', so the broker stopped checking.`,
        `${times['zh-cn']}，返回的都是 unknown：broker 不再回查了。`,
      )
    : text(
        `${times.en} returned 'unknown' or got no response, so the broker stopped checking.`,
        `${times['zh-cn']}，不是返回 unknown 就是没有响应：broker 不再回查了。`,
      );
}

function because(operations: Operations, decision: Decision): Explanation {
  return { cause: sentenceOf(decision), ...blameFor(operations, decision) };
}

function sentenceOf({ says, command, time }: Decision): Text {
  const at = formatDuration(time);
  const { process } = command.invoke;
  switch (says) {
    case 'send':
      return text(`${process} had already sent the message at ${at}.`, `${process} 在 ${at} 就把消息发出去了。`);
    case 'commit':
      return text(
        `${process} committed the half message at ${at}, so the broker delivered it.`,
        `${process} 在 ${at} 就让 broker 投递了消息。`,
      );
    case 'rollback':
      return text(
        `${process} rolled back the half message at ${at}, so the broker discarded it.`,
        `${process} 在 ${at} 让 broker 丢弃了半消息。`,
      );
    default: {
      const outcome = says === 'committed' ? text('delivered', '投递') : text('discarded', '丢弃');
      return text(
        `A status check returned '${says}' at ${at}, so the half message was ${outcome.en}.`,
        `${at} 的回查返回了 ${says}，半消息就被${outcome['zh-cn']}了。`,
      );
    }
  }
}

/**
 * Identifies the command that is responsible for a decision. If the decision came from a status check, the function
 * picks the last command sent by the producer's check handler.
 */
function blameFor(operations: Operations, { command, says }: Decision): Pick<Explanation, 'guilty' | 'line'> {
  const { op } = command.invoke;
  if (says === 'commit' || says === 'rollback' || says === 'send') return blame(operations, op);
  const answer = [...operations.values()].find(({ invoke }) => invoke.parent === op)?.invoke.op;
  if (answer === undefined) return {};
  const last = lastCommandOf(operations, answer);
  // If the handler sent no commands, omit the source line, because it would point to the broker's code.
  return last === answer ? { guilty: answer } : blame(operations, last);
}

function decisionsOn(operations: Operations, { id, transaction }: HalfMessage): Decision[] {
  return decisionsOf(operations).filter(({ command, says }) => {
    const { half, transaction: asked } = (command.invoke.value ?? {}) as { half?: unknown; transaction?: unknown };
    return says === 'commit' || says === 'rollback' ? half === id : asked === transaction;
  });
}

/**
 * Returns every decision about a message. A decision is either a status check result or a call to `send`, `commit` or
 * `rollback`.
 */
function decisionsOf(operations: Operations): Decision[] {
  return [...operations.values()].flatMap((command): Decision[] => {
    const { invoke, completion } = command;
    const callName = /^call (commit|rollback|send|check)$/.exec(invoke.operation)?.[1];
    if (callName === undefined) return [];
    if (callName !== 'check') return [{ command, time: invoke.time, says: callName as Decision['says'] }];
    const { state } = (completion?.type === 'ok' ? (completion.value ?? {}) : {}) as { state?: unknown };
    const says = state === 'committed' || state === 'rolled-back' ? state : 'unknown';
    return [{ command, time: completion?.time ?? invoke.time, says }];
  });
}

function mentions({ invoke }: Operation, id: string): boolean {
  return JSON.stringify(invoke.value ?? '')
    .replaceAll('\\', '')
    .includes(`"${id}"`);
}
