/**
 * Compares the uncontended ZooKeeper fair lock with a raw create and delete, and measures the cost of a release with 32
 * waiters.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { ZooKeeper } from '../../../src/common/learner-api/api.ts';
import { acquireZooKeeperLock, type LockClient } from '../../../src/patterns/zookeeper-lock.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import type { Library } from '../../../src/servers/zookeeper/connector/driver.ts';
import { javascriptLibrary } from '../../../src/servers/zookeeper/connector/javascript-driver.ts';
import { nativeLibrary } from '../../../src/servers/zookeeper/connector/native-driver.ts';
import { openZooKeeper } from '../../../src/servers/zookeeper/connector/open-session.ts';
import { digits, fairness, median, printTable, timed } from '../statistics.ts';

const path = '/bench';
const sessionTimeout = 10_000;
const pairs = 50;
const batchesPerRound = 8;
const waiters = 32;
/** Acquisitions per waiter in each round. */
const turns = 5;

/** A client that counts its requests and watch events. */
class Counted implements LockClient {
  requests = 0;
  events = 0;
  readonly #client: LockClient;

  constructor(client: LockClient) {
    this.#client = client;
  }

  get state(): LockClient['state'] {
    return this.#client.state;
  }

  get session(): string {
    return this.#client.session;
  }

  onState(listener: Parameters<LockClient['onState']>[0]): () => void {
    return this.#client.onState(listener);
  }

  create(...args: Parameters<LockClient['create']>): Promise<string> {
    this.requests++;
    return this.#client.create(...args);
  }

  delete(node: string): Promise<void> {
    this.requests++;
    return this.#client.delete(node);
  }

  exists(node: string, watch?: () => void): ReturnType<LockClient['exists']> {
    this.requests++;
    const onEvent = (): void => {
      this.events++;
      watch?.();
    };
    return this.#client.exists(node, watch && onEvent);
  }

  children(node: string): Promise<string[]> {
    this.requests++;
    return this.#client.children(node);
  }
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
  const spent: [number, number][] = [];
  for (let round = -1; round < rounds; round++) {
    let [ofRaw, ofLock] = [0, 0];
    for (let batch = 0; batch < batchesPerRound; batch++) {
      ofRaw += await timed(raw, pairs);
      ofLock += await timed(lock, pairs);
    }
    // The first round is a warm-up.
    if (round >= 0) spent.push([ofRaw / (batchesPerRound * pairs), ofLock / (batchesPerRound * pairs)]);
  }
  const [ofRaw, ofLock] = [0, 1].map((i) => digits(median(spent.map((one) => one[i] ?? 0)) * 1000, 0));
  printTable(
    ['', 'time per pair', 'speed vs. raw'],
    [
      ['create + delete', `${ofRaw} µs`, '1.000'],
      ['zookeeper-lock', `${ofLock} µs`, digits(median(spent.map(([r, l]) => r / l)), 3)],
    ],
  );
}

async function together(clients: readonly LockClient[]): Promise<[events: number, requests: number, fairness: number]> {
  const counted = clients.map((client) => new Counted(client));
  const order: number[] = [];
  await Promise.all(
    counted.map(async (client, who) => {
      for (let turn = 0; turn < turns; turn++) {
        const lock = await acquireZooKeeperLock(client, path);
        order.push(who);
        await pause(1);
        await lock.release();
      }
    }),
  );
  const sum = (of: (client: Counted) => number): number => counted.reduce((all, client) => all + of(client), 0);
  const all = waiters * turns;
  // Count each client's acquisitions at the halfway point.
  const half = order.slice(0, all / 2);
  const shares = counted.map((_, who) => half.filter((one) => one === who).length);
  return [sum(({ events }) => events) / all, sum(({ requests }) => requests) / all, fairness(shares)];
}
