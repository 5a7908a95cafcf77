/** Checks the sender's retry policy. */

import type { HistoryEvent, Invoke } from '../../common/protocol/history.ts';
import type { Operation } from '../../common/run-model/operations.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { formatList } from '../../common/text/formatting.ts';
import { text } from '../../common/text/text.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { blameCommands } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { link, notifyCall, receiver, sender } from './harness.ts';
import type { Notice } from './naive.ts';
import { paymentIn, statusLabel } from './tables.ts';

/** The maximum number of attempts per notification. Exceeding this limit is reported as retrying forever. */
export const maxAttempts = 10;
/** The number of attempts that the exercise requires, which is also enough to detect backoff. */
const minAttempts = 5;
/**
 * The minimum growth in retry intervals that qualifies as backoff. Growth is measured by comparing the second half of
 * the intervals with the first half. Doubling the interval after each attempt gives a ratio of 4, although a busy
 * machine can reduce that ratio.
 */
const growth = 1.25;

const isAttempt = ({ process, operation }: Invoke): boolean => process === sender && operation === notifyCall;

/** Returns the calls that tried to notify the receiver of the given order and payment state. */
export function attemptsOf(operations: Iterable<Operation>, id: string, state: string): Operation[] {
  return [...operations].filter(({ invoke }) => {
    const request = JSON.stringify(invoke.value) ?? '';
    return isAttempt(invoke) && request.includes(`"${id}"`) && request.includes(`"${state}"`);
  });
}

/**
 * Identifies the notification that an attempt carries. The format is up to the code, and may include fields that change
 * with every attempt.
 */
function noticeOf({ invoke }: Operation): string {
  const request = JSON.stringify(invoke.value) ?? '';
  const [orders, state] = [ordersIn(request), /"(paid|refunded)"/.exec(request)?.[1]];
  return orders.length > 0 && state ? `${orders[0]} ${state}` : request;
}

const ordersIn = (json: string): readonly string[] => json.match(/order-\d+/g) ?? [];

/** Returns the orders whose latest change the sender has tried hard enough to announce, and may leave to reconciliation. */
export function abandonedOrders(events: readonly HistoryEvent[]): ReadonlySet<string> {
  const payments = lastStates(events).flatMap((state) => paymentIn(state) ?? []);
  const refunded = new Set(payments.flatMap(({ id, status }) => (status === 'refunded' ? id : [])));
  const isOutdated = (id: string, json: string): boolean =>
    refunded.has(id) && json.includes('"paid"') && !json.includes('"refunded"');
  const currentIn = (value: unknown): string[] => {
    const json = JSON.stringify(value) ?? '';
    return [...new Set(ordersIn(json))].filter((id) => !isOutdated(id, json));
  };
  const run = runModelOf(events);
  const failed = [...run.operations.values()].flatMap(({ invoke, completion }) =>
    isAttempt(invoke) && completion && completion.type !== 'ok' ? currentIn(invoke.value) : [],
  );
  const exhausted = [...Map.groupBy(failed, (id) => id)].flatMap(([id, { length }]) =>
    length >= minAttempts ? id : [],
  );
  const givenUp = (mayMiscount(run) ? run.states : []).flatMap((event) => {
    const row = rowOf<{ state: string }>('notification', event);
    return row?.state === 'given up' ? currentIn([event.key, row]) : [];
  });
  return new Set([...exhausted, ...givenUp]);
}

/** Finds a notification with too many attempts. Backoff is not checked, because time skips distort the intervals. */
export function findEndlessRetries(events: readonly HistoryEvent[]): CheckResult | undefined {
  const result = mayMiscount(runModelOf(events)) ? undefined : checkRetries(events);
  return result?.name === 'never-gives-up' ? result : undefined;
}

/** Returns whether a fault may have made the sender count an attempt that it never made, or forget one that it made. */
function mayMiscount(run: RunModel): boolean {
  return run.faults.some(({ kind, target }) => kind !== 'stop' && target.startsWith(sender) && target !== link);
}

/**
 * Checks that the most-retried notification has a bounded number of attempts, at increasing intervals.
 * @param since Earlier attempts are ignored.
 */
export function checkRetries(events: readonly HistoryEvent[], since = 0): CheckResult {
  const run = runModelOf(events);
  const tries = [...run.operations.values()].filter(({ invoke }) => isAttempt(invoke) && invoke.time >= since);
  const byNotice = Map.groupBy(tries, noticeOf);
  const [longest = []] = [...byNotice.values()].toSorted((a, b) => b.length - a.length);
  const times = longest.map(({ from }) => from);
  const [from = 0, to = 0] = [times[0], times.at(-1)];
  const [count, length] = [longest.length, formatDuration(to - from)];
  const last = longest.at(-1)?.invoke;
  const { key = '?', body = 'paid' } = (last?.value ?? {}) as Partial<Notice>;
  const what = text(`that ${key} was ${body}`, `“${key} ${statusLabel(body)['zh-cn']}”`);
  const proof = { ...blameCommands(run, longest.at(-1)), ids: [key], interval: { from, to } };
  if (count > maxAttempts) {
    const sentence = text(
      `${sender} tried ${count} times in ${length} to notify ${receiver} ${what.en}, and never gave up.`,
      `${sender} 在 ${length} 里把${what['zh-cn']}通知了 ${receiver} ${count} 次，始终没有停止重试。`,
    );
    return violated('never-gives-up', sentence, proof);
  }
  // Measure from the end of each attempt, because the sender does not control how long an attempt takes.
  const ends = longest.map((one) => one.to ?? one.from);
  const pauses = times.slice(1).map((time, i) => Math.max(0, time - (ends[i] ?? time)));
  const half = Math.floor(pauses.length / 2);
  const [early, late] = [pauses.slice(0, half), pauses.slice(-half)].map((some) => some.reduce((a, b) => a + b, 0));
  if (count >= minAttempts && early !== undefined && late !== undefined && late < growth * early) {
    const intervals = formatList(pauses.map(formatDuration));
    const sentence = text(
      `${sender} tried ${count} times to notify ${receiver} ${what.en}, but did not back off. The retry intervals were ${intervals.en}.`,
      `${sender} 把${what['zh-cn']}通知了 ${receiver} ${count} 次，间隔却没有越来越长：${intervals['zh-cn']}。`,
    );
    return violated('no-backoff', sentence, proof);
  }
  const sentence =
    count === 1
      ? text('Each notification was sent once.', '每条通知只发了一次。')
      : text(
          `The longest retry sequence was ${count} attempts in ${length}.`,
          `每条通知最多发了 ${count} 次，历时 ${length}。`,
        );
  return passed('tries-bounded', sentence);
}
