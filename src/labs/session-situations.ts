/** The situations of a search for a lock that goes with its client's session. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Situation } from '../engine/search/situation.ts';
import type { Stage } from '../engine/stage.ts';
import { text } from '../protocol/text.ts';
import { type Stillness, untilStandstill } from './lock-standstill.ts';
import { Turns } from './lock-turns.ts';

interface Queue {
  /** Lets such a share of a session's timeout pass. */
  lasting(share: number): Promise<void>;
  /** A client comes for a turn of so many ms. Resolves when it waits; `turn` does when it is through. */
  joins(name: string, ms: number): Promise<{ readonly turn: Promise<void> }>;
}

function queueOf(stage: Stage, key: string, timeout: number, writes: boolean): Queue {
  const lasting = (share: number): Promise<void> => delay(share * timeout, undefined, { signal: stage.signal });
  return {
    lasting,
    async joins(name, ms) {
      const turn = new Turns(stage, key, { client: stage.client(name), tasks: [{ ms, lease: 0 }], writes }).takeOnce();
      // Not every lock has a queue.
      await Promise.race([stage.queued(key, name).catch(() => {}), lasting(0.2)]);
      return { turn };
    },
  };
}

/**
 * A's session is over by its own clock, and not yet by the server's: it was heard for longer than it was answered. By then its old
 * node is the first, and C waits behind it.
 */
export function sessionInDoubt(stillness: Stillness, timeout: number, writes: boolean): Situation {
  const { key, service } = stillness;
  const link = `A>${service}`;
  return {
    id: 'session-in-doubt',
    words: text(
      'A waits, hears nothing for a whole session, and begins another while the server still keeps the first.',
      'A 排队时整整一个会话都没收到回复，于是另开了会话，可服务器上的旧会话还没过期。',
    ),
    play: (stage) =>
      untilStandstill(stage, stillness, async () => {
        const { lasting, joins } = queueOf(stage, key, timeout, writes);
        await stage.client('B').invoke('acquire', key, 0).done;
        const turns = [await joins('A', 1.6 * timeout), await joins('C', timeout / 10)].map(({ turn }) => turn);
        await stage.fault('hold', link);
        turns.push(
          stage
            .client('B')
            .invoke('release', key)
            .done.then(() => {}),
        );
        // It connects anew at two thirds, which the server hears; that it gives the session up, the server does not.
        await lasting(0.75);
        await stage.fault('cut', link);
        await lasting(0.3);
        await stage.fault('sever', link);
        for (const fault of ['cut', 'hold'] as const) await stage.heal(fault, link);
        await Promise.all(turns);
      }),
  };
}

/** A gives the lock back, and B waits for it, while neither has a connection; both sessions outlast that. */
export function away(stillness: Stillness, timeout: number, writes: boolean): Situation {
  const { key, service } = stillness;
  const links = ['A', 'B'].map((name) => `${name}>${service}`);
  return {
    id: 'disconnect-during-release',
    words: text(
      'A and B have no connection for a while, just when A gives the lock back. Their sessions outlast that.',
      'A 正要释放锁时，A 和 B 都掉线了一会儿，但会话都没有过期。',
    ),
    play: (stage) =>
      untilStandstill(stage, stillness, async () => {
        const { lasting, joins } = queueOf(stage, key, timeout, writes);
        const a = stage.client('A');
        await a.invoke('acquire', key, 0).done;
        const { turn: waiting } = await joins('B', 0);
        for (const link of links) for (const fault of ['cut', 'sever'] as const) await stage.fault(fault, link);
        const leaving = a.invoke('release', key).done;
        await lasting(0.2);
        for (const link of links) {
          // What a client asked for before it had noticed would arrive on its next connection.
          await stage.fault('sever', link);
          await stage.heal('cut', link);
        }
        await Promise.all([leaving, waiting]);
      }),
  };
}
