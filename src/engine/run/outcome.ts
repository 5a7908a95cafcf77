/** The outcome of a run: the checkers' result, or the reason why there is none. */
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { type HumanError, reportOf } from '../../protocol/errors.ts';
import type { Verdict } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { ClientError } from '../processes/client-errors.ts';
import { maxLag } from '../scheduling/concurrency-limit.ts';

type Outcome = Omit<CheckResult, 'outcome' | 'name'> & Pick<Verdict, 'outcome' | 'name' | 'reason'>;

/** What may come of a violation that was proven before: the violation is the verdict then. */
const consequences = ['scene-stuck', 'operation-failed', 'hung', 'threw'];

/** What may come of it that somebody got his turn too late. */
const disturbances = ['scene-stuck', 'operation-failed', 'threw'];

/** Failures that a scene can run into while it waits for events that an observer has missed. */
const afterMissedEvents = [...consequences, 'timeout'];

/**
 * @param failure what ended it before its time
 * @param late the latest turn in it came so much too late, ms
 * @param missedEvents why the history is incomplete; no checker reads such a history
 */
export function outcomeOf(
  check: () => CheckResult,
  failure: unknown,
  late: number,
  missedEvents?: HumanError,
): Outcome {
  const timedOut = failure instanceof Error && failure.name === 'TimeoutError';
  if (missedEvents && (failure === undefined || timedOut || afterMissedEvents.includes(reportOf(failure).code))) {
    return abortedOutcome(missedEvents, check);
  }
  if (timedOut) return starved(slowServer);
  const isDisturbed = failure === undefined || disturbances.includes(reportOf(failure).code);
  if (isDisturbed && late > maxLag) return starved(waited(late));
  return failure === undefined ? check() : abortedOutcome(failure, check);
}

/** The verdict of a run that did not come to its end. */
function abortedOutcome(failure: unknown, check: () => CheckResult): Outcome {
  const { code: reason, text: sentence, next: cause } = reportOf(failure);
  if (consequences.includes(reason)) {
    const result = check();
    if (result.outcome === 'violated') return result;
  }
  const line = failure instanceof ClientError ? failure.line : undefined;
  return { outcome: 'aborted', reason, sentence, cause, operations: [], line };
}

/** Leases and limits went on while somebody waited for a processor: what came of that is nobody's doing. */
function starved(sentence: Text): Outcome {
  const cause = text('Run the scene again when less is going on.', '请在机器空闲一些时重新运行场景。');
  return { outcome: 'aborted', reason: 'starved', sentence, cause, operations: [] };
}

function waited(late: number): Text {
  const seconds = (late / 1000).toFixed(2);
  return text(
    `This machine was too busy: a process of this run waited ${seconds} s for its turn, so it says nothing about the code.`,
    `这台机器太忙：有进程等了 ${seconds} 秒才轮到执行，这次运行不能说明代码的对错。`,
  );
}

/** A server does not tell how long it waits for its turns. */
const slowServer = text(
  'A server did not answer the lab in time, so this run says nothing about the code.',
  '有台服务器没能及时应答，这次运行不能说明代码的对错。',
);
