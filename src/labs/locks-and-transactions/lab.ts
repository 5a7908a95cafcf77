import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { waitUntilBlocked } from '../../course/workloads/services/wait-for-events.ts';
import { finishes } from '../../engine/search/workload/blocking.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import { challenges } from './challenges.ts';
import { checkSales } from './checker.ts';
import { overlapPurchases } from './overlapping-purchases.ts';
import type { Purchase } from './purchase.ts';
import { purchaseSearch } from './search.ts';
import { instances, processes, servers, watch } from './shop.ts';

const clients = [
  naiveClient,
  { id: 'unlock-first', title: text('unlock first', '先解锁再提交') },
  { id: 'commit-first', title: text('commit first', '先提交再解锁') },
  { id: 'session-lock', title: text('session lock', '会话级咨询锁') },
  { id: 'transaction-lock', title: text('transaction lock', '事务级咨询锁') },
  { id: 'optimistic', title: text('optimistic', '乐观锁') },
  referenceClient,
];

const shopScene = sceneFactory({ processes, watch, check: checkSales });

const ann: Purchase = { order: 'order-1', customer: 'ann', product: 'book', quantity: 2 };
const bob: Purchase = { order: 'order-2', customer: 'bob', product: 'book', quantity: 3 };

const beforeUpdate: CrashPointFilter = { side: 'before', service: 'postgres', words: 'update product' };
/** Optional, because a solution that consists of one statement sends no COMMIT. */
const beforeCommit: CrashPointFilter = { side: 'before', service: 'postgres', words: 'commit', optional: true };

const lostUpdate = shopScene({
  id: 'lost-update',
  failing: ['naive'],
  run: (stage) => overlapPurchases(stage, { pause: beforeUpdate, purchases: [ann, bob] }),
});

const unlockBeforeCommit = shopScene({
  id: 'unlock-before-commit',
  failing: ['naive', 'unlock-first'],
  run: (stage) => overlapPurchases(stage, { pause: beforeCommit, purchases: [ann, bob] }),
});

const lostLock = shopScene({
  id: 'lost-lock',
  failing: ['naive', 'unlock-first', 'commit-first'],
  run: (stage) =>
    overlapPurchases(stage, {
      pause: beforeUpdate,
      purchases: [ann, bob],
      async meanwhile() {
        // Record the lock before the restart erases it.
        await stage.refreshState();
        const reconnected = Promise.all(instances.map((name) => stage.client(name).connects('redis')));
        await Promise.all([stage.fault('restart-empty', 'redis'), reconnected]);
      },
    }),
});

const poster = (purchase: Purchase): Purchase => ({ ...purchase, product: 'poster', quantity: 1 });

const lastItem = shopScene({
  id: 'last-item',
  failing: ['naive'],
  run: (stage) => overlapPurchases(stage, { pause: beforeUpdate, purchases: [poster(ann), poster(bob)] }),
});

/** How long a lock may outlive its request, in milliseconds. Closing a connection releases its locks asynchronously. */
const cleanupMs = 1000;

const leakedLock = shopScene({
  id: 'leaked-lock',
  faults: false,
  failing: ['session-lock'],
  async run(stage) {
    const [one, two] = instances;
    await stage.client(one).ask('buy', { ...ann, customer: '' }).done;
    const blocked = waitUntilBlocked(stage, two);
    const next = stage.client(two).ask('buy', bob);
    await Promise.race([next.done, blocked]);
    await finishes(stage, next.done, cleanupMs);
    await stage.refreshState();
    if (stage.latestValue('postgres', `waiting/${two}`) === null) await next.ok();
  },
});

export const locksAndTransactions: Lab = defineLab({
  id: 'locks-and-transactions',
  track: 'services',
  position: 210,
  services: servers,
  clients,
  starter: 'naive',
  scenes: [lostUpdate, unlockBeforeCommit, lostLock, lastItem, leakedLock],
  challenges,
  search: purchaseSearch,
});
