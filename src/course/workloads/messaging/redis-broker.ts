import type { ServerSpec } from '../../../engine/servers/server-spec.ts';

/**
 * A Redis server that carries messages in streams. Claiming a dead consumer's messages needs XAUTOCLAIM and XPENDING … IDLE,
 * both added in Redis 6.2. Source: src/commands/xautoclaim.json and xpending.json of github.com/redis/redis
 */
export const redisBroker: ServerSpec = { id: 'broker', kind: 'redis', version: '6.2' };
