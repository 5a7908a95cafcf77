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
const patience = 200;

/** A process has two requests to keep apart. */
export function concurrentRequests(process: string, during: string, play: Scenario['play']): Scenario {
  const words = text(`${process} is asked for two things at once.`, `${process} 同时收到两个请求。`);
  return { id: 'concurrent-requests', words, play: inLockstep(process, during, play) };
}

/**
 * Has the commands of two requests go in step, so that both have read before either writes.
 * @param play asks for the operation `during` twice at once
 */
export function inLockstep(process: string, during: string, play: Scenario['play']): Scenario['play'] {
  return async (stage) => {
    const points = await Promise.all(
      Array.from({ length: 2 * steps }, (_, i) => stage.crashPoint(process, { side: 'before', during, nth: i + 1 })),
    );
    const playing = play(stage);
    for (let one = points.shift(); one; one = points.shift()) {
      await Promise.race([playing, one.hit]);
      if (await Promise.race([playing, points[0]?.hit, delay(patience)])) points.shift()?.release();
      one.release();
    }
    await playing;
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

/** Code that refuses everything survives every fault. @param judge asks that the first order was carried out */
export function noFaultScenario(play: Scenario['play'], judge: NonNullable<Scenario['judge']>): Scenario {
  return {
    id: 'no-faults',
    words: text('Orders come, and nothing fails.', '正常下单，没有任何故障。'),
    play,
    // A search waits only briefly for a call, and one that had no answer in time is a hindrance.
    judge: (events) => (events.some(({ type }) => type === 'info') ? undefined : judge(events)),
  };
}

/** Longer than 'a few seconds', ms. */
export const longDelayMs = 6000;

/** Lets so much time pass that what is tidied up 'after a few seconds' is gone. */
export function longDelay({ signal }: Stage): Promise<void> {
  return delay(longDelayMs, undefined, { signal });
}
