/** A Redis that follows another: that it is in step, and that it leads from now on. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import type { Endpoint, Observation, ObservedState } from '../core/admin.ts';
import { withRedis } from './connection.ts';

/** Longest that a follower may take to be in step; one that is not by then is started anew, ms. */
const timeout = 2800;
/** Redis does not tell when its offset moves: it is asked so often, ms. */
const askEvery = 50;
/** Who asks a Redis about keys with this prefix is told of its replication, under this key. */
export const replicationKey = 'replication';

/** What a Redis says of its replication. */
export interface Replication {
  readonly role: 'primary' | 'replica';
  /** Bytes of the stream of changes that it has sent, or has taken in. */
  readonly offset: number;
  /** Of a primary: how many follow it. */
  readonly followers: number;
  /** Of a replica: whether it hears its primary, as far as it knows. */
  readonly linked: boolean;
}

/** Source: https://redis.io/docs/latest/commands/info/, section Replication. */
export async function replicationOf(redis: Redis): Promise<Replication> {
  const info = await redis.info('replication');
  const field = (name: string): string => new RegExp(`^${name}:(\\S+)`, 'm').exec(info)?.[1] ?? '';
  const isReplica = field('role') === 'slave';
  return {
    role: isReplica ? 'replica' : 'primary',
    offset: Number(field(isReplica ? 'slave_repl_offset' : 'master_repl_offset')),
    followers: Number(field('connected_slaves')),
    linked: field('master_link_status') === 'up',
  };
}

/**
 * A follower cannot be emptied: its primary is, and it follows. Resolves when it has.
 * @throws Error when it does not in time
 */
export async function waitForEmptyReplica(redis: Redis): Promise<void> {
  const end = performance.now() + timeout;
  for (;;) {
    const { role, linked } = await replicationOf(redis);
    if (role === 'replica' && linked && (await redis.dbsize()) === 0) return;
    if (performance.now() > end) throw new Error('It does not follow its primary.');
    await delay(10);
  }
}

/** Has it lead: it keeps what it has, and takes writes from now on. */
export function promoteRedis(endpoint: Endpoint): Promise<void> {
  return withRedis(endpoint, async (redis) => void (await redis.replicaof('NO', 'ONE')));
}

/** Tells of a Redis's replication whenever it has changed. Ends with its connection; `look` then rejects. */
export function observeReplication(redis: Redis, saw: (seen: ObservedState) => void): Observation {
  let last = '';
  let closed = false;
  const look = async (): Promise<void> => {
    const value = JSON.stringify(await replicationOf(redis));
    if (closed || value === last) return;
    last = value;
    saw({ key: replicationKey, value, left: null, cause: 'seen' });
  };
  void (async () => {
    try {
      while (!closed) {
        await look();
        await delay(askEvery);
      }
    } catch {
      // The connection is gone: the observation has ended, as documented.
    }
  })();
  return {
    look,
    close: async () => {
      closed = true;
    },
  };
}
