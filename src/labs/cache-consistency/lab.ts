import { setTimeout as delay } from 'node:timers/promises';
import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { waitForEvent } from '../../course/workloads/services/wait-for-events.ts';
import { challenges } from './challenges.ts';
import { checkPrices, checkRebuild } from './checker.ts';
import {
  afterQuery,
  crashAfterCommit,
  isCommit,
  overtakeRead,
  read,
  redisReply,
  relay,
  relayAndRead,
  unlessBlocked,
  update,
} from './scene-steps.ts';
import { priceSearch } from './search.ts';
import { instance, processes, servers, watch } from './shop.ts';

const clients = [
  naiveClient,
  { id: 'update-first', title: text('update first', '先更新再删除') },
  { id: 'double-delete', title: text('double delete', '延迟双删') },
  { id: 'rebuild-lock', title: text('rebuild lock', '重建锁') },
  { id: 'outbox', title: text('outbox', '消息表') },
  { id: 'lease', title: text('lease', '租约') },
  { ...referenceClient, file: 'solution.ts' },
];

const cacheScene = sceneFactory({ processes, watch, check: checkPrices });

const deleteFirst = cacheScene({
  id: 'delete-first',
  failing: ['naive'],
  async run(stage) {
    await read(stage).ok();
    const point = await stage.crashPoint('writer', { side: 'before', service: 'postgres', words: 'update product' });
    const updating = update(stage);
    await point.reached(updating);
    const reading = read(stage);
    await unlessBlocked(stage, 'reader', reading.done);
    point.release();
    await Promise.all([reading.ok(), updating.ok()]);
    await relayAndRead(stage);
  },
});

const staleRefill = cacheScene({
  id: 'stale-refill',
  failing: ['naive', 'update-first', 'rebuild-lock'],
  run: (stage) =>
    overtakeRead(
      stage,
      () => update(stage).ok(),
      Promise.all([waitForEvent(stage, isCommit), redisReply(stage, 'writer')]),
    ),
});

const writerCrash = cacheScene({
  id: 'writer-crash',
  failing: ['update-first', 'rebuild-lock', 'lease'],
  async run(stage) {
    await read(stage).ok();
    await crashAfterCommit(stage);
    await relayAndRead(stage);
  },
});

const withoutLease = ['naive', 'update-first', 'double-delete', 'rebuild-lock', 'outbox'];

const slowReader = cacheScene({
  id: 'slow-reader',
  failing: withoutLease,
  run: (stage) =>
    overtakeRead(stage, async () => {
      await update(stage).ok();
      await relay(stage);
    }),
});

const refillAfterRelay = cacheScene({
  id: 'refill-after-relay',
  failing: [...withoutLease, 'lease'],
  run: (stage) => overtakeRead(stage, () => crashAfterCommit(stage).then(() => relay(stage))),
});

const readers = ['reader-1', 'reader-2', 'reader-3'] as const;
/** How long the rebuild lasts after the other readers have reached Redis, in milliseconds. */
const rebuildMs = 300;

const stampede = cacheScene({
  id: 'stampede',
  failing: ['naive', 'update-first', 'double-delete', 'outbox'],
  processes: readers.map(instance),
  check: checkRebuild,
  async run(stage) {
    const [first, ...others] = readers;
    const point = await stage.crashPoint(first, afterQuery);
    const rebuilding = read(stage, first);
    await point.reached(rebuilding);
    // Hold each refill as well, so that every reader finds the entry missing.
    const points = await Promise.all(others.map((name) => stage.crashPoint(name, { ...afterQuery, optional: true })));
    const reads = others.map((name) => read(stage, name));
    await Promise.all(
      reads.map(({ process, done }, i) => Promise.race([done, points[i]?.hit, redisReply(stage, process)])),
    );
    await delay(rebuildMs, undefined, { signal: stage.signal });
    for (const one of [point, ...points]) one.release();
    await Promise.all([rebuilding, ...reads].map((one) => one.ok()));
  },
});

export const cacheConsistency: Lab = defineLab({
  id: 'cache-consistency',
  track: 'services',
  position: 230,
  services: servers,
  clients,
  starter: 'naive',
  scenes: [deleteFirst, staleRefill, writerCrash, slowReader, refillAfterRelay, stampede],
  challenges,
  search: priceSearch,
});
