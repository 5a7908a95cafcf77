/** Whether each order that was committed has taken a book out of the stock, once, and no other has; and how it came about. */

import { blame, type Explanation } from '../../checkers/core/blame.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { allOf } from '../../checkers/core/combine-checks.ts';
import { lastCommandOf, type Operation, type Operations, operationsOf } from '../../checkers/core/operations.ts';
import { checkUnfinished, findUnfinished, type OpenItemReader } from '../../checkers/transactions/unfinished-work.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { checkWithdrawals } from '../../workloads/messaging/withdrawal-checker.ts';
import { type HalfMessage, halfMessageIn, halfMessagesOf, isSent } from './half-messages.ts';

/** What the broker was told of an order, or heard when it asked. */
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

/** Whether the broker knows of each half message what to do with it. */
function checkHalfMessages(events: readonly HistoryEvent[], operations: Operations): CheckResult {
  const result = checkUnfinished(events, openHalf);
  const [oldest] = findUnfinished(events, openHalf);
  const half = oldest && halfMessageIn(oldest.state);
  return half ? { ...result, ...whyOpen(operations, half) } : result;
}

/** The same where the checks run out: what was parked, and went its way after all. */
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
      `The half message of ${half.order} was parked for ${length}, until the producer could answer. ${sentence.en}`,
      `${half.order} 的半消息挂起了 ${length}，等到生产者能回答了才投递。${sentence['zh-cn']}`,
    ),
  };
}

function whyNever(events: readonly HistoryEvent[], operations: Operations, id: string): Partial<Explanation> {
  const half = halfMessagesOf(events).findLast(({ order }) => order === id);
  if (!half) {
    return isSent(events, id) ? {} : { cause: text('No message about it was ever sent.', '它的消息根本没有发出去。') };
  }
  if (half.gone === undefined) return whyOpen(operations, half);
  const word = decisionsOn(operations, half).findLast(({ says }) => says === 'rolled-back' || says === 'rollback');
  return word ? because(operations, word) : {};
}

function whyUnwanted(events: readonly HistoryEvent[], operations: Operations, id: string): Partial<Explanation> {
  const half = halfMessagesOf(events).findLast(({ order }) => order === id);
  const word = half
    ? decisionsOn(operations, half).findLast(({ says }) => says === 'committed' || says === 'commit')
    : decisionsOf(operations).find(({ says, command }) => says === 'send' && mentions(command, id));
  return word ? because(operations, word) : {};
}

function whyOpen(operations: Operations, half: HalfMessage): Explanation {
  const words = decisionsOn(operations, half);
  const silent = words.filter(({ command }) => command.completion?.type !== 'ok').length;
  const last = words.at(-1);
  const prepared = [...operations.values()].find(
    ({ invoke, completion }) =>
      invoke.operation === 'call prepare' && (completion?.value as { half?: unknown } | undefined)?.half === half.id,
  );
  const blamed = last && blameFor(operations, last);
  return {
    cause: sentenceOn(words.length, silent),
    ...(blamed?.line || !prepared ? blamed : blame(operations, prepared.invoke.op)),
  };
}

/** @param silent so many of the checks got no answer */
function sentenceOn(checks: number, silent: number): Text {
  const asked = checks === 1 ? 'One check' : `${checks} checks`;
  const times = text(`${asked} of its half message`, `它的半消息回查了 ${checks} 次`);
  if (silent === checks) {
    return text(
      `${times.en} got no answer: the broker has stopped asking.`,
      `${times['zh-cn']}，都没有回答：broker 不再回查了。`,
    );
  }
  return silent === 0
    ? text(
        `${times.en} ${checks === 1 ? 'was' : 'were'} answered 'unknown': the broker has stopped asking.`,
        `${times['zh-cn']}，回答都是 unknown：broker 不再回查了。`,
      )
    : text(
        `${times.en} were answered 'unknown', or not at all: the broker has stopped asking.`,
        `${times['zh-cn']}，不是 unknown 就是没有回答：broker 不再回查了。`,
      );
}

function because(operations: Operations, word: Decision): Explanation {
  return { cause: sentenceOf(word), ...blameFor(operations, word) };
}

function sentenceOf({ says, command, time }: Decision): Text {
  const at = formatDuration(time);
  const { process } = command.invoke;
  switch (says) {
    case 'send':
      return text(`${process} had sent its message at ${at}.`, `${process} 在 ${at} 就把消息发出去了。`);
    case 'commit':
      return text(
        `${process} told the broker to deliver its message at ${at}.`,
        `${process} 在 ${at} 就让 broker 投递了消息。`,
      );
    case 'rollback':
      return text(
        `${process} told the broker to drop its half message at ${at}.`,
        `${process} 在 ${at} 让 broker 丢弃了半消息。`,
      );
    default: {
      const outcome = says === 'committed' ? text('delivered', '投递') : text('dropped', '丢弃');
      return text(
        `A check was answered '${says}' at ${at}, so its half message was ${outcome.en}.`,
        `${at} 来回查，得到的回答是 ${says}，半消息就被${outcome['zh-cn']}了。`,
      );
    }
  }
}

/** Who said it: of a check, the code that has answered, by the last command that it sent for the answer. */
function blameFor(operations: Operations, { command, says }: Decision): Pick<Explanation, 'guilty' | 'line'> {
  const { op } = command.invoke;
  if (says === 'commit' || says === 'rollback' || says === 'send') return blame(operations, op);
  const answer = [...operations.values()].find(({ invoke }) => invoke.parent === op)?.invoke.op;
  if (answer === undefined) return {};
  const last = lastCommandOf(operations, answer);
  // An answer that asked nobody has no line; that of the broker's call says nothing.
  return last === answer ? { guilty: answer } : blame(operations, last);
}

function decisionsOn(operations: Operations, { id, transaction }: HalfMessage): Decision[] {
  return decisionsOf(operations).filter(({ command, says }) => {
    const { half, transaction: asked } = (command.invoke.value ?? {}) as { half?: unknown; transaction?: unknown };
    return says === 'commit' || says === 'rollback' ? half === id : asked === transaction;
  });
}

/** All that the broker was told or has heard. */
function decisionsOf(operations: Operations): Decision[] {
  return [...operations.values()].flatMap((command): Decision[] => {
    const { invoke, completion } = command;
    const said = /^call (commit|rollback|send|check)$/.exec(invoke.operation)?.[1];
    if (said === undefined) return [];
    if (said !== 'check') return [{ command, time: invoke.time, says: said as Decision['says'] }];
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
