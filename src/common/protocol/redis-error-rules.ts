/**
 * Decides which errors a Redis command can get, following the `write`, `denyoom` and `loading` flags that COMMAND
 * reports. Unlisted commands get no errors. Source: https://redis.io/docs/latest/commands/command/
 */

type RedisError = 'READONLY' | 'OOM' | 'LOADING';

const names = (list: string): ReadonlySet<string> => new Set(list.split(/\s+/));

/** Writes that can increase memory use. */
const growing = names(`set setnx setex psetex getset mset msetnx append setrange setbit incr incrby incrbyfloat decr
  decrby copy hset hsetnx hmset hincrby hincrbyfloat lpush rpush lpushx rpushx linsert lset lmove blmove rpoplpush
  brpoplpush sadd zadd zincrby xadd`);
const otherWrites = names(`del unlink getdel getex expire pexpire expireat pexpireat persist rename renamenx hdel lpop
  rpop blpop brpop lrem ltrim srem spop smove zrem zremrangebyscore zremrangebyrank zpopmin zpopmax bzpopmin bzpopmax
  xack xdel xtrim xclaim xautoclaim xreadgroup xgroup`);
const reads = names(`get mget strlen exists type ttl pttl expiretime pexpiretime keys scan hget hmget hgetall hexists
  hlen hkeys hvals lindex llen lpos lrange scard sismember smembers zcard zcount zrange zrangebyscore zrevrange zrank
  zscore xlen xrange xrevrange xread xpending eval_ro evalsha_ro fcall_ro`);

export const isScriptCall = (name: string): boolean => name === 'eval' || name === 'evalsha' || name === 'fcall';

/** The distinct commands queued since MULTI, or undefined outside a transaction. */
export type RedisQueue = ReadonlySet<string> | undefined;

export function redisQueueAfter(queue: RedisQueue, name: string): RedisQueue {
  if (name === 'multi') return queue ?? new Set();
  return !queue || ['exec', 'discard', 'reset'].includes(name) ? undefined : new Set(queue).add(name);
}

/** A script fails at its first write. It gets OOM only if that write, whichever it is, can increase memory use. */
function scriptErrors(source: string): RedisError[] {
  const calls = [...source.toLowerCase().matchAll(/\.p?call\b(?:\s*\(\s*['"](\w+)['"])?/g)].map(
    ([, name = '']) => name,
  );
  // Histories truncate long arguments.
  if (source.endsWith('…')) calls.push('');
  const writes = calls.filter((name) => !reads.has(name) && name !== 'time' && name !== 'publish');
  if (writes.length === 0) return ['LOADING'];
  return writes.every((name) => growing.has(name)) ? ['READONLY', 'OOM', 'LOADING'] : ['READONLY', 'LOADING'];
}

/** @param name The command's name in lowercase. */
export function redisErrors(name: string, firstArgument: string, queue: RedisQueue): RedisError[] {
  if (isScriptCall(name)) {
    // Even a replica queues a script, because it cannot know yet whether the script writes.
    if (queue) return ['LOADING'];
    return name === 'eval' ? scriptErrors(firstArgument) : ['READONLY', 'LOADING'];
  }
  // EXEC has the flags of the queued commands.
  const commands = name === 'exec' ? [...(queue ?? [])] : [name];
  if (commands.some((one) => growing.has(one))) return ['OOM', 'READONLY', 'LOADING'];
  if (commands.some((one) => otherWrites.has(one))) return ['READONLY', 'LOADING'];
  return commands.some((one) => reads.has(one)) ? ['LOADING'] : [];
}
