import { setTimeout as delay } from 'node:timers/promises';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { inSequence } from '../../checkers/core/combine-checks.ts';
import { checkExclusion } from '../../checkers/locks/exclusion/mutual-exclusion.ts';
import { checkWrites } from '../../checkers/locks/fencing/stale-writes.ts';
import { checkLock } from '../../checkers/locks/granted-and-released.ts';
import { checkKeptAfterReconnect } from '../../checkers/locks/sessions/kept-after-reconnect.ts';
import { checkStoppedBeforeExpiry } from '../../checkers/locks/sessions/stopped-before-expiry.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { clientPair, freezeDuringWork, freezeDuringWrite } from '../../workloads/locks/frozen-holder-scenes.ts';
import { lockSearch } from '../../workloads/locks/lock-search.ts';
import { order, orderServer, orderTables, protectedOrder } from '../../workloads/locks/protected-store.ts';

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

function checkStore(events: readonly HistoryEvent[]): CheckResult {
  return checkWrites(events, key, protectedOrder);
}

const frozenHolder: Scene = {
  ...sessionScene,
  id: 'frozen-holder',
  expect: { naive: 'violated', watcher: 'holds', reference: 'holds' },
  run: (stage) => freezeDuringWork(stage, asked),
  check: (events) => checkLock(events, key, checkStore),
};

const inFlight: Scene = {
  ...sessionScene,
  id: 'in-flight',
  expect: { naive: 'violated', watcher: 'violated', reference: 'holds' },
  run: (stage) => freezeDuringWrite(stage, asked),
  check: (events) => checkLock(events, key, checkStore),
};

const cutOff: Scene = {
  ...sessionScene,
  id: 'cut-off',
  expect: { naive: 'violated', watcher: 'holds', reference: 'holds' },
  async run(stage) {
    const [a, b] = clientPair(stage);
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
  check: (events) =>
    checkLock(
      events,
      key,
      inSequence(checkStore, (seen) => checkStoppedBeforeExpiry(seen, key, 'A')),
    ),
};

const blink: Scene = {
  ...sessionScene,
  id: 'blink',
  expect: { naive: 'holds', watcher: 'holds', reference: 'holds' },
  async run(stage) {
    const [a, b] = clientPair(stage);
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
  check: (events) =>
    checkLock(
      events,
      key,
      inSequence(checkExclusion, checkStore, (seen) => checkKeptAfterReconnect(seen, key, 'A')),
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
