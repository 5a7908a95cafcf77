/**
 * Checks that stock was deducted exactly once for each committed order, and never for an uncommitted order. Also
 * explains the cause of any violation.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { asRow } from '../../common/run-model/json-rows.ts';
import type { Operation } from '../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { mentionsId } from '../../common/run-model/run-queries.ts';
import { formatElapsed, formatInstant } from '../../common/text/run-times.ts';
import { type Text, text } from '../../common/text/text.ts';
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
  readonly kind: 'commit' | 'rollback' | 'send' | 'committed' | 'rolled-back' | 'unknown';
}

export function checkDelivery(events: readonly HistoryEvent[]): CheckResult {
  const { result, miscount } = checkWithdrawals(events);
  const run = runModelOf(events);
  switch (miscount?.kind) {
    case 'never':
      return { ...result, ...whyNever(run, miscount.wanted.id) };
    case 'unwanted':
      return { ...result, ...whyUnwanted(run, miscount.found.id) };
    case 'twice':
      return result;
    default:
      return allOf(result, checkHalfMessages(run));
  }
}

const openHalf: OpenItemReader = (state) => {
  const half = halfMessageIn(state);
  return half && { id: half.order, what: text('a half message', '半消息') };
};

/** Checks that no half message is left unresolved. */
function checkHalfMessages(run: RunModel): CheckResult {
  const result = checkUnfinished(run.received, openHalf);
  const [oldest] = findUnfinished(run.received, openHalf);
  const half = oldest && halfMessageIn(oldest.state);
  return half ? { ...result, ...whyOpen(run, half) } : result;
}

/**
 * Runs `checkDelivery`. If a half message was parked after its last status check but was eventually resolved, the
 * verdict also states how long the message was parked.
 */
export function checkParkedDelivery(events: readonly HistoryEvent[]): CheckResult {
  const result = checkDelivery(events);
  const parked = runModelOf(events)
    .statesOf('{messages}:parked')
    .find(({ value }) => value !== null);
  const half = halfMessagesOf(events).find(({ id, gone }) => gone !== undefined && parked?.value?.includes(`"${id}"`));
  if (result.outcome !== 'holds' || !parked || half?.gone === undefined) return result;
  const length = formatElapsed('for …', parked.time, half.gone);
  const { sentence } = result;
  return {
    ...result,
    name: 'parked-until-answered',
    sentence: text(
      `The half message for ${half.order} was parked ${length.en}, until the producer could report the transaction's status. ${sentence.en}`,
      `${half.order} 的半消息一直挂起，${length['zh-cn']}，等到生产者能响应回查了才投递。${sentence['zh-cn']}`,
    ),
  };
}

function whyNever(run: RunModel, id: string): Partial<Explanation> {
  const half = halfMessagesOf(run.received).findLast(({ order }) => order === id);
  if (!half) {
    return isSent(run.received, id)
      ? {}
      : { cause: text('No message was ever sent for this order.', '它的消息根本没有发出去。') };
  }
  if (half.gone === undefined) return whyOpen(run, half);
  const decision = decisionsOn(run, half).findLast(({ kind }) => kind === 'rolled-back' || kind === 'rollback');
  return decision ? because(run, decision) : {};
}

function whyUnwanted(run: RunModel, id: string): Partial<Explanation> {
  const half = halfMessagesOf(run.received).findLast(({ order }) => order === id);
  const decision = half
    ? decisionsOn(run, half).findLast(({ kind }) => kind === 'committed' || kind === 'commit')
    : decisionsOf(run).find(({ kind, command }) => kind === 'send' && mentionsId(command, id));
  return decision ? because(run, decision) : {};
}

function whyOpen(run: RunModel, half: HalfMessage): Explanation {
  const decisions = decisionsOn(run, half);
  const silent = decisions.filter(({ command }) => command.completion?.type !== 'ok').length;
  const last = decisions.at(-1);
  const prepared = run.named('call prepare').find(({ reply }) => asRow(reply)?.['half'] === half.id);
  const blamed = last && blameFor(run, last);
  return {
    cause: sentenceOn(decisions.length, silent),
    ...(blamed?.line || !prepared ? blamed : blame(run.operations, prepared.op)),
  };
}

/**
 * Describes the status checks for an unresolved half message.
 * @param silent the number of checks that got no response
 */
function sentenceOn(checks: number, silent: number): Text {
  const asked = checks === 1 ? 'One status check' : `${checks} status checks`;
  const result =
    silent === checks
      ? text('got no response', '都没有响应')
      : silent === 0
        ? text("returned 'unknown'", '返回的都是 unknown')
        : text("returned 'unknown' or got no response", '不是返回 unknown 就是没有响应');
  return text(
    `${asked} for the half message ${result.en}, so the broker stopped checking.`,
    `它的半消息回查了 ${checks} 次，${result['zh-cn']}：broker 不再回查了。`,
  );
}

function because(run: RunModel, decision: Decision): Explanation {
  return { cause: sentenceOf(decision), ...blameFor(run, decision) };
}

function sentenceOf({ kind, command, time }: Decision): Text {
  const at = formatInstant(time);
  const { process } = command.invoke;
  switch (kind) {
    case 'send':
      return text(
        `${process} had already sent the message at ${at.en}.`,
        `${process} 在${at['zh-cn']}就把消息发出去了。`,
      );
    case 'commit':
      return text(
        `${process} committed the half message at ${at.en}, so the broker delivered it.`,
        `${process} 在${at['zh-cn']}就让 broker 投递了消息。`,
      );
    case 'rollback':
      return text(
        `${process} rolled back the half message at ${at.en}, so the broker discarded it.`,
        `${process} 在${at['zh-cn']}让 broker 丢弃了半消息。`,
      );
    default: {
      const outcome = kind === 'committed' ? text('delivered', '投递') : text('discarded', '丢弃');
      return text(
        `A status check returned '${kind}' at ${at.en}, so the half message was ${outcome.en}.`,
        `回查在${at['zh-cn']}返回了 ${kind}，半消息就被${outcome['zh-cn']}了。`,
      );
    }
  }
}

/**
 * Identifies the command that is responsible for a decision. If the decision came from a status check, the function
 * picks the last command sent by the producer's check handler.
 */
function blameFor(run: RunModel, { command, kind }: Decision): Omit<Explanation, 'cause'> {
  const { op } = command.invoke;
  if (kind === 'commit' || kind === 'rollback' || kind === 'send') return blame(run.operations, op);
  const [handler] = run.childrenOf(op);
  if (!handler) return {};
  const last = run.childrenOf(handler).at(-1);
  // If the handler sent no commands, omit the source line, because it would point to the broker's code.
  return last ? blame(run.operations, last.op) : { guilty: handler.op };
}

function decisionsOn(run: RunModel, { id, transaction }: HalfMessage): Decision[] {
  return decisionsOf(run).filter(({ command, kind }) => {
    const { half, transaction: asked } = (command.invoke.value ?? {}) as { half?: unknown; transaction?: unknown };
    return kind === 'commit' || kind === 'rollback' ? half === id : asked === transaction;
  });
}

/**
 * Returns every decision about a message. A decision is either a status check result or a call to `send`, `commit` or
 * `rollback`.
 */
function decisionsOf(run: RunModel): Decision[] {
  return [...run.operations.values()].flatMap((command): Decision[] => {
    const { invoke, completion } = command;
    const callName = /^call (commit|rollback|send|check)$/.exec(invoke.operation)?.[1];
    if (callName === undefined) return [];
    if (callName !== 'check') return [{ command, time: invoke.time, kind: callName as Decision['kind'] }];
    const { state } = (completion?.type === 'ok' ? (completion.value ?? {}) : {}) as { state?: unknown };
    const kind = state === 'committed' || state === 'rolled-back' ? state : 'unknown';
    return [{ command, time: completion?.time ?? invoke.time, kind }];
  });
}
