/** Monitors Redis replication and promotes replicas. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { until } from '../../common/platform/timeouts.ts';
import type { Endpoint, Observation, ObservedState } from '../core/admin.ts';
import { withRedis } from './connection.ts';

/** Milliseconds that a replica may take to catch up. A replica that takes longer is restarted. */
const timeout = 2800;
/** Redis sends no notification when the replication offset changes, so the offset is polled. */
const pollIntervalMs = 50;
/**
 * The state key for the replication status. Include this key in an observer's prefixes to enable replication reports.
 */
export const replicationKey = 'replication';

/** The replication status that a Redis server reports. */
export interface Replication {
  readonly role: 'primary' | 'replica';
  /** The server's position in the replication stream, in bytes. */
  readonly offset: number;
  /** The number of replicas connected to this server. */
  readonly followers: number;
  /** Whether a replica reports that its connection to the primary is up. */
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
 * Waits for the primary's reset to reach a replica, which cannot be flushed directly.
 * @throws Error if the replica does not catch up in time.
 */
export async function waitForEmptyReplica(redis: Redis): Promise<void> {
  const isEmpty = async (): Promise<boolean> => {
    const { role, linked } = await replicationOf(redis);
    return role === 'replica' && linked && (await redis.dbsize()) === 0;
  };
  if (!(await until(isEmpty, { pause: 10, limit: timeout })))
    throw new Error('The Redis replica did not catch up with its primary in time.');
}

/** Promotes a replica to primary. It keeps its data and starts accepting writes. */
export function promoteRedis(endpoint: Endpoint): Promise<void> {
  return withRedis(endpoint, async (redis) => void (await redis.replicaof('NO', 'ONE')));
}

/**
 * Reports the replication status whenever it changes. When the connection closes, reporting stops and further calls to
 * `refresh` fail.
 */
export function observeReplication(redis: Redis, onState: (seen: ObservedState) => void): Observation {
  let last = '';
  let closed = false;
  const refresh = async (): Promise<void> => {
    const value = JSON.stringify(await replicationOf(redis));
    if (closed || value === last) return;
    last = value;
    onState({ key: replicationKey, value, left: null, cause: 'seen' });
  };
  void (async () => {
    try {
      while (!closed) {
        await refresh();
        await delay(pollIntervalMs);
      }
    } catch {
      // The connection has closed, which ends the observation.
    }
  })();
  return {
    refresh,
    close: async () => {
      closed = true;
    },
  };
}
