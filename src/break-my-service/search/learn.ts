/** Derives a scenario's {@link Behavior} from its fault-free runs. */

import { keyFamily } from '../deploy/traffic/statements.ts';
import { type Behavior, originOf } from '../run/behavior.ts';
import type { Execution } from '../run/execution.ts';
import { activityOf } from '../run/record/steps.ts';
import { longestLease, pastLease } from '../run/stage.ts';
import type { Trace } from '../run/trace.ts';

export const backgroundSteps = ({ steps }: Trace): Execution[] =>
  steps.filter(
    ({ attempt, command, isDuringCheck }) => !attempt && !isDuringCheck && command.statement.role !== 'setup',
  );

/** The time that is added to the observed reaction of background work, in milliseconds. */
const reactionMargin = 30;

function learnOrigins(behavior: Behavior, trace: Trace): void {
  for (const { command, within, handling } of backgroundSteps(trace)) {
    // Without a source line, a worker's statement could be mistaken for a request's.
    if (!within && !handling && !command.connection.client.id.startsWith('worker'))
      behavior.background.add(originOf(command));
  }
}

/** Returns whether the commands of a run without requests all came from instance B, which has started last. */
export function mayBeStartup(trace: Trace): boolean {
  const senders = new Set(backgroundSteps(trace).map(({ command }) => command.connection.client.id));
  return senders.size === 1 && senders.has('B');
}

/** Learns from a run without requests that lasted `duration` milliseconds. */
export function learnPolls(behavior: Behavior, trace: Trace, duration: number): void {
  learnOrigins(behavior, trace);
  for (const [shape, steps] of Map.groupBy(backgroundSteps(trace), ({ command }) => command.statement.shape)) {
    behavior.polls.add(shape);
    if (steps[0]?.command.statement.blocks) continue;
    const times = [0, ...steps.flatMap(({ time }) => time ?? []), duration * 1e6];
    const gap = times.reduce((longest, time, i) => Math.max(longest, time - (times[i - 1] ?? 0)), 0) / 1e6;
    // One poll in the middle of the run can have a period of twice that gap.
    const period = gap >= duration / 2 ? duration : gap;
    behavior.reaction = Math.max(behavior.reaction, 1.5 * period + reactionMargin);
  }
}

/** Learns from a serial run that waited for background work. */
export function learnBackground(behavior: Behavior, trace: Trace): void {
  learnOrigins(behavior, trace);
  behavior.hasMessages ||= trace.messages.handlings.length > 0;
  // Another thread can finish before the response by chance. A request that sends nothing itself waits for its threads.
  const mayOutlive = ({ attempt, command }: Execution): boolean =>
    command.origin?.handoff !== undefined &&
    trace.steps.some((one) => one.attempt === attempt && one.command.origin?.activity && !one.command.origin.handoff);
  // A worker can receive a job before the request receives its own reply, so requests count from when they send.
  const activity = trace.steps.flatMap((step) => {
    const { after, attempt, handling, invoke, time, command } = step;
    const isAwaited = (attempt ?? handling) && !mayOutlive(step);
    behavior.callsLater ||= command.call !== undefined && !isAwaited && !step.isDuringCheck;
    return after || command.arrival ? { isAwaited, time: (attempt ? invoke?.time : time) ?? 0 } : [];
  });
  let previous = 0;
  for (const { time, isAwaited } of activity.sort((a, b) => a.time - b.time)) {
    if (!isAwaited) behavior.reaction = Math.max(behavior.reaction, (2 * (time - previous)) / 1e6 + reactionMargin);
    previous = time;
  }
}

/** Learns how requests normally progress from a serial run on warm instances. */
export function learnPace(behavior: Behavior, trace: Trace): void {
  for (const activity of [...trace.attempts, ...trace.messages.handlings]) {
    let previous = ('arrival' in activity ? activity.arrival : activity).invoke?.time ?? 0;
    // A call ends after the commands that it causes.
    const steps = trace.steps
      .filter((step) => activityOf(step) === activity)
      .sort((a, b) => (a.time ?? 0) - (b.time ?? 0));
    for (const { after, handling, time = previous } of steps) {
      const ms = (time - previous) / 1e6;
      behavior.longestStep = Math.max(behavior.longestStep, ms);
      if (handling && (time > (handling.settledAt ?? time) || behavior.unacknowledged.has(handling.queue)))
        behavior.lingering.set(
          handling.queue,
          Math.max(behavior.lingering.get(handling.queue) ?? 0, 2 * ms + reactionMargin),
        );
      previous = time;
      if (after)
        behavior.repetitions.set(
          after.statement,
          Math.max(after.occurrence, behavior.repetitions.get(after.statement) ?? 0),
        );
    }
  }
}

/**
 * Returns the time skip that ends the shortest lease at each step of a measured run. A lease is a key that can expire,
 * and that the service later deletes or replaces with a lasting value. The rule needs no knowledge of lock libraries,
 * and excludes cache entries and idempotency keys that are meant to expire.
 */
export function learnLeases(behavior: Behavior, trace: Trace): Map<Execution, number> {
  const steps = trace.steps.filter(({ expiring }) => expiring);
  const skips = new Map<Execution, number>();
  for (const [i, step] of steps.entries()) {
    for (const [key, ms] of step.expiring ?? []) {
      const ends = ({ expiring, time = 0 }: Execution): boolean =>
        (expiring?.get(key) ?? Number.POSITIVE_INFINITY) > 4 * ms && time - (step.time ?? 0) < ms * 1e6;
      if (ms > longestLease || !steps.slice(i + 1).some(ends)) continue;
      behavior.leaseKeys.add(keyFamily(key));
      skips.set(step, Math.min(pastLease(ms), skips.get(step) ?? Number.POSITIVE_INFINITY));
    }
  }
  return skips;
}
