import { setTimeout as pause } from 'node:timers/promises';
import { text } from '../../common/text/text.ts';
import { defineLab, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { waitUntilBlocked } from '../../course/workloads/services/wait-for-events.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { addBook, instances, removeBook, sender, services, watch } from './cart.ts';
import { checkCart } from './checker.ts';
import { checkWithCost } from './cost-checker.ts';
import { CartHarness } from './harness.ts';
import { cartSearch } from './search.ts';

/** Call timeout in milliseconds. It is long enough for a delayed request to succeed, even on a slow machine. */
const callLimit = 10_000;
/**
 * Maximum time that an instance stays frozen, in milliseconds. Every lease in this lab expires within this time, which
 * lets the other instance take over.
 */
const longPause = 4000;

const processes = [
  part(sender, { operations: ['send'], reaches: ['broker'], calls: instances, callLimit }),
  ...instances.map((name) =>
    part(name, { part: 'cartService', operations: ['write', 'run'], reaches: ['carts', 'broker'] }),
  ),
];

const cartScene = sceneFactory({ processes, watch, check: checkCart });

const onTheWay = cartScene({
  id: 'on-the-way',
  failing: ['naive', 'lock'],
  async run(stage) {
    const harness = new CartHarness(stage).withServices(...instances);
    const [first] = instances;
    const link = `${sender}>${first}`;
    await stage.fault('cut', link);
    const adding = harness.send(addBook);
    // Wait until the request has been sent over the partitioned link or has completed by another route. If faults are
    // disabled, always wait for the request to complete.
    await (stage.faultless ? adding.done : Promise.race([harness.waitForCall(adding, first), adding.done]));
    const removing = harness.send(removeBook);
    await Promise.race([harness.waitForCall(removing, first), harness.waitUntilApplied(removing)]);
    await stage.heal('cut', link);
    await harness.finish([adding, removing]);
  },
});

const stalled = cartScene({
  id: 'standstill',
  failing: ['naive'],
  async run(stage) {
    const harness = new CartHarness(stage).withServices(...instances);
    const points = await harness.pointsBeforeWrite();
    const adding = harness.send(addBook);
    const paused = await harness.firstReached(points, adding);
    const others = instances.filter((instance) => instance !== paused?.instance);
    const waiting = others.flatMap((other) => [
      waitUntilBlocked(stage, other),
      harness.waitForServerResponse(other, 'broker'),
    ]);
    const removing = harness.send(removeBook);
    // Wait until the other instance applies the change, rejects it as out of sequence, or blocks.
    await Promise.race([removing.done, ...others.map((other) => harness.waitForResponse(removing, other)), ...waiting]);
    paused?.point.release();
    await harness.finish([adding, removing]);
  },
});

const frozen = cartScene({
  id: 'frozen',
  failing: ['naive', 'lock'],
  async run(stage) {
    const harness = new CartHarness(stage).withServices(...instances);
    const points = await harness.pointsBeforeWrite();
    const adding = harness.send(addBook);
    const paused = await harness.firstReached(points, adding);
    if (paused) {
      const { instance, point } = paused;
      await stage.fault('freeze', instance);
      point.release();
      const waiting = instances.map((one) => waitUntilBlocked(stage, one));
      const removing = harness.send(removeBook);
      // Wait until the change is either applied by the running instance or blocked by the frozen instance.
      await Promise.race([
        harness.waitUntilApplied(removing),
        harness.waitForCall(removing, instance),
        ...waiting,
        pause(longPause),
      ]);
      const idle = harness.waitUntilIdle(instance);
      await stage.heal('freeze', instance);
      await idle;
      await harness.finish([adding, removing]);
    } else await harness.finish([adding, harness.send(removeBook)]);
  },
});

const sentAgain = cartScene({
  id: 'sent-again',
  failing: ['naive', 'lock'],
  faults: false,
  async run(stage) {
    const harness = new CartHarness(stage).withServices(...instances);
    // The shop resends the first change, as if it had missed the acknowledgment.
    for (const change of [addBook, removeBook, addBook]) await harness.finish([harness.send(change)]);
  },
});

/** The number of items changed in parallel, and the number of changes per item. */
const load = { lines: 8, changes: 5 } as const;
const measured = 'line-';

/** Sends one item's changes sequentially, so concurrent requests are always for different items. */
async function change(harness: CartHarness, key: string, changes: number): Promise<void> {
  for (let version = 1; version <= changes; version += 1) {
    const quantity = version === load.changes ? null : version;
    await harness.send({ key, version, quantity }).ok();
  }
}

const cost = cartScene({
  id: 'cost',
  faults: false,
  async run(stage: Stage) {
    const harness = new CartHarness(stage).withServices(...instances);
    const lines = Array.from({ length: load.lines }, (_, i) => i + 1);
    await Promise.all(lines.map((i) => change(harness, `warm-${i}`, 1)));
    await harness.settled();
    await Promise.all(lines.map((i) => change(harness, `${measured}${i}`, load.changes)));
    await harness.settled();
    await stage.refreshState();
  },
  check: (events) => checkWithCost(events, measured),
});

export const requestOrder: Lab = defineLab({
  id: 'request-order',
  track: 'services',
  position: 170,
  services,
  clients: [
    { id: 'naive', title: text('naive: arrival order', '朴素写法：来了就写') },
    { id: 'lock', title: text('with a lock', '加锁') },
    { id: 'reference', title: text('reference: versions', '参考实现：版本号'), pattern: 'versioned-write.ts' },
    { id: 'queue', title: text('one queue per key', '每个 key 一个队列'), pattern: 'keyed-queue.ts' },
  ],
  starter: 'naive',
  scenes: [onTheWay, stalled, frozen, sentAgain, cost],
  search: cartSearch(cartScene.defaults),
});
