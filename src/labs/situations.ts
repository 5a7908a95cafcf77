/** What the situations of several searches are made of. */
import { setTimeout as delay } from 'node:timers/promises';
import type { CrashPoint } from '../engine/crash-point.ts';
import type { Situation } from '../engine/search/situation.ts';
import type { Operation, Stage } from '../engine/stage.ts';
import { type Text, text } from '../protocol/text.ts';
import { over } from './service-search.ts';

/** So many commands of each request go in step. */
const steps = 6;
/** A request that has no command after so long waits for the other; no event tells that. ms */
const patience = 200;

/** A process has two requests to keep apart. */
export function askedAtOnce(process: string, during: string, play: Situation['play']): Situation {
  const words = text(`${process} is asked for two things at once.`, `${process} 同时收到两个请求。`);
  return { id: 'concurrent-requests', words, play: inStep(process, during, play) };
}

/**
 * Has the commands of two requests go in step, so that both have read before either writes.
 * @param play asks for the operation `during` twice at once
 */
export function inStep(process: string, during: string, play: Situation['play']): Situation['play'] {
  return async (stage) => {
    const points = await Promise.all(
      Array.from({ length: 2 * steps }, (_, i) => stage.crashPoint(process, { side: 'before', during, nth: i + 1 })),
    );
    const playing = play(stage);
    for (let one = points.shift(); one; one = points.shift()) {
      await Promise.race([playing, one.there]);
      if (await Promise.race([playing, points[0]?.there, delay(patience)])) points.shift()?.letGo();
      one.letGo();
    }
    await playing;
  };
}

export const commitUnheard: Text = text(
  'The broker does not hear of a commit, and checks only when the order is answered.',
  'broker 没收到 commit，等到下单请求已经返回才来回查。',
);

/**
 * The first request or reply from a crash point on is lost, with its connection.
 * @param links from the process that stands there, at its operation
 */
export async function loseNext(
  stage: Stage,
  lost: 'requests' | 'replies',
  point: CrashPoint,
  links: readonly string[],
  operation: Operation,
): Promise<void> {
  const kind = lost === 'requests' ? 'cut' : 'hold';
  for (const link of links) await stage.fault(kind, link);
  point.letGo();
  const asked = await Promise.race([over(operation), ...links.map((link) => stage.held(link, lost).then(() => link))]);
  if (typeof asked === 'string') await stage.fault('sever', asked);
  for (const link of links) await stage.heal(kind, link);
}

/**
 * What a process sends from its crash point on is lost, with the connection. Resolves when its operation is over.
 * @param link from that process
 */
export async function unheard(stage: Stage, point: CrashPoint, link: string, operation: Operation): Promise<void> {
  if (await point.reached(operation)) await loseNext(stage, 'requests', point, [link], operation);
  await over(operation);
}

/** Code that refuses everything survives every fault. @param judge asks that the first order was carried out */
export function unhindered(play: Situation['play'], judge: NonNullable<Situation['judge']>): Situation {
  return {
    id: 'no-faults',
    words: text('Orders come, and nothing fails.', '正常下单，没有任何故障。'),
    play,
    // A search waits only briefly for a call, and one that had no answer in time is a hindrance.
    judge: (events) => (events.some(({ type }) => type === 'info') ? undefined : judge(events)),
  };
}

/** Longer than 'a few seconds', ms. */
export const longWhile = 6000;

/** Lets so much time pass that what is tidied up 'after a few seconds' is gone. */
export function muchLater({ signal }: Stage): Promise<void> {
  return delay(longWhile, undefined, { signal });
}
