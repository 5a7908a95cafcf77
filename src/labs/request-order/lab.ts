import { setTimeout as pause } from 'node:timers/promises';
import type { Lab, Scene } from '../../engine/lab.ts';
import { part } from '../../engine/participants.ts';
import type { Stage } from '../../engine/stage.ts';
import { text } from '../../protocol/text.ts';
import { waits } from '../moments.ts';
import { passingMessages } from '../passing-messages.ts';
import { instances, puts, sender, services, takesOut, watch } from './cart.ts';
import { judgeWithCost } from './cost.ts';
import { CartFloor } from './floor.ts';
import { judge } from './judge.ts';
import { cartSearch } from './search.ts';

/** Nothing is slow here but the machine: what does not arrive is to be late, and not to fail. */
const callLimit = 10_000;
/** How long a frozen process stays so where nobody takes over from it, ms: longer than any lease here. */
const longPause = 4000;

const processes = [
  part(sender, { operations: ['send'], reaches: ['broker'], calls: instances, callLimit }),
  ...instances.map((name) =>
    part(name, { part: 'cartService', operations: ['write', 'run'], reaches: ['carts', 'broker'] }),
  ),
];

const cartScene = { processes, watch, judge } as const;

const onTheWay: Scene = {
  ...cartScene,
  id: 'on-the-way',
  expect: { naive: 'violated', lock: 'violated', reference: 'holds', queue: 'holds' },
  async play(stage) {
    const floor = new CartFloor(stage);
    floor.open();
    const [first] = instances;
    const link = `${sender}>${first}`;
    await stage.fault('cut', link);
    const put = floor.send(puts);
    // It is in the link, or has taken another way; where nothing holds it back it is let arrive.
    await (stage.faultless ? put.done : Promise.race([floor.asks(put, first), put.done]));
    const taken = floor.send(takesOut);
    await Promise.race([floor.asks(taken, first), floor.done(taken)]);
    await stage.heal('cut', link);
    await comeToAnEnd(floor, [put, taken]);
  },
};

const standstill: Scene = {
  ...cartScene,
  id: 'standstill',
  expect: { naive: 'violated', lock: 'holds', reference: 'holds', queue: 'holds' },
  async play(stage) {
    const floor = new CartFloor(stage);
    floor.open();
    const points = await floor.pointsBeforeWrite();
    const put = floor.send(puts);
    const standing = await floor.stands(points, put);
    const others = instances.filter((instance) => instance !== standing?.instance);
    const waiting = others.flatMap((other) => [waits(stage, other), floor.answered(other, 'broker')]);
    const taken = floor.send(takesOut);
    // The other has done it, has sent it back as too early, or waits.
    await Promise.race([taken.done, ...others.map((other) => floor.answers(taken, other)), ...waiting]);
    standing?.point.letGo();
    await comeToAnEnd(floor, [put, taken]);
  },
};

const frozen: Scene = {
  ...cartScene,
  id: 'frozen',
  expect: { naive: 'violated', lock: 'violated', reference: 'holds', queue: 'holds' },
  async play(stage) {
    const floor = new CartFloor(stage);
    floor.open();
    const points = await floor.pointsBeforeWrite();
    const put = floor.send(puts);
    const standing = await floor.stands(points, put);
    if (standing) {
      const { instance, point } = standing;
      await stage.fault('freeze', instance);
      point.letGo();
      const waiting = instances.map((one) => waits(stage, one));
      const taken = floor.send(takesOut);
      // Somebody else has done it, or all wait for who is frozen.
      await Promise.race([floor.done(taken), floor.asks(taken, instance), ...waiting, pause(longPause)]);
      const rested = floor.rests(instance);
      await stage.heal('freeze', instance);
      await rested;
      await comeToAnEnd(floor, [put, taken]);
    } else await comeToAnEnd(floor, [put, floor.send(takesOut)]);
  },
};

const sentAgain: Scene = {
  ...cartScene,
  id: 'sent-again',
  expect: { naive: 'violated', lock: 'violated', reference: 'holds', queue: 'holds' },
  faults: false,
  async play(stage) {
    const floor = new CartFloor(stage);
    floor.open();
    // The shop does not remember whether it was answered the first time.
    for (const change of [puts, takesOut, puts]) await comeToAnEnd(floor, [floor.send(change)]);
  },
};

/** Lines that are changed side by side, and how often each. */
const load = { lines: 8, changes: 5 } as const;
const measured = 'line-';

/** One change of each line after the other: all that is asked for at once is of different lines. */
async function change(floor: CartFloor, key: string, changes: number): Promise<void> {
  for (let version = 1; version <= changes; version += 1) {
    const quantity = version === load.changes ? null : version;
    await floor.send({ key, version, quantity }).ok();
  }
}

const cost: Scene = {
  ...cartScene,
  id: 'cost',
  expect: { naive: 'holds', lock: 'holds', reference: 'holds', queue: 'holds' },
  faults: false,
  async play(stage: Stage) {
    const floor = new CartFloor(stage);
    floor.open();
    const lines = Array.from({ length: load.lines }, (_, i) => i + 1);
    await Promise.all(lines.map((i) => change(floor, `warm-${i}`, 1)));
    await floor.settled();
    await Promise.all(lines.map((i) => change(floor, `${measured}${i}`, load.changes)));
    await floor.settled();
    await stage.look();
  },
  judge: (events) => judgeWithCost(events, measured),
};

/** All that was sent is answered, and done; and the servers have said what has come of it. */
async function comeToAnEnd(floor: CartFloor, sent: readonly { ok(): Promise<unknown> }[]): Promise<void> {
  await Promise.all(sent.map((sending) => sending.ok()));
  await floor.settled();
}

export const requestOrder: Lab = passingMessages({
  id: 'request-order',
  track: 'services',
  position: 170,
  services,
  clients: [
    { id: 'naive', title: text('naive: as they come', '朴素写法：来了就写'), file: 'request-order/naive.ts' },
    { id: 'lock', title: text('with a lock', '加锁'), file: 'request-order/lock.ts' },
    {
      id: 'reference',
      title: text('reference: versions', '参考实现：版本号'),
      file: 'request-order/reference.ts',
      shown: '../patterns/versioned-write.ts',
    },
    {
      id: 'queue',
      title: text('one queue per key', '每个 key 一个队列'),
      file: 'request-order/queue.ts',
      shown: '../patterns/keyed-queue.ts',
    },
  ],
  exercise: { file: 'request-order/exercise.ts', solution: 'request-order/solution.ts' },
  scenes: [onTheWay, standstill, frozen, sentAgain, cost],
  search: cartSearch(cartScene),
});
