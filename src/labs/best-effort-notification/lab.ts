import { text } from '../../common/text/text.ts';
import { defineLab, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { CrashPoint, CrashPointFilter } from '../../engine/stage/crash-point.ts';
import { checkNotifications, checkWithRetries } from './checker.ts';
import { meanings } from './display-hints.ts';
import { link, NotificationHarness, receiver, sender } from './harness.ts';
import { notificationSearch } from './search.ts';
import { payment, services, watch } from './tables.ts';

/**
 * More attempts than a correct sender can make. There are two notifications, and each is allowed at most ten attempts.
 */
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

const notificationScene = sceneFactory({ processes, watch, check: checkNotifications });

/** Ann's two payments. */
const [first, second] = [payment(1), payment(2)];

/** Returns whether any of the crash points is reached before the `over` promise resolves. */
async function reachesAny(points: readonly CrashPoint[], over: Promise<void>): Promise<boolean> {
  return Promise.race([...points.map(({ hit }) => hit), over.then(() => false)]);
}

const receiverDown = notificationScene({
  id: 'receiver-down',
  failing: ['naive'],
  async run(stage) {
    const harness = new NotificationHarness(stage).withServices(sender);
    const halves = ['into received', 'update orders'].map(
      (words) => ({ side: 'after', service: 'orders', words }) as const,
    );
    const points = await Promise.all(halves.map((where) => stage.crashPoint(receiver, where)));
    const over = harness.pay(first).then(() => harness.settled());
    if (await reachesAny(points, over)) {
      // The first attempt fails partway through and gets an error response. The second gets no response.
      const refused = harness.waitForAttempts();
      await stage.fault('sever', `${receiver}>orders`);
      for (const point of points) point.release();
      await Promise.race([refused, over]);
      const unanswered = harness.waitForAttempts();
      await stage.fault('cut', link);
      await Promise.race([unanswered, over]);
      // Discard the traffic buffered in the link, so that only new requests arrive.
      await stage.fault('sever', link);
      await stage.heal('cut', link);
    }
    await over;
    await harness.waitUntilIdle();
  },
});

/**
 * The sender's crash points. The first crash occurs between writing the payment and writing the notification. The
 * second occurs between committing the transaction and sending the notification.
 */
const crashFilters: readonly (readonly CrashPointFilter[])[] = [
  [{ side: 'after', service: 'accounts', words: 'into payment' }],
  [
    { side: 'after', service: 'accounts', words: 'commit' },
    { side: 'before', service: receiver },
  ],
];

const senderDies = notificationScene({
  id: 'sender-dies',
  failing: ['naive'],
  async run(stage) {
    const harness = new NotificationHarness(stage).withServices(sender);
    for (const [i, paying] of [first, second].entries()) {
      const points = await Promise.all((crashFilters[i] ?? []).map((where) => stage.crashPoint(sender, where)));
      const over = harness.pay(paying).then(() => harness.settled());
      if (await reachesAny(points, over)) {
        await harness.restartSender();
        // If the payment was rolled back, Ann pays again.
        if (!harness.isPaid(paying)) await harness.pay(paying);
        harness.startService(sender);
      } else for (const point of points) point.release();
      await harness.settled();
    }
    await harness.waitUntilIdle();
  },
});

const lostReply = notificationScene({
  id: 'lost-reply',
  failing: ['endless'],
  async run(stage) {
    const harness = new NotificationHarness(stage).withServices(sender);
    await stage.fault('hold', link);
    const over = harness.pay(first).then(() => harness.settled());
    await Promise.race([harness.waitUntilNotified(first), over]);
    await stage.fault('sever', link);
    await stage.heal('hold', link);
    await over;
    await harness.waitUntilIdle();
  },
});

const lateNotice = notificationScene({
  id: 'late-notice',
  failing: ['naive', 'endless'],
  async run(stage) {
    const harness = new NotificationHarness(stage).withServices(sender);
    const point = await stage.crashPoint(receiver, { side: 'before', service: 'orders' });
    const paid = harness.pay(first);
    await reachesAny(
      [point],
      paid.then(() => harness.settled()),
    );
    await paid;
    await harness.refund(first);
    await harness.settled();
    // Resume the first notification, which has been paused in the receiver all this time.
    point.release();
    await harness.waitUntilIdle();
  },
});

const downForLong = notificationScene({
  id: 'down-for-long',
  failing: ['naive', 'endless'],
  async run(stage) {
    const harness = new NotificationHarness(stage).withServices(sender);
    await harness.pay(first);
    await harness.settled();
    await harness.waitUntilIdle();
    await stage.fault('kill', receiver);
    const keepsRetrying = harness.waitForAttempts(manyTries).then(() => true);
    await harness.refund(first);
    await harness.pay(second);
    if (await Promise.race([keepsRetrying, harness.settled().then(() => false)])) return;
    await stage.heal('kill', receiver);
    // Reconcile twice to check that reconciliation is idempotent.
    for (let i = 0; i < 2; i += 1) await stage.client(receiver).ask('reconcile', {}).done;
    await stage.refreshState();
  },
  check: checkWithRetries,
});

export const bestEffortNotification: Lab = defineLab({
  id: 'best-effort-notification',
  track: 'transactions',
  position: 150,
  services,
  clients: [
    { id: 'naive', title: text('naive: notify once', '朴素写法：只通知一次') },
    { id: 'endless', title: text('retry forever', '无限重试') },
    { ...referenceClient, pattern: 'best-effort-notification.ts' },
  ],
  starter: 'naive',
  scenes: [receiverDown, senderDies, lostReply, lateNotice, downForLong],
  meanings,
  search: notificationSearch({ processes, watch }),
});
