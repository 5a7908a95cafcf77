/** A sample application that depends on the package. Usage: app.ts <Redis address> <history file> */

import type { LockFactory } from 'distributed-lab';
import { checkExclusion } from 'distributed-lab/checkers';
import { readHistory } from 'distributed-lab/history';
import { redisLock } from 'distributed-lab/patterns';
import { acquireRedisLock } from 'distributed-lab/patterns/redis-lock';
import { Redis } from 'ioredis';

export const mine: LockFactory = ({ redis, name, pause }) => ({
  async acquire(key, ttl) {
    while ((await redis.set(key, name, 'PX', ttl, 'NX')) !== 'OK') await pause(20);
    return undefined;
  },
  release: async (key) => (await redis.del(key)) === 1,
});

const [, , address = '', file = ''] = process.argv;
const redis = new Redis(address);
const lease = await acquireRedisLock(redis, 'order-42', { ttl: 5000 });
const held = (await redis.get('order-42')) === lease.token;
const released = await redisLock.releaseRedisLock(redis, lease);
redis.disconnect();

const { history } = await readHistory(file);
const { outcome } = checkExclusion(history.events, 'lock:order-42');
console.log(JSON.stringify({ held, released, outcome }));
