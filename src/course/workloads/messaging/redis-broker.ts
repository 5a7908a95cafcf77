import type { ServerSpec } from '../../../engine/servers/server-spec.ts';

/**
 * A Redis server that carries messages in streams. Claiming a dead consumer's messages needs XAUTOCLAIM and XPENDING … IDLE,
 * both added in Redis 6.2. Source: src/commands/xautoclaim.json and xpending.json of github.com/redis/redis
 */
export const redisBroker: ServerSpec = { id: 'broker', kind: 'redis', version: '6.2' };

export interface ConsumerGroup {
  /** The ID of the last entry delivered to the consumer group. */
  readonly delivered: string;
  readonly pending: readonly { readonly id: string }[];
}

/** A stream's state, as reported by Redis. */
export interface StreamState {
  readonly last: string;
  readonly groups: readonly ConsumerGroup[];
}
