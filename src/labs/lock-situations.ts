/** The situations of a lock's search. */
import { setTimeout as delay } from 'node:timers/promises';
import { judgeWrites, type WritesOptions } from '../checkers/judge-writes.ts';
import type { Where } from '../engine/crash-point.ts';
import type { Situation } from '../engine/search/situation.ts';
import type { Stage } from '../engine/stage.ts';
import { type Text, text } from '../protocol/text.ts';
import { type Stillness, untilStandstill } from './lock-standstill.ts';
import { type Task, Turns } from './lock-turns.ts';
import { longWhile, muchLater } from './situations.ts';

/** So many commands a lock may take before it is won. */
const toWin = 3;
/** A client that wakes up has so long to connect anew; not every one needs to. ms */
const toReconnect = 300;

/** So much of a long lease is left after the work, ms. */
const toRelease = 1500;

/** A client has one turn. */
export type Take = (stage: Stage, name: string) => Promise<void>;

/** A stands still at a place until B has had its turn, or waits in vain: for a row that A has, perhaps. Nobody else comes. */
function overtaken(id: string, words: Text, stillness: Stillness, take: Take, where: Where): Situation {
  return {
    id,
    words,
    async play(stage) {
      const point = await stage.crashPoint('A', where);
      const first = take(stage, 'A');
      if (!(await Promise.race([untilStandstill(stage, stillness, () => first), point.there]))) return;
      await stage.fault('freeze', 'A');
      const second = take(stage, 'B');
      await Promise.race([second, delay(stillness.quiet, undefined, { ref: false })]);
      await stage.heal('freeze', 'A');
      point.letGo();
      await untilStandstill(stage, stillness, () => Promise.all([first, second]));
    },
  };
}

export function lateWrite(stillness: Stillness, service: string, take: Take): Situation {
  const words = text('A stands still before its write until B has written.', 'A 正要写入时卡住了，直到 B 写完才继续。');
  return overtaken('pause-before-write', words, stillness, take, { side: 'before', during: 'write', service });
}

/** The same on its way to the lock: the next holder would hide what comes of it. */
export function lateTurns(stillness: Stillness, take: Take): Situation[] {
  return Array.from({ length: toWin }, (_, i) => {
    const words = text(
      `A stands still after command ${i + 1} of its acquire until B has had its turn.`,
      `A 在 acquire 的第 ${i + 1} 条命令之后卡住了，直到 B 用完锁才继续。`,
    );
    const where: Where = { side: 'after', during: 'acquire', nth: i + 1 };
    return overtaken(`pause-in-acquire-${i + 1}`, words, stillness, take, where);
  });
}

/** Whatever A looks up for its write is B's by then. It writes twice: the first may go with a connection that has ended meanwhile. */
export function writeBeside(stillness: Stillness, lease: number, take: Take): Situation {
  const { key, quiet } = stillness;
  return {
    id: 'stale-write-during-next-hold',
    words: text(
      'A stands still at its work. When it goes on and writes, B has written and still has the lock.',
      'A 干活时卡住了。等它醒来写入时，B 已经写完，锁还在 B 手里。',
    ),
    play: (stage) =>
      untilStandstill(stage, { ...stillness, quiet: 2 * quiet }, async () => {
        const a = stage.client('A');
        if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
        await stage.fault('freeze', 'A');
        const written = await stage.crashPoint('B', { side: 'before', during: 'release' });
        const second = take(stage, 'B');
        await Promise.race([written.there, second, delay(quiet, undefined, { ref: false })]);
        await stage.heal('freeze', 'A');
        await a.invoke('write', key, 'A’s 1').done;
        await delay(toReconnect);
        await a.invoke('write', key, 'A’s 2').done;
        written.letGo();
        await Promise.all([a.invoke('release', key).done, second]);
      }),
  };
}

/** Whoever waits, waits for as long as it takes. @param leased whether the lock has a lease; it outlasts the work */
export function longWait(stillness: Stillness, leased: boolean, take: Take): Situation {
  const { key } = stillness;
  return {
    id: 'long-wait',
    words: text('A works for seconds, while B and C wait.', 'A 一干就是好几秒，B 和 C 一直在等。'),
    async play(stage) {
      const a = stage.client('A');
      if ((await a.invoke('acquire', key, leased ? longWhile + toRelease : 0).done).type !== 'ok') return;
      const waiting = ['B', 'C'].map((name) => take(stage, name));
      await a.invoke('work', key, longWhile).done;
      await untilStandstill(stage, stillness, () => Promise.all([a.invoke('release', key).done, ...waiting]));
    },
  };
}

/** The numbers of a queue, and those of a fence, get a second digit. */
export function manyTurns(stillness: Stillness, task: Task, writes: boolean): Situation {
  const tasks = Array.from({ length: 5 }, () => task);
  return {
    id: 'many-handovers',
    words: text('The lock changes hands more than ten times.', '这把锁接连换手了十几次。'),
    play: (stage) =>
      untilStandstill(stage, stillness, () =>
        Promise.all(
          stage.clients.map((client) => new Turns(stage, stillness.key, { client, tasks, writes }).take(() => false)),
        ),
      ),
  };
}

/** A lease that is minutes too long shows only when nobody gives the lock back. */
export function diesAhead(stillness: Stillness, lease: number, take: Take): Situation {
  return {
    id: 'crash-with-clock-ahead',
    words: text('A’s clock is minutes ahead, and A dies with the lock.', 'A 的时钟快了几分钟，它拿着锁宕机了。'),
    play: (stage) =>
      untilStandstill(stage, stillness, async () => {
        await stage.fault('clock-ahead', 'A');
        await stage.client('A').invoke('acquire', stillness.key, lease).done;
        await stage.fault('kill', 'A');
        await take(stage, 'B');
      }),
  };
}

/** Then the lease has to end the lock, and nothing may renew it any more. */
export function releaseLost(stillness: Stillness, services: readonly string[], lease: number, take: Take): Situation {
  const { key } = stillness;
  const links = services.map((service) => `A>${service}`);
  return {
    id: 'release-lost',
    words: text('A’s release never arrives, and A lives on.', 'A 释放锁的请求没有送到，而 A 还活着。'),
    play: (stage) =>
      untilStandstill(stage, stillness, async () => {
        const a = stage.client('A');
        if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
        for (const link of links) await stage.fault('cut', link);
        const leaving = a.invoke('release', key).done;
        await Promise.race([leaving, ...links.map((link) => stage.held(link, 'requests'))]);
        for (const link of links) {
          await stage.fault('sever', link);
          await stage.heal('cut', link);
        }
        await Promise.all([leaving, take(stage, 'B')]);
      }),
  };
}

/** What a lock keeps from holder to holder may have a lease of its own. */
export function unused(stillness: Stillness, take: Take): Situation {
  return {
    id: 'idle-lock',
    words: text('Nobody wants the lock for some seconds. Then A comes.', '好几秒都没人要这把锁，然后 A 来了。'),
    async play(stage) {
      for (const name of ['B', 'C']) await untilStandstill(stage, stillness, () => take(stage, name));
      await muchLater(stage);
      await untilStandstill(stage, stillness, () => take(stage, 'A'));
    },
  };
}

/**
 * A writes, works for longer than its lease while B waits, and writes again: undisturbed, with one renewal that fails, and
 * after it has lost the lock once.
 */
export function slowWork(stillness: Stillness, lease: number, options: WritesOptions): Situation[] {
  const { key, service } = stillness;
  const play = (stage: Stage, fails: boolean, ms = 2.5 * lease): Promise<void> =>
    untilStandstill(stage, { ...stillness, quiet: stillness.quiet + ms }, async () => {
      const [a, link] = [stage.client('A'), `A>${service}`];
      if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
      const tasks = [{ ms: 0, lease }];
      const rival = new Turns(stage, key, { client: stage.client('B'), tasks, writes: true }).takeOnce();
      await a.invoke('write', key, 'A’s 1').done;
      const working = a.invoke('work', key, ms).done;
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
      id: 'work-outlasts-lease',
      words: text('A works for many times as long as its lease.', 'A 干活的时间是租约的好多倍。'),
      play: (stage) => play(stage, false, longWhile),
      judge,
    },
    {
      id: 'renewal-reply-lost',
      words: text(
        'A works for longer than its lease, and the reply to one renewal is lost.',
        'A 干活的时间比租约还长，其间有一次续租的回复丢了。',
      ),
      play: (stage) => play(stage, true),
      judge,
    },
    {
      id: 'reacquire-after-expiry',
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

/** The reply that gives A the lock is held for a good part of the lease. Then it arrives, or goes with its connection. */
export function lateGrants(stillness: Stillness, lease: number): Situation[] {
  const { key, service } = stillness;
  const link = `A>${service}`;
  const play = (stage: Stage, isLost: boolean): Promise<void> =>
    untilStandstill(stage, stillness, async () => {
      const a = stage.client('A');
      const asking = a.invoke('acquire', key, lease);
      await stage.atGrant(asking, service, key, async () => {
        await delay(0.4 * lease);
        if (isLost) await stage.fault('sever', link);
      });
      if ((await asking.done).type !== 'ok') return;
      await stage.look();
      await a.invoke('release', key).done;
    });
  return [
    {
      id: 'grant-reply-delayed',
      words: text('The reply that gives A the lock comes late.', '告诉 A 拿到锁的那条回复迟到了。'),
      play: (stage) => play(stage, false),
    },
    {
      id: 'grant-reply-lost',
      words: text(
        'The reply that gives A the lock is lost, and A hears of that late.',
        '告诉 A 拿到锁的那条回复丢了，A 过了好一阵才发现。',
      ),
      play: (stage) => play(stage, true),
    },
  ];
}

/** So many of the servers are gone that the others are just enough. That is no reason to throw. */
export function minorityDown(key: string, services: readonly string[], lease: number): Situation {
  const gone = services.slice(Math.floor(services.length / 2) + 1);
  return {
    id: 'minority-down',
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

/** Too few servers are left for anybody. An error comes sooner than a silence is noticed, and is no vote either. */
export function majorityDown(key: string, services: readonly string[], lease: number): Situation {
  const gone = services.slice(Math.floor(services.length / 2));
  return {
    id: 'majority-down',
    words: text(`${gone.length} masters are down.`, `${gone.length} 个节点宕机了。`),
    async play(stage) {
      for (const service of gone) await stage.fault('kill', service);
      const turns = new Turns(stage, key, {
        client: stage.client('A'),
        tasks: [{ ms: lease / 2, lease }],
        writes: false,
      });
      await Promise.race([turns.takeOnce(), delay(2 * lease)]);
    },
  };
}

/** A reaches a minority of the servers, and B the others. */
export function partition(key: string, services: readonly string[], lease: number): Situation {
  const minority = Math.floor(services.length / 2);
  const links = services.map((service, i) => `${i < minority ? 'B' : 'A'}>${service}`);
  return {
    id: 'partition',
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
