/** What the situations of several searches are made of. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { CrashPoint } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { type Text, text } from '../../protocol/text.ts';
import { succeeds } from './service-search.ts';

/** So many commands of each request go in step. */
const steps = 6;
/** A request that has no command after so long waits for the other; no event tells that. ms */
const timeout = 200;

/** A process has two requests to keep apart. */
export function concurrentRequests(process: string, during: string, run: Scenario['run']): Scenario {
  const description = text(`${process} is asked for two things at once.`, `${process} 同时收到两个请求。`);
  return { id: 'concurrent-requests', description, run: inLockstep(process, during, run) };
}

/**
 * Has the commands of two requests go in step, so that both have read before either writes.
 * @param run asks for the operation `during` twice at once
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
  'The broker does not hear of a commit, and checks only when the order is answered.',
  'broker 没收到 commit，等到下单请求已经返回才来回查。',
);

/**
 * The first request or reply from a crash point on is lost, with its connection.
 * @param links from the process that stands there, at its operation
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
  const asked = await Promise.race([
    succeeds(operation),
    ...links.map((link) => stage.held(link, lost).then(() => link)),
  ]);
  if (typeof asked === 'string') await stage.fault('sever', asked);
  for (const link of links) await stage.heal(kind, link);
}

/**
 * What a process sends from its crash point on is lost, with the connection. Resolves when its operation is over.
 * @param link from that process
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

/** Code that refuses everything survives every fault. @param check asks that the first order was carried out */
export function noFaultScenario(run: Scenario['run'], check: NonNullable<Scenario['check']>): Scenario {
  return {
    id: 'no-faults',
    description: text('Orders come, and nothing fails.', '正常下单，没有任何故障。'),
    run,
    // A search waits only briefly for a call, and one that had no answer in time is a hindrance.
    check: (events) => (events.some(({ type }) => type === 'info') ? undefined : check(events)),
  };
}

/** Longer than 'a few seconds', ms. */
export const longDelayMs = 6000;

/** Lets so much time pass that what is tidied up 'after a few seconds' is gone. */
export function longDelay({ signal }: Stage): Promise<void> {
  return delay(longDelayMs, undefined, { signal });
}
