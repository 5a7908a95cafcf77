import { setTimeout as delay } from 'node:timers/promises';
import type { HistoryEvent } from '../../common/protocol/history.ts';
import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { freezeDuringWork, freezeDuringWrite } from '../../course/workloads/locks/frozen-holder-scenes.ts';
import {
  clientsNamed,
  lockCheck,
  noLease,
  sessionTimeout,
  workAndRelease,
} from '../../course/workloads/locks/lock-scenes.ts';
import { lockSearch } from '../../course/workloads/locks/lock-search.ts';
import { order, orderServer, orderTables, protectedOrder } from '../../course/workloads/locks/protected-store.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { checkExclusion } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkWrites } from '../../engine/checkers/locks/fencing/stale-writes.ts';
import { checkKeptAfterReconnect } from '../../engine/checkers/locks/sessions/kept-after-reconnect.ts';
import { checkStoppedBeforeExpiry } from '../../engine/checkers/locks/sessions/stopped-before-expiry.ts';
import { checkStoppedWhenSuspended } from '../../engine/checkers/locks/sessions/stopped-when-suspended.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import { challenges } from './challenges.ts';

/** Parent znode of the lock queue that protects the order. */
const key = `/${order}`;
/** Duration of the work done while holding the lock, in milliseconds. */
const taskLength = 200;
/** Maximum number of consecutive tasks, chosen so that their total duration exceeds the session timeout. */
const tasks = 30;
/** Delay between release attempts in milliseconds. `retry * maxAttempts` must exceed the session timeout. */
const retry = 50;
const maxAttempts = 40;
const lockOptions = { key, lease: noLease, task: taskLength };

const sessionScene = sceneFactory({ watch: [key, orderTables], processes: clients('lock', 'A', 'B') });

function checkStore(events: readonly HistoryEvent[]): CheckResult {
  return checkWrites(events, key, protectedOrder);
}

function checkStopped(events: readonly HistoryEvent[]): CheckResult {
  const result = checkStoppedBeforeExpiry(events, key, 'A');
  return result.outcome === 'violated' ? result : (checkStoppedWhenSuspended(events, key, sessionTimeout) ?? result);
}

const frozenHolder = sessionScene({
  id: 'frozen-holder',
  failing: ['naive'],
  run: (stage) => freezeDuringWork(stage, lockOptions),
  check: lockCheck(key, checkStore),
});

const inFlight = sessionScene({
  id: 'in-flight',
  failing: ['naive', 'watcher'],
  run: (stage) => freezeDuringWrite(stage, lockOptions),
  check: lockCheck(key, checkStore),
});

const cutOff = sessionScene({
  id: 'cut-off',
  failing: ['naive'],
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    await a.invoke('acquire', key, noLease).ok();
    const acquiring = b.invoke('acquire', key, noLease);
    let hasEntered = false;
    const entered = acquiring.ok().then(() => {
      hasEntered = true;
    });
    entered.catch(() => {});
    await stage.queued(key, 'B');
    // Client A is partitioned only from ZooKeeper. It keeps running and can still reach the store.
    await stage.fault('cut', 'A>zookeeper');
    let working = true;
    for (let done = 0; working && !hasEntered && done < tasks; done++) {
      working = (await a.invoke('work', key, taskLength).ok()).value !== false;
    }
    // If client A is no longer working, make it release the lock. The result of `release` shows whether the client
    // believed that it still held the lock.
    const leaving = working && hasEntered ? undefined : a.invoke('release', key);
    await entered;
    await b.invoke('write', key, 'shipped by B').ok();
    if (leaving) {
      await leaving.ok();
    } else {
      await a.invoke('work', key, taskLength).ok();
      await a.invoke('write', key, 'packed by A').ok();
    }
    await workAndRelease(b, key, taskLength);
  },
  check: lockCheck(key, checkStore, checkStopped),
});

const blink = sessionScene({
  id: 'blink',
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    await a.invoke('acquire', key, noLease).ok();
    const acquiring = b.invoke('acquire', key, noLease);
    await stage.queued(key, 'B');
    const work = a.invoke('work', key, taskLength);
    // Drop the connection. Client A can reconnect immediately, so its session does not expire.
    await stage.fault('sever', 'A>zookeeper');
    // Client A either finishes the work or stops when its session is suspended.
    await work.ok();
    await a.invoke('write', key, 'packed by A').ok();
    // Retry the release, because it fails until client A has reconnected.
    for (let tries = 0; tries < maxAttempts && (await a.invoke('release', key).ok()).value === false; tries++) {
      await delay(retry);
    }
    await acquiring.ok();
    await b.invoke('write', key, 'shipped by B').ok();
    await b.invoke('release', key).ok();
  },
  check: lockCheck(key, checkExclusion, checkStore, (seen) => checkKeptAfterReconnect(seen, key, 'A')),
});

export const zkSessionPause: Lab = defineLab({
  id: 'zk-session-pause',
  track: 'locks',
  position: 70,
  services: [{ id: 'zookeeper', kind: 'zookeeper', sessionTimeout }, orderServer],
  clients: [
    naiveClient,
    { id: 'watcher', title: text('with session checks', '检查会话') },
    { ...referenceClient, pattern: 'zookeeper-lock.ts' },
  ],
  starter: 'naive',
  scenes: [frozenHolder, inFlight, cutOff, blink],
  challenges: challenges(key),
  search: lockSearch({
    key,
    services: ['zookeeper'],
    survivesRestart: false,
    sessionTimeout,
    protects: protectedOrder,
  }),
});
