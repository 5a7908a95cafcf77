import { judgeLock } from '../../checkers/judge-lock.ts';
import { judgeWrites } from '../../checkers/judge-writes.ts';
import type { Judgement } from '../../checkers/judgement.ts';
import { turnsAtOneServer } from '../../checkers/turns.ts';
import type { Lab, Scene } from '../../engine/lab.ts';
import { clients } from '../../engine/participants.ts';
import type { Stage } from '../../engine/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { lockSearch } from '../lock-search.ts';
import { order as key, orderContent, orderStore, orderTables } from '../order-store.ts';
import { enter, frozenAtWork, frozenInWrite, pair } from '../paused-holder.ts';

/** Length of the lease, ms: long enough to be watched, short enough not to bore. */
const ttl = 1000;
/** What a holder has to do when nothing goes wrong, ms. */
const task = 200;
const asked = { key, lease: ttl, task };

const leaseScene = { watch: [key, orderTables], processes: clients('lock', 'A', 'B') } as const;

function judge(events: readonly HistoryEvent[], slow?: string): Judgement {
  const options = { store: orderStore, turnsOf: turnsAtOneServer, ...(slow ? { slow } : {}) };
  return judgeLock(events, key, (seen) => judgeWrites(seen, key, options));
}

/** Resolves when Redis says after `time` (ns) that the lock is still `owner`'s. */
function keptAt(stage: Stage, owner: string, time: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const unlisten = stage.listen((event) => {
    if (event.type !== 'state' || event.key !== key || event.owner !== owner || event.time < time) return;
    unlisten();
    resolve();
  });
  return promise;
}

const frozenWriter: Scene = {
  ...leaseScene,
  id: 'frozen-writer',
  expect: { naive: 'violated', watchdog: 'holds', reference: 'holds' },
  play: (stage) => frozenAtWork(stage, asked),
  judge: (events) => judge(events),
};

const inFlight: Scene = {
  ...leaseScene,
  id: 'in-flight',
  expect: { naive: 'violated', watchdog: 'violated', reference: 'holds' },
  play: (stage) => frozenInWrite(stage, asked),
  judge: (events) => judge(events),
};

/** A writes twice, and the store is slow to answer the first; what else is in A's way begins before that and ends with it. */
async function slowly(stage: Stage, more: () => Promise<void>, less: () => Promise<void>): Promise<void> {
  const [a, b] = pair(stage);
  const { time } = await a.invoke('acquire', key, ttl).ok();
  await more();
  await stage.fault('hold', 'A>postgres');
  const first = a.invoke('write', key, 'picked by A');
  const entering = enter(b, asked);
  entering.catch(() => {});
  // Until A's lease, as it was given, is over: then either B is in, or somebody has made it longer.
  await Promise.race([first.ok(), entering, keptAt(stage, 'A', time + ttl * 1e6)]);
  await less();
  await stage.heal('hold', 'A>postgres');
  await first.ok();
  await a.invoke('work', key, task).ok();
  await a.invoke('write', key, 'packed by A').ok();
  await a.invoke('release', key).ok();
  await entering;
  await b.invoke('release', key).ok();
}

const slowWork: Scene = {
  ...leaseScene,
  id: 'slow-work',
  expect: { naive: 'violated', watchdog: 'holds', reference: 'holds' },
  play: (stage) =>
    slowly(
      stage,
      async () => {},
      async () => {},
    ),
  judge: (events) => judge(events, 'A'),
};

const cutOff: Scene = {
  ...leaseScene,
  id: 'cut-off',
  expect: { naive: 'violated', watchdog: 'holds', reference: 'holds' },
  play: (stage) =>
    slowly(
      stage,
      () => stage.fault('cut', 'A>redis'),
      () => stage.heal('cut', 'A>redis'),
    ),
  judge: (events) => judge(events),
};

export const leasePause: Lab = {
  id: 'lease-pause',
  track: 'locks',
  position: 20,
  services: [
    { id: 'redis', kind: 'redis' },
    { id: 'postgres', kind: 'postgres', content: orderContent },
  ],
  clients: [
    { id: 'naive', title: text('naive', '朴素写法'), file: 'lease-pause/naive.ts' },
    { id: 'watchdog', title: text('with a watchdog', '加看门狗'), file: 'lease-pause/watchdog.ts' },
    {
      id: 'reference',
      title: text('reference', '参考实现'),
      file: 'lease-pause/reference.ts',
      shown: '../patterns/redis-fenced-lock.ts',
    },
  ],
  exercise: { file: 'lease-pause/exercise.ts', solution: 'lease-pause/solution.ts' },
  scenes: [frozenWriter, inFlight, slowWork, cutOff],
  search: lockSearch({
    key,
    services: ['redis'],
    survivesRestart: true,
    protects: { service: 'postgres', watch: orderTables, store: orderStore, turnsOf: turnsAtOneServer },
  }),
};
