/** The situations of a lock's search. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Situation } from '../engine/search/situation.ts';
import { text } from '../protocol/text.ts';
import { type Task, Turns } from './lock-turns.ts';

/** @param most A goes on after so long, ms: B may be waiting for a row that it has */
export function lateWrite(key: string, service: string, task: Task, most: number): Situation {
  return {
    words: text('A stands still before its write until B has written.', 'A 正要写入时卡住了，直到 B 写完才继续。'),
    async play(stage) {
      const take = (name: string): Promise<void> =>
        new Turns(stage, key, { client: stage.client(name), tasks: [task], writes: true }).takeOnce();
      const writing = await stage.crashPoint('A', { side: 'before', during: 'write', service });
      const first = take('A');
      await Promise.race([first, writing.there]);
      await stage.fault('freeze', 'A');
      const second = take('B');
      await Promise.race([second, delay(most, undefined, { ref: false })]);
      await stage.heal('freeze', 'A');
      writing.letGo();
      await Promise.all([first, second]);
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
