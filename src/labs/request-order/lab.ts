import { setTimeout as pause } from 'node:timers/promises';
import { defineLab } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { text } from '../../protocol/text.ts';
import { waitUntilBlocked } from '../../workloads/services/wait-for-events.ts';
import { addBook, instances, removeBook, sender, services, watch } from './cart.ts';
import { checkCart } from './checker.ts';
import { checkWithCost } from './cost-checker.ts';
import { CartHarness } from './harness.ts';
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

const cartScene = { processes, watch, check: checkCart } as const;

const onTheWay: Scene = {
  ...cartScene,
  id: 'on-the-way',
  expect: { naive: 'violated', lock: 'violated', reference: 'holds', queue: 'holds' },
  async run(stage) {
    const harness = new CartHarness(stage).startInstances();
    const [first] = instances;
    const link = `${sender}>${first}`;
    await stage.fault('cut', link);
    const put = harness.send(addBook);
    // It is in the link, or has taken another way; where nothing holds it back it is let arrive.
    await (stage.faultless ? put.done : Promise.race([harness.waitForCall(put, first), put.done]));
    const taken = harness.send(removeBook);
    await Promise.race([harness.waitForCall(taken, first), harness.waitUntilApplied(taken)]);
    await stage.heal('cut', link);
    await comeToAnEnd(harness, [put, taken]);
  },
};

const stalled: Scene = {
  ...cartScene,
  id: 'standstill',
  expect: { naive: 'violated', lock: 'holds', reference: 'holds', queue: 'holds' },
  async run(stage) {
    const harness = new CartHarness(stage).startInstances();
    const points = await harness.pointsBeforeWrite();
    const put = harness.send(addBook);
    const standing = await harness.firstReached(points, put);
    const others = instances.filter((instance) => instance !== standing?.instance);
    const waiting = others.flatMap((other) => [
      waitUntilBlocked(stage, other),
      harness.waitForServerResponse(other, 'broker'),
    ]);
    const taken = harness.send(removeBook);
    // The other has done it, has sent it back as too early, or waits.
    await Promise.race([taken.done, ...others.map((other) => harness.waitForResponse(taken, other)), ...waiting]);
    standing?.point.release();
    await comeToAnEnd(harness, [put, taken]);
  },
};

const frozen: Scene = {
  ...cartScene,
  id: 'frozen',
  expect: { naive: 'violated', lock: 'violated', reference: 'holds', queue: 'holds' },
  async run(stage) {
    const harness = new CartHarness(stage).startInstances();
    const points = await harness.pointsBeforeWrite();
    const put = harness.send(addBook);
    const standing = await harness.firstReached(points, put);
    if (standing) {
      const { instance, point } = standing;
      await stage.fault('freeze', instance);
      point.release();
      const waiting = instances.map((one) => waitUntilBlocked(stage, one));
      const taken = harness.send(removeBook);
      // Somebody else has done it, or all wait for who is frozen.
      await Promise.race([
        harness.waitUntilApplied(taken),
        harness.waitForCall(taken, instance),
        ...waiting,
        pause(longPause),
      ]);
      const rested = harness.waitUntilIdle(instance);
      await stage.heal('freeze', instance);
      await rested;
      await comeToAnEnd(harness, [put, taken]);
    } else await comeToAnEnd(harness, [put, harness.send(removeBook)]);
  },
};

const sentAgain: Scene = {
  ...cartScene,
  id: 'sent-again',
  expect: { naive: 'violated', lock: 'violated', reference: 'holds', queue: 'holds' },
  faults: false,
  async run(stage) {
    const harness = new CartHarness(stage).startInstances();
    // The shop does not remember whether it was answered the first time.
    for (const change of [addBook, removeBook, addBook]) await comeToAnEnd(harness, [harness.send(change)]);
  },
};

/** Lines that are changed side by side, and how often each. */
const load = { lines: 8, changes: 5 } as const;
const measured = 'line-';

/** One change of each line after the other: all that is asked for at once is of different lines. */
async function change(harness: CartHarness, key: string, changes: number): Promise<void> {
  for (let version = 1; version <= changes; version += 1) {
    const quantity = version === load.changes ? null : version;
    await harness.send({ key, version, quantity }).ok();
  }
}

const cost: Scene = {
  ...cartScene,
  id: 'cost',
  expect: { naive: 'holds', lock: 'holds', reference: 'holds', queue: 'holds' },
  faults: false,
  async run(stage: Stage) {
    const harness = new CartHarness(stage).startInstances();
    const lines = Array.from({ length: load.lines }, (_, i) => i + 1);
    await Promise.all(lines.map((i) => change(harness, `warm-${i}`, 1)));
    await harness.settled();
    await Promise.all(lines.map((i) => change(harness, `${measured}${i}`, load.changes)));
    await harness.settled();
    await stage.refreshState();
  },
  check: (events) => checkWithCost(events, measured),
};

/** All that was sent is answered, and done; and the servers have said what has come of it. */
async function comeToAnEnd(harness: CartHarness, sent: readonly { ok(): Promise<unknown> }[]): Promise<void> {
  await Promise.all(sent.map((sending) => sending.ok()));
  await harness.settled();
}

export const requestOrder: Lab = defineLab({
  id: 'request-order',
  track: 'services',
  position: 170,
  services,
  clients: [
    { id: 'naive', title: text('naive: as they come', '朴素写法：来了就写') },
    { id: 'lock', title: text('with a lock', '加锁') },
    { id: 'reference', title: text('reference: versions', '参考实现：版本号'), pattern: 'versioned-write.ts' },
    { id: 'queue', title: text('one queue per key', '每个 key 一个队列'), pattern: 'keyed-queue.ts' },
  ],
  scenes: [onTheWay, stalled, frozen, sentAgain, cost],
  search: cartSearch(cartScene),
});
