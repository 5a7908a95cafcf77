import Redis from 'ioredis';
import { Mutex } from 'redis-semaphore';
import { HttpError, logError } from './errors.mjs';

const { REDIS_URL, REDIS_PREFIX = '' } = process.env;

export const redis = new Redis(REDIS_URL, { keyPrefix: REDIS_PREFIX }).on('error', logError);

export async function withLock(name, work) {
  const mutex = new Mutex(redis, name, {
    lockTimeout: 30_000,
    acquireTimeout: 10_000,
    retryInterval: 50,
    onLockLost: logError,
  });
  if (!(await mutex.tryAcquire())) throw new HttpError(409, 'Another request is in progress.');
  try {
    return await work();
  } finally {
    await mutex.release().catch(logError);
  }
}
