import { defineLab, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { CrashPoint, CrashPointFilter } from '../../engine/stage/crash-point.ts';
import { text } from '../../protocol/text.ts';
import { checkNotifications, checkWithRetries } from './checker.ts';
import { meanings } from './display-hints.ts';
import { link, NotificationHarness, receiver, sender } from './harness.ts';
import { notificationSearch } from './search.ts';
import { payment, services, watch } from './tables.ts';

/** More tries than two notices may take together, whoever gives up after ten of each. */
const manyTries = 30;

const processes = [
  part(sender, {
    part: 'accountService',
    operations: ['pay', 'refund', 'run', 'payment'],
    reaches: ['accounts'],
    calls: [receiver],
    callLimit: 500,
  }),
  part(receiver, {
    part: 'orderService',
    operations: ['notify', 'reconcile'],
    reaches: ['orders'],
    calls: [sender],
  }),
];

const tellingScene = { processes, watch, check: checkNotifications } as const;

/** Ann pays for these. */
const [first, second] = [payment(1), payment(2)];

/** Whether a process comes to stand at one of these crash points before `over`. */
async function stands(points: readonly CrashPoint[], over: Promise<void>): Promise<boolean> {
  return Promise.race([...points.map(({ hit }) => hit), over.then(() => false)]);
}

const receiverDown: Scene = {
  ...tellingScene,
  id: 'receiver-down',
  expect: { naive: 'violated', endless: 'holds', reference: 'holds' },
  async run(stage) {
    const harness = new NotificationHarness(stage);
    harness.startService(sender);
    const halves = ['into received', 'update orders'].map(
      (words) => ({ side: 'after', service: 'orders', words }) as const,
    );
    const points = await Promise.all(halves.map((where) => stage.crashPoint(receiver, where)));
    const over = harness.pay(first).then(() => harness.settled());
    if (await stands(points, over)) {
      // The first try fails halfway and is answered with an error, the second is not answered at all.
      const refused = harness.waitForAttempts();
      await stage.fault('sever', `${receiver}>orders`);
      for (const point of points) point.release();
      await Promise.race([refused, over]);
      const unanswered = harness.waitForAttempts();
      await stage.fault('cut', link);
      await Promise.race([unanswered, over]);
      // What waited in the link is lost; only what is sent from now on arrives.
      await stage.fault('sever', link);
      await stage.heal('cut', link);
    }
    await over;
    await harness.waitUntilIdle();
  },
};

/** It dies where the payment is written, but not what is to be told; and where that is written, but not sent. */
const deaths: readonly (readonly CrashPointFilter[])[] = [
  [{ side: 'after', service: 'accounts', words: 'into payment' }],
  [
    { side: 'after', service: 'accounts', words: 'commit' },
    { side: 'before', service: receiver },
  ],
];

const senderDies: Scene = {
  ...tellingScene,
  id: 'sender-dies',
  expect: { naive: 'violated', endless: 'holds', reference: 'holds' },
  async run(stage) {
    const harness = new NotificationHarness(stage);
    harness.startService(sender);
    for (const [i, paying] of [first, second].entries()) {
      const points = await Promise.all((deaths[i] ?? []).map((where) => stage.crashPoint(sender, where)));
      const over = harness.pay(paying).then(() => harness.settled());
      if (await stands(points, over)) {
        await harness.restartSender();
        // Ann sees that it was not paid, and pays again.
        if (!harness.isPaid(paying)) await harness.pay(paying);
        harness.startService(sender);
      } else for (const point of points) point.release();
      await harness.settled();
    }
    await harness.waitUntilIdle();
  },
};

const lostReply: Scene = {
  ...tellingScene,
  id: 'lost-reply',
  expect: { naive: 'holds', endless: 'violated', reference: 'holds' },
  async run(stage) {
    const harness = new NotificationHarness(stage);
    harness.startService(sender);
    await stage.fault('hold', link);
    const over = harness.pay(first).then(() => harness.settled());
    await Promise.race([harness.waitUntilNotified(first), over]);
    await stage.fault('sever', link);
    await stage.heal('hold', link);
    await over;
    await harness.waitUntilIdle();
  },
};

const lateNotice: Scene = {
  ...tellingScene,
  id: 'late-notice',
  expect: { naive: 'violated', endless: 'violated', reference: 'holds' },
  async run(stage) {
    const harness = new NotificationHarness(stage);
    harness.startService(sender);
    const point = await stage.crashPoint(receiver, { side: 'before', service: 'orders' });
    const paid = harness.pay(first);
    await stands(
      [point],
      paid.then(() => harness.settled()),
    );
    await paid;
    await harness.refund(first);
    await harness.settled();
    // The first notice has stood in the receiver all the while.
    point.release();
    await harness.waitUntilIdle();
  },
};

const downForLong: Scene = {
  ...tellingScene,
  id: 'down-for-long',
  expect: { naive: 'violated', endless: 'violated', reference: 'holds' },
  async run(stage) {
    const harness = new NotificationHarness(stage);
    harness.startService(sender);
    await harness.pay(first);
    await harness.settled();
    await harness.waitUntilIdle();
    await stage.fault('kill', receiver);
    const insisting = harness.waitForAttempts(manyTries).then(() => true);
    await harness.refund(first);
    await harness.pay(second);
    if (await Promise.race([insisting, harness.settled().then(() => false)])) return;
    await stage.heal('kill', receiver);
    // What it asks for twice is news once.
    for (let i = 0; i < 2; i += 1) await stage.client(receiver).ask('reconcile', {}).done;
    await stage.refreshState();
  },
  check: checkWithRetries,
};

export const bestEffortNotification: Lab = defineLab({
  id: 'best-effort-notification',
  track: 'transactions',
  position: 150,
  services,
  clients: [
    { id: 'naive', title: text('naive: tells once', '朴素写法：只通知一次') },
    { id: 'endless', title: text('again and again, for ever', '没完没了地重试') },
    { ...referenceClient, pattern: 'best-effort-notification.ts' },
  ],
  scenes: [receiverDown, senderDies, lostReply, lateNotice, downForLong],
  meanings,
  search: notificationSearch({ processes, watch }),
});
