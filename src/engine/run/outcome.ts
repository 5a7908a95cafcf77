/** Determines a run's outcome, which is either the checkers' result or the reason why the run could not be checked. */

import type { HistoryEvent, Verdict } from '../../common/protocol/history.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { type HumanError, reportOf } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { CheckResult } from '../checkers/core/check-result.ts';
import { needsFinishedRun } from '../checkers/core/interrupted-run.ts';
import { ClientError } from '../processes/client-errors.ts';
import { maxLag } from '../scheduling/concurrency-limit.ts';
import { cutShort, faultNotInjected } from '../stage/incomplete-scene.ts';

export type Outcome = Omit<CheckResult, 'outcome' | 'name'> &
  Pick<Verdict, 'outcome' | 'name' | 'reason' | 'incomplete' | 'busy'>;

/**
 * Errors that can result from an earlier invariant violation. If the history proves a violation, the verdict reports
 * the violation instead of the error.
 */
const consequences = ['scene-stuck', 'operation-failed', 'hung', 'threw'];

/** Failures that scheduling lag can cause. */
const disturbances = ['scene-stuck', 'operation-failed', 'threw'];

/** Errors that can occur when a scene waits for an event that the observer missed. */
const afterMissedEvents = [...consequences, 'timeout'];

/**
 * @param failure The error that ended the run early, if any.
 * @param late The run's worst scheduling lag, in milliseconds.
 * @param missedEvents Why the history is incomplete. An incomplete history is not checked.
 * @param scene Present if the run is a scripted scene. `missedFault` explains a fault that was not injected.
 */
export function outcomeOf(
  check: () => CheckResult,
  failure: unknown,
  late: number,
  missedEvents?: HumanError,
  scene?: { readonly missedFault: Text | undefined },
): Outcome {
  const timedOut = failure instanceof Error && failure.name === 'TimeoutError';
  if (missedEvents && (failure === undefined || timedOut || afterMissedEvents.includes(reportOf(failure).code))) {
    return abortedOutcome(missedEvents, check);
  }
  if (timedOut) return starved(slowServer);
  const isDisturbed = failure === undefined || disturbances.includes(reportOf(failure).code);
  if (isDisturbed && late > maxLag) return starved(waited(late));
  if (failure !== undefined) return abortedOutcome(failure, check, scene !== undefined);
  const result = check();
  const missed = result.outcome === 'holds' && scene?.missedFault;
  return missed ? { ...result, incomplete: faultNotInjected(missed) } : result;
}

/** Adds the keys of a violation's operations, such as a lock, to the keys and rows that the checker named. */
export function withKeys(result: Outcome, events: readonly HistoryEvent[]): Outcome {
  if (result.outcome !== 'violated') return result;
  const cited = result.operations.flatMap((op) => runModelOf(events).operations.get(op)?.key ?? []);
  return { ...result, keys: [...new Set([...(result.keys ?? []), ...cited])] };
}

/** Returns the outcome of a run that ended early. */
function abortedOutcome(failure: unknown, check: () => CheckResult, isScene = false): Outcome {
  const { code: reason, text: sentence, next: cause } = reportOf(failure);
  const { line, actor } = failure instanceof ClientError ? failure : {};
  const aborted: Outcome = { outcome: 'aborted', reason, sentence, cause, operations: [], line, actor };
  if (!consequences.includes(reason)) return aborted;
  const result = check();
  const isViolated = result.outcome === 'violated';
  // An exception explains a refused request better than the refusal explains the exception.
  const isSymptom = reason === 'threw' && result.name === 'needless-refusal';
  if (!isScene) return isViolated && !isSymptom ? result : aborted;
  if (isViolated && !needsFinishedRun(result)) return { ...result, incomplete: cutShort() };
  // The state is not proof, but after a long wait it often shows why the code made no progress.
  const explainsWait = isViolated && (reason === 'hung' || reason === 'scene-stuck');
  return { ...aborted, incomplete: cutShort(explainsWait ? result.sentence : undefined) };
}

/**
 * Returns the outcome for a run that was starved of CPU time. Leases and timeouts can expire while a process waits for
 * the CPU, so the result of such a run proves nothing about the code.
 */
function starved(sentence: Text): Outcome {
  const cause = text('Run the scene again when the machine is less busy.', '请在机器空闲一些时重新运行场景。');
  return { outcome: 'aborted', reason: 'starved', sentence, cause, operations: [] };
}

function waited(late: number): Text {
  const seconds = (late / 1000).toFixed(2);
  return text(
    `This run was aborted because the machine was too busy: a process waited ${seconds} s for CPU time.`,
    `这台机器太忙：有进程等了 ${seconds} 秒才轮到执行，这次运行不能说明代码的对错。`,
  );
}

/** This message does not say how long the delay was, because servers do not report their scheduling lag. */
const slowServer = text(
  'This run was aborted because a server did not respond in time.',
  '有服务器未能及时响应，这次运行不能说明代码的对错。',
);
