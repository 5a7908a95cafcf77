import { setTimeout as delay } from 'node:timers/promises';
import { inTurn } from '../../checkers/all-of.ts';
import { judgeExclusion } from '../../checkers/judge-exclusion.ts';
import { judgeKept } from '../../checkers/judge-kept.ts';
import { judgeLock } from '../../checkers/judge-lock.ts';
import { judgeStopped } from '../../checkers/judge-stopped.ts';
import { judgeWrites } from '../../checkers/judge-writes.ts';
import type { Judgement } from '../../checkers/judgement.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../engine/lab.ts';
import { clients } from '../../engine/participants.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { lockSearch } from '../lock-search.ts';
import { order, orderServer, orderTables, protectedOrder } from '../order-store.ts';
import { frozenAtWork, frozenInWrite, pair } from '../paused-holder.ts';

/** The znode whose queue is the lock of the order. */
const key = `/${order}`;
/** After so much silence ZooKeeper ends a session, ms: three of its ticks. */
const sessionTimeout = 1500;
/** What a holder has to do when nothing goes wrong, ms. */
const taskLength = 200;
/** So many of them in a row are more than a session lasts that nobody hears. */
const tasks = 30;
/** A release that came to nothing is tried again after this, ms, and so often: for longer than a session lasts. */
const retry = 50;
const mostTries = 40;
/** A lock of ZooKeeper has no lease. */
const noLease = 0;
const asked = { key, lease: noLease, task: taskLength };

const sessionScene = { watch: [key, orderTables], processes: clients('lock', 'A', 'B') } as const;

function judgeStore(events: readonly HistoryEvent[]): Judgement {
  return judgeWrites(events, key, protectedOrder);
}

const frozenHolder: Scene = {
  ...sessionScene,
  id: 'frozen-holder',
  expect: { naive: 'violated', watcher: 'holds', reference: 'holds' },
  play: (stage) => frozenAtWork(stage, asked),
  judge: (events) => judgeLock(events, key, judgeStore),
};

const inFlight: Scene = {
  ...sessionScene,
  id: 'in-flight',
  expect: { naive: 'violated', watcher: 'violated', reference: 'holds' },
  play: (stage) => frozenInWrite(stage, asked),
  judge: (events) => judgeLock(events, key, judgeStore),
};

const cutOff: Scene = {
  ...sessionScene,
  id: 'cut-off',
  expect: { naive: 'violated', watcher: 'holds', reference: 'holds' },
  async play(stage) {
    const [a, b] = pair(stage);
    await a.invoke('acquire', key, noLease).ok();
    const asking = b.invoke('acquire', key, noLease);
    let isIn = false;
    const entered = asking.ok().then(() => {
      isIn = true;
    });
    entered.catch(() => {});
    await stage.queued(key, 'B');
    // A lives, works and reaches the store; only ZooKeeper does not hear of it any more.
    await stage.fault('cut', 'A>zookeeper');
    let going = true;
    for (let done = 0; going && !isIn && done < tasks; done++) {
      going = (await a.invoke('work', key, taskLength).ok()).value !== false;
    }
    // Who has stopped, or is done, says whether the lock is still its own.
    const leaving = going && isIn ? undefined : a.invoke('release', key);
    await entered;
    await b.invoke('write', key, 'shipped by B').ok();
    if (leaving) {
      await leaving.ok();
    } else {
      await a.invoke('work', key, taskLength).ok();
      await a.invoke('write', key, 'packed by A').ok();
    }
    await b.invoke('work', key, taskLength).ok();
    await b.invoke('release', key).ok();
  },
  judge: (events) =>
    judgeLock(
      events,
      key,
      inTurn(judgeStore, (seen) => judgeStopped(seen, key, 'A')),
    ),
};

const blink: Scene = {
  ...sessionScene,
  id: 'blink',
  expect: { naive: 'holds', watcher: 'holds', reference: 'holds' },
  async play(stage) {
    const [a, b] = pair(stage);
    await a.invoke('acquire', key, noLease).ok();
    const asking = b.invoke('acquire', key, noLease);
    await stage.queued(key, 'B');
    const work = a.invoke('work', key, taskLength);
    // The connection breaks and can be made again at once; the session goes on.
    await stage.fault('sever', 'A>zookeeper');
    // It stops at the doubt, or is done.
    await work.ok();
    await a.invoke('write', key, 'packed by A').ok();
    // Who has no connection yet cannot give anything back.
    for (let tries = 0; tries < mostTries && (await a.invoke('release', key).ok()).value === false; tries++) {
      await delay(retry);
    }
    await asking.ok();
    await b.invoke('write', key, 'shipped by B').ok();
    await b.invoke('release', key).ok();
  },
  judge: (events) =>
    judgeLock(
      events,
      key,
      inTurn(judgeExclusion, judgeStore, (seen) => judgeKept(seen, key, 'A')),
    ),
};

export const zkSessionPause: Lab = defineLab({
  id: 'zk-session-pause',
  track: 'locks',
  position: 70,
  services: [{ id: 'zookeeper', kind: 'zookeeper', sessionTimeout }, orderServer],
  clients: [
    naiveClient,
    { id: 'watcher', title: text('looks at its session', '先看会话') },
    { ...referenceClient, pattern: 'zookeeper-lock.ts' },
  ],
  scenes: [frozenHolder, inFlight, cutOff, blink],
  search: lockSearch({
    key,
    services: ['zookeeper'],
    survivesRestart: false,
    sessionTimeout,
    protects: protectedOrder,
  }),
});
