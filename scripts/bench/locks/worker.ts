/** A worker process that repeatedly acquires a lock, holds it for 1 ms and releases it. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { type Acquire, connect, contenders } from './contenders.ts';

/**
 * A task to run for `ms` milliseconds. `contender` is a lock name, 'idle' or 'message'. The 'idle' task measures round
 * trips on an idle connection. The 'message' task passes a plain message around a ring of workers, which gives a lower
 * bound on handover latency.
 */
export interface Task {
  readonly contender: string;
  readonly ms: number;
  /** This worker's zero-based index. `of` is the number of workers. */
  readonly place: number;
  readonly of: number;
}

/**
 * A task's results, in nanoseconds. `trips` contains durations. The other fields contain `process.hrtime` timestamps,
 * which are comparable across processes on one machine.
 */
export interface Done {
  readonly acquired: readonly number[];
  readonly released: readonly number[];
  readonly trips: readonly number[];
}

const redis = await connect(JSON.parse(process.argv[2] ?? '') as Endpoint);
const acquires = new Map<string, Acquire>();

const now = (): number => Number(process.hrtime.bigint());

process.on('message', (task: Task) => {
  const until = now() + task.ms * 1e6;
  const own: Readonly<Record<string, () => Promise<Done>>> = {
    idle: () => roundTrips(until),
    message: () => passOn(task, until),
  };
  (own[task.contender] ?? (() => use(task.contender, until)))().then((done) => process.send?.(done));
});
process.on('disconnect', () => process.exit());
process.send?.('ready');

async function use(name: string, until: number): Promise<Done> {
  const acquire = acquires.get(name) ?? (await contenders.find((one) => one.name === name)?.open(redis));
  if (!acquire) throw new Error(`Unknown lock '${name}'.`);
  acquires.set(name, acquire);
  const acquired: number[] = [];
  const released: number[] = [];
  while (now() < until) {
    const release = await acquire();
    acquired.push(now());
    await pause(1);
    released.push(now());
    await release();
  }
  return { acquired, released, trips: [] };
}

/** Waits for a message, holds it for 1 ms and publishes it to the next worker. Worker 0 sends the first message. */
async function passOn({ place, of }: Task, until: number): Promise<Done> {
  const acquired: number[] = [];
  const released: number[] = [];
  const messages = redis.duplicate();
  const send = async (): Promise<void> => {
    let began: number;
    // The next worker may not have subscribed yet, or may already have disconnected.
    do {
      await pause(1);
      began = now();
    } while ((await redis.publish(`ring:${(place + 1) % of}`, '')) === 0 && began < until);
    released.push(began);
  };
  messages.on('message', () => {
    acquired.push(now());
    if (now() < until) void send();
  });
  await messages.subscribe(`ring:${place}`);
  if (place === 0) {
    acquired.push(now());
    await send();
  }
  await pause(Math.max(0, (until - now()) / 1e6) + 20);
  messages.disconnect();
  return { acquired, released, trips: [] };
}

/**
 * Measures round-trip times. Pauses briefly before each request, because a waiting client's connection is also idle.
 */
async function roundTrips(until: number): Promise<Done> {
  const trips: number[] = [];
  while (now() < until) {
    await pause(1);
    const began = now();
    await redis.ping();
    trips.push(now() - began);
  }
  return { acquired: [], released: [], trips };
}
