/**
 * Checks that each payment reached exactly one instance, and that the instance came from a registry lookup. Every scene
 * has at least one live, registered instance.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { FaultInterval, Operation, RunOperation } from '../../common/run-model/model-types.ts';
import { endOf, succeeded } from '../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { type Text, text } from '../../common/text/text.ts';
import { blameOperation } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { firstMismatch } from '../../engine/checkers/core/model/check-model.ts';
import { paymentModel } from './model.ts';

export const isCall = ({ invoke }: Operation): boolean => invoke.operation === 'call charge';

/** Returns the payments for which no instance has confirmed a charge. */
export function unpaidIn(events: readonly HistoryEvent[]): unknown[] {
  const run = runModelOf(events);
  const isPaid = ({ invoke }: Operation): boolean => run.childrenOf(invoke.op).filter(isCall).some(succeeded);
  const payments = Map.groupBy(run.named('pay'), ({ args }) => JSON.stringify(args));
  return [...payments.values()].flatMap((attempts) => (attempts.some(isPaid) ? [] : [attempts[0]?.args]));
}

/** Checks a workload that retries unpaid payments. The model decides which attempts may fail. */
export function checkRetriedPayments(events: readonly HistoryEvent[]): CheckResult {
  const run = runModelOf(events);
  return checkAttempts(run, firstMismatch(paymentModel, run)?.call?.operation.op ?? null);
}

export function checkPayments(events: readonly HistoryEvent[]): CheckResult {
  return checkAttempts(runModelOf(events));
}

/** @param refused The attempt that failed needlessly, or null if none did. Default: any attempt without a charge. */
function checkAttempts(run: RunModel, refused?: number | null): CheckResult {
  const own = [...run.operations.values()].filter(({ process }) => process === 'checkout');
  const listedAt = firstListings(own);
  const wasListed = ({ invoke }: Operation): boolean =>
    (listedAt.get(invoke.service) ?? Number.POSITIVE_INFINITY) <= invoke.time;
  const checked = own.flatMap(({ invoke: pay, completion }): CheckResult[] => {
    if (pay.operation !== 'pay' || !completion) return [];
    const { id } = pay.value as { id: string };
    const commands = run.childrenOf(pay.op).filter(({ process }) => process === pay.process);
    const interval = { from: pay.time, to: completion.time };
    const broken = (name: string, sentence: Text, culprit?: Operation): CheckResult =>
      violated(name, sentence, { ...blameOperation(run, pay.op, culprit?.invoke.op ?? pay.op), ids: [id], interval });
    const guess = commands.find((call) => isCall(call) && !wasListed(call));
    if (guess) {
      const { service } = guess;
      const sentence = text(
        `The checkout service called ${service}, although no Eureka server had returned that instance.`,
        `checkout 调用了 ${service}，可没有哪台 Eureka 返回过这个实例。`,
      );
      return [broken('made-up-answer', sentence, guess)];
    }
    const [charged, again] = commands.filter(isCall).filter(succeeded);
    if (again) return [broken('duplicate-effect', text(`${id} was charged twice.`, `${id} 扣了两次款。`), again)];
    const renamed = underAnotherId(run, commands.filter(isCall));
    if (renamed) {
      const sentence = text(
        `${id} was charged twice because the checkout service retried it with a different ID.`,
        `${id} 扣了两次款：checkout 重试时换了一个 id。`,
      );
      return [broken('duplicate-effect', sentence, renamed)];
    }
    const failed = commands.find((command) => !succeeded(command));
    if (!charged) {
      if (refused !== undefined && refused !== pay.op) return [];
      const sentence = text(
        `${id} was not paid, although a payments instance was available.`,
        `${id} 付款失败，可 payments 明明有可用的实例。`,
      );
      return [broken('needless-refusal', sentence, failed)];
    }
    const { service } = charged;
    if (refused === pay.op) {
      const sentence = text(
        `The payment for ${id} failed, although ${service} charged it.`,
        `${service} 已经为 ${id} 扣款，付款却报错了。`,
      );
      return [broken('needless-refusal', sentence, charged)];
    }
    const sentence = text('Every payment reached a live instance.', '每笔付款都送到了可用的实例。');
    return [passed(failed ? 'found-another-way' : 'all-served', sentence)];
  });
  const none = text('No payment request completed.', '没有一笔付款走完。');
  return (
    checked.find(({ outcome }) => outcome === 'violated') ??
    checked.findLast(({ name }) => name === 'found-another-way') ??
    checked[0] ??
    inconclusive('nobody-answered', none)
  );
}

/**
 * Finds a retry that was charged under a different payment ID. A call can succeed even if its response is lost, so a
 * retry must reuse the ID. Otherwise, the service cannot detect the duplicate.
 */
function underAnotherId(run: RunModel, calls: readonly Operation[]): Operation | undefined {
  const charges = calls.flatMap((call) => {
    const charge = run.childrenOf(call).find(succeeded);
    const charged = charge?.completion?.value as { id?: unknown } | undefined;
    return charged ? [{ call, id: charged.id }] : [];
  });
  return charges.find(({ id }) => id !== charges[0]?.id)?.call;
}

/** Returns the time at which each instance first appeared in a response, in nanoseconds. */
function firstListings(commands: readonly Operation[]): ReadonlyMap<unknown, number> {
  const first = new Map<unknown, number>();
  for (const { completion: list } of commands) {
    if (!Array.isArray(list?.value)) continue;
    for (const instance of list.value) first.set(instance, Math.min(list.time, first.get(instance) ?? list.time));
  }
  return first;
}

/** An instance's crash, and its next registration under the ID that it kept. */
export interface Restart {
  readonly kill: FaultInterval;
  readonly registration: RunOperation;
}

export function restartIn(run: RunModel): Restart | undefined {
  const [kill] = run.faultsOf('kill');
  const registration = run
    .named('eureka.register')
    .find(({ process, from, args }) => process === kill?.target && from > kill.from && Object(args)[2]);
  return kill && registration && { kill, registration };
}

export function isDuring({ kill, registration }: Restart, operation: Operation): boolean {
  return endOf(operation) >= kill.from && operation.invoke.time <= registration.from;
}
