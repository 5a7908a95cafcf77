/** Building blocks for scripted scenarios, shared by the fault searches in several labs. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { CrashPoint } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { type Text, text } from '../../protocol/text.ts';
import { succeeds } from './service-search.ts';

/** Number of commands in each request that run in lockstep. */
const steps = 6;
/**
 * If a request sends no command for this many milliseconds, it is assumed to be blocked by the concurrent request. A
 * timeout is needed because this kind of blocking produces no event.
 */
const timeout = 200;

/** Builds a scenario in which one process handles two requests concurrently. */
export function concurrentRequests(process: string, during: string, run: Scenario['run']): Scenario {
  const description = text(`${process} receives two concurrent requests.`, `${process} 同时收到两个请求。`);
  return { id: 'concurrent-requests', description, run: inLockstep(process, during, run) };
}

/**
 * Runs two requests in lockstep, one command at a time. Both requests therefore read the data before either request
 * modifies it.
 * @param run starts two concurrent calls to the operation named by `during`
 */
export function inLockstep(process: string, during: string, run: Scenario['run']): Scenario['run'] {
  return async (stage) => {
    const points = await Promise.all(
      Array.from({ length: 2 * steps }, (_, i) => stage.crashPoint(process, { side: 'before', during, nth: i + 1 })),
    );
    const running = run(stage);
    for (let one = points.shift(); one; one = points.shift()) {
      await Promise.race([running, one.hit]);
      if (await Promise.race([running, points[0]?.hit, delay(timeout)])) points.shift()?.release();
      one.release();
    }
    await running;
  };
}

export const lostCommitDescription: Text = text(
  "The broker never receives a commit, and does not check the transaction's status until the order request has returned.",
  'broker 没收到 commit，等到下单请求已经返回才来回查。',
);

/**
 * Resumes a process from a crash point, then drops the next request or response and closes that connection.
 * @param links the outgoing links of the paused process, which is running `operation`
 */
export async function dropNext(
  stage: Stage,
  lost: 'requests' | 'replies',
  point: CrashPoint,
  links: readonly string[],
  operation: Operation,
): Promise<void> {
  const kind = lost === 'requests' ? 'cut' : 'hold';
  for (const link of links) await stage.fault(kind, link);
  point.release();
  const usedLink = await Promise.race([
    succeeds(operation),
    ...links.map((link) => stage.held(link, lost).then(() => link)),
  ]);
  if (typeof usedLink === 'string') await stage.fault('sever', usedLink);
  for (const link of links) await stage.heal(kind, link);
}

/**
 * Drops the request that a process sends at a crash point, closes that connection, and waits for the operation to
 * finish.
 * @param link an outgoing link of that process
 */
export async function dropRequestAt(
  stage: Stage,
  point: CrashPoint,
  link: string,
  operation: Operation,
): Promise<void> {
  if (await point.reached(operation)) await dropNext(stage, 'requests', point, [link], operation);
  await succeeds(operation);
}

/**
 * Builds a scenario without faults. The scenario catches code that passes every fault case simply by rejecting all
 * requests.
 * @param check verifies that the first order completed
 */
export function noFaultScenario(run: Scenario['run'], check: NonNullable<Scenario['check']>): Scenario {
  return {
    id: 'no-faults',
    description: text('Orders are placed with no faults injected.', '正常下单，没有任何故障。'),
    run,
    // The fault search uses short timeouts, so a call can time out even without a fault. Skip the check in that case,
    // because a timeout is a valid reason to reject an order.
    check: (events) => (events.some(({ type }) => type === 'info') ? undefined : check(events)),
  };
}

/** Duration of a long delay in milliseconds, chosen to outlast a timeout of a few seconds. */
export const longDelayMs = 6000;

/** Waits long enough for short-lived records to expire. The delay exceeds a retention period of a few seconds. */
export function longDelay({ signal }: Stage): Promise<void> {
  return delay(longDelayMs, undefined, { signal });
}
