/** The situations of a lock's search. */
import { setTimeout as delay } from 'node:timers/promises';
import { judgeWrites, type WritesOptions } from '../checkers/judge-writes.ts';
import type { Where } from '../engine/crash-point.ts';
import type { Situation } from '../engine/search/situation.ts';
import type { Stage } from '../engine/stage.ts';
import { type Text, text } from '../protocol/text.ts';
import { type Stillness, untilStandstill } from './lock-standstill.ts';
import { type Task, Turns } from './lock-turns.ts';

/** So many commands a lock may take before it is won. */
const toWin = 3;

/** A stands still at a place until B has had its turn, or waits in vain: for a row that A has, perhaps. Nobody else comes. */
function overtaken(words: Text, where: Where, { key, quiet }: Stillness, task: Task): Situation {
  return {
    words,
    async play(stage) {
      const take = (name: string): Promise<void> =>
        new Turns(stage, key, { client: stage.client(name), tasks: [task], writes: true }).takeOnce();
      const point = await stage.crashPoint('A', where);
      const first = take('A');
      if (!(await Promise.race([first, point.there]))) return;
      await stage.fault('freeze', 'A');
      const second = take('B');
      await Promise.race([second, delay(quiet, undefined, { ref: false })]);
      await stage.heal('freeze', 'A');
      point.letGo();
      await Promise.all([first, second]);
    },
  };
}

export function lateWrite(stillness: Stillness, service: string, task: Task): Situation {
  const words = text('A stands still before its write until B has written.', 'A 正要写入时卡住了，直到 B 写完才继续。');
  return overtaken(words, { side: 'before', during: 'write', service }, stillness, task);
}

/** The same on its way to the lock: the next holder would hide what comes of it. */
export function lateTurns(stillness: Stillness, task: Task): Situation[] {
  return Array.from({ length: toWin }, (_, i) => {
    const words = text(
      `A stands still after command ${i + 1} of its acquire until B has written.`,
      `A 在 acquire 的第 ${i + 1} 条命令之后卡住了，直到 B 写完才继续。`,
    );
    return overtaken(words, { side: 'after', during: 'acquire', nth: i + 1 }, stillness, task);
  });
}

/**
 * A writes, works for longer than its lease while B waits, and writes again: undisturbed, with one renewal that fails, and
 * after it has lost the lock once.
 */
export function slowWork(stillness: Stillness, lease: number, options: WritesOptions): Situation[] {
  const { key, service } = stillness;
  const play = (stage: Stage, fails: boolean): Promise<void> =>
    untilStandstill(stage, stillness, async () => {
      const [a, link] = [stage.client('A'), `A>${service}`];
      if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
      const tasks = [{ ms: 0, lease }];
      const rival = new Turns(stage, key, { client: stage.client('B'), tasks, writes: true }).takeOnce();
      await a.invoke('write', key, 'A’s 1').done;
      const working = a.invoke('work', key, 2.5 * lease).done;
      if (fails) {
        await stage.fault('hold', link);
        await Promise.race([stage.held(link), working]);
        await stage.fault('sever', link);
        await stage.heal('hold', link);
      }
      // Who cannot renew may give up, if it stops the work.
      if ((await working).value !== false || !fails) await a.invoke('write', key, 'A’s 2').done;
      await Promise.all([a.invoke('release', key).done, rival]);
    });
  const judge: Situation['judge'] = (events) => judgeWrites(events, key, { ...options, slow: 'A' });
  return [
    {
      words: text('A works for longer than its lease.', 'A 干活的时间比租约还长。'),
      play: (stage) => play(stage, false),
      judge,
    },
    {
      words: text(
        'A works for longer than its lease, and the reply to one renewal is lost.',
        'A 干活的时间比租约还长，其间有一次续租的回复丢了。',
      ),
      play: (stage) => play(stage, true),
      judge,
    },
    {
      words: text(
        'A stands still until its lease is over. Then it takes the lock again, and works for longer than its lease.',
        'A 卡到租约过期。之后它重新拿到锁，这次干活的时间比租约还长。',
      ),
      async play(stage) {
        const a = stage.client('A');
        if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
        await stage.fault('freeze', 'A');
        await stage.owned(key, null, service);
        await stage.heal('freeze', 'A');
        await a.invoke('release', key).done;
        await play(stage, false);
      },
      judge,
    },
  ];
}

/**
 * A's session is over by its own clock, and not yet by the server's: it was heard for longer than it was answered. By then its old
 * node is the first, and C waits behind it.
 */
export function sessionInDoubt(stillness: Stillness, timeout: number, writes: boolean): Situation {
  const { key, service } = stillness;
  const link = `A>${service}`;
  return {
    words: text(
      'A waits, hears nothing for a whole session, and begins another while the server still keeps the first.',
      'A 排队时整整一个会话都没收到回复，于是另开了会话，可服务器上的旧会话还没过期。',
    ),
    play: (stage) =>
      untilStandstill(stage, stillness, async () => {
        const lasting = (share: number): Promise<void> => delay(share * timeout, undefined, { signal: stage.signal });
        const take = (name: string, ms: number): Promise<void> =>
          new Turns(stage, key, { client: stage.client(name), tasks: [{ ms, lease: 0 }], writes }).takeOnce();
        await stage.client('B').invoke('acquire', key, 0).done;
        const turns: Promise<void>[] = [];
        for (const [name, ms] of [
          ['A', 1.6 * timeout],
          ['C', timeout / 10],
        ] as const) {
          turns.push(take(name, ms));
          // Not every lock has a queue.
          await Promise.race([stage.queued(key, name).catch(() => {}), lasting(0.2)]);
        }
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
    words: text(
      'A and B have no connection for a while, just when A gives the lock back. Their sessions outlast that.',
      'A 正要释放锁时，A 和 B 都掉线了一会儿，但会话都没有过期。',
    ),
    play: (stage) =>
      untilStandstill(stage, stillness, async () => {
        const lasting = (share: number): Promise<void> => delay(share * timeout, undefined, { signal: stage.signal });
        const a = stage.client('A');
        await a.invoke('acquire', key, 0).done;
        const tasks = [{ ms: 0, lease: 0 }];
        const waiting = new Turns(stage, key, { client: stage.client('B'), tasks, writes }).takeOnce();
        // Not every lock has a queue.
        await Promise.race([stage.queued(key, 'B').catch(() => {}), lasting(0.2)]);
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

/** So many of the servers are gone that the others are just enough. That is no reason to throw. */
export function minorityDown(key: string, services: readonly string[], lease: number): Situation {
  const gone = services.slice(Math.floor(services.length / 2) + 1);
  return {
    words: text(`${gone.length} masters are down.`, `${gone.length} 个节点宕机了。`),
    async play(stage) {
      for (const service of gone) await stage.fault('kill', service);
      for (const client of stage.clients) {
        const asking = client.invoke('acquire', key, lease);
        if ((await asking.done).type === 'fail') continue;
        await asking.ok();
        await client.invoke('release', key).done;
      }
    },
  };
}

/** A reaches a minority of the servers, and B the others. */
export function partition(key: string, services: readonly string[], lease: number): Situation {
  const minority = Math.floor(services.length / 2);
  const links = services.map((service, i) => `${i < minority ? 'B' : 'A'}>${service}`);
  return {
    words: text(
      `A reaches ${minority} masters, and B the others.`,
      `A 只连得上 ${minority} 个节点，B 只连得上其余的。`,
    ),
    async play(stage) {
      for (const link of links) await stage.fault('cut', link);
      const tasks = [{ ms: lease / 2, lease }];
      const taken = Promise.all(
        ['A', 'B'].map((name) =>
          new Turns(stage, key, { client: stage.client(name), tasks, writes: false }).takeOnce(),
        ),
      );
      await Promise.race([taken, delay(2 * lease)]);
      for (const link of links) await stage.heal('cut', link);
      await taken;
    },
  };
}
