/**
 * Compares the uncontended ZooKeeper fair lock with a raw create and delete, and measures the cost of a release with 32
 * waiters.
 */

import { mock } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { ZooKeeper } from '../../../src/common/learner-api/api.ts';
import { acquireZooKeeperLock } from '../../../src/patterns/zookeeper-lock.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import type { Library } from '../../../src/servers/zookeeper/connector/driver.ts';
import { javascriptLibrary } from '../../../src/servers/zookeeper/connector/javascript-driver.ts';
import { nativeLibrary } from '../../../src/servers/zookeeper/connector/native-driver.ts';
import { openZooKeeper } from '../../../src/servers/zookeeper/connector/open-session.ts';
import { digits, fairness, mean, median, printTable } from '../statistics.ts';
import { comparePairs } from './uncontended.ts';

const path = '/bench';
const sessionTimeout = 10_000;
const waiters = 32;
/** Acquisitions per waiter in each round. */
const turns = 5;

/** Makes a client count its requests and watch events. */
function countCalls(client: ZooKeeper): () => { requests: number; events: number } {
  const get = client.get.bind(client);
  const onEvent = mock.fn((watch: () => void) => watch());
  const methods = [
    ...(['create', 'delete', 'children', 'exists', 'sync'] as const).map((name) => mock.method(client, name)),
    mock.method(client, 'get', (node: string, watch: () => void) => get(node, () => onEvent(watch))),
  ];
  return () => ({
    requests: methods.reduce((sum, method) => sum + method.mock.callCount(), 0),
    events: onEvent.mock.callCount(),
  });
}

/** Runs both measurements with each available client library. */
export async function zookeeper(endpoint: Endpoint, rounds: number): Promise<void> {
  for (const library of [nativeLibrary(), await javascriptLibrary()]) {
    if (library) await measureLibrary(library, endpoint, rounds);
  }
}

async function measureLibrary(library: Library, { host, port }: Endpoint, rounds: number): Promise<void> {
  const open = (): Promise<ZooKeeper> => openZooKeeper(`${host}:${port}`, sessionTimeout, library);
  const clients = await Promise.all(Array.from({ length: waiters }, open));
  const [client] = clients;
  if (!client) return;
  for (const parent of [path, '/raw'])
    if (!(await client.exists(parent))) await client.create(parent, '', 'persistent');
  process.stdout.write(`ZooKeeper with ${client.library}: uncontended acquire and release\n`);
  await alone(client, rounds);
  process.stdout.write(
    `ZooKeeper with ${client.library}: ${waiters} waiting sessions in one process, each holding the lock for 1 ms\n`,
  );
  const figures: (readonly number[])[] = [];
  for (let round = 0; round < rounds; round++) figures.push(await together(clients));
  const of = (i: number): string => digits(median(figures.map((one) => one[i] ?? Number.NaN)), 2);
  printTable(
    ['', 'watch events per release', 'requests per acquisition', 'fairness'],
    [['zookeeper-lock', of(0), of(1), of(2)]],
  );
  await Promise.all(clients.map((one) => one.close()));
}

async function alone(client: ZooKeeper, rounds: number): Promise<void> {
  const raw = async (): Promise<void> => client.delete(await client.create('/raw/lock-', '', 'ephemeral-sequential'));
  const lock = async (): Promise<void> => {
    await (await acquireZooKeeperLock(client, path)).release();
  };
  await comparePairs(Object.entries({ 'create + delete': raw, 'zookeeper-lock': lock }), rounds);
}

async function together(clients: readonly ZooKeeper[]): Promise<[events: number, requests: number, fairness: number]> {
  const counters = clients.map(countCalls);
  const order: number[] = [];
  await Promise.all(
    clients.map(async (client, who) => {
      for (let turn = 0; turn < turns; turn++) {
        const lock = await acquireZooKeeperLock(client, path);
        order.push(who);
        await pause(1);
        await lock.release();
      }
    }),
  );
  const counts = counters.map((read) => read());
  mock.reset();
  const all = waiters * turns;
  // Count each client's acquisitions at the halfway point.
  const half = order.slice(0, all / 2);
  const shares = clients.map((_, who) => half.filter((one) => one === who).length);
  return [mean(counts, 'events') / turns, mean(counts, 'requests') / turns, fairness(shares)];
}
