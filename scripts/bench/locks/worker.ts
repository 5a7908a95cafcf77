/** One of the processes that want a lock: it takes it, holds it for 1 ms and gives it back, as often as it can. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { type Acquire, connect, contenders } from './contenders.ts';

/**
 * What a worker is asked for, for so long: to use a contender's lock; 'idle': to measure idle round trips; 'message': to pass
 * a bare message on to the next in a ring of as many processes, which is what no handover can be faster than.
 */
export interface Task {
  readonly contender: string;
  readonly ms: number;
  /** Its place among the workers, from 0, and how many there are. */
  readonly place: number;
  readonly of: number;
}

/** Times of `process.hrtime`, which all processes of a machine share, ns; of round trips: their lengths. */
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
  if (!acquire) throw new Error(`There is no lock '${name}'.`);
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

/** Waits for a message, keeps it for 1 ms and publishes it to the next; the first begins. */
async function passOn({ place, of }: Task, until: number): Promise<Done> {
  const acquired: number[] = [];
  const released: number[] = [];
  const messages = redis.duplicate();
  const send = async (): Promise<void> => {
    let began: number;
    // At first the next one may not listen yet, and in the end not any more.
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

/** Round trips on a connection that has just been idle, as a waiter's is. */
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
