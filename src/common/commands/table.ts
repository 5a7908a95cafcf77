/**
 * The traits of the commands other than SQL statements. Each entry lists the commands that have one trait. A command
 * that is not listed counts as a write that can use any key.
 */

/** The first four are the flags that COMMAND reports. Source: https://redis.io/docs/latest/commands/command/ */
export const redisCommands = {
  /** Changes no data. */
  readonly: `get mget getrange substr strlen getbit bitcount bitpos exists type ttl pttl expiretime pexpiretime dump keys
    scan dbsize hget hmget hgetall hexists hlen hstrlen hkeys hvals hscan hrandfield httl hpttl lindex llen lpos lrange
    scard sismember smismember smembers srandmember sscan sdiff sinter sunion sintercard zcard zcount zlexcount zrange
    zrangebyscore zrangebylex zrevrange zrevrangebyscore zrevrangebylex zrank zrevrank zscore zmscore zscan zrandmember
    zintercard pfcount geodist geopos geosearch xlen xrange xrevrange xread xpending xinfo eval_ro evalsha_ro fcall_ro
    watch time json.get json.mget json.type json.strlen json.arrlen json.objlen bf.exists bf.card cf.exists ts.get
    ts.mget ts.range ts.revrange`,
  /** Writes without increasing memory use. */
  write: `del unlink getdel delex delifeq getex expire pexpire expireat pexpireat persist rename renamenx move hdel
    hexpire hpexpire hexpireat hpexpireat lpop rpop lmpop blpop brpop blmpop lrem ltrim srem spop smove zrem
    zremrangebyscore zremrangebyrank zremrangebylex zpopmin zpopmax zmpop bzpopmin bzpopmax bzmpop xack xdel xtrim
    xclaim xautoclaim xreadgroup xgroup`,
  /** Writes, and can increase memory use. */
  denyoom: `set setnx setex psetex getset mset msetnx append setrange setbit incr incrby incrbyfloat decr decrby copy
    restore hset hsetnx hsetex hmset hincrby hincrbyfloat lpush rpush lpushx rpushx linsert lset lmove blmove blmovem
    rpoplpush brpoplpush sadd zadd zincrby xadd`,
  /** Works while the server is loading its data. */
  loading: 'watch time publish spublish',

  /** Takes only keys as its arguments. */
  onlyKeys: 'del unlink exists mget watch pfcount sdiff sinter sunion',
  /** Can use other keys than its first argument, although it has one of the first three flags. */
  otherKeys: `mset msetnx rename renamenx copy keys scan dbsize time lmove blmove blmovem rpoplpush brpoplpush blpop
    brpop lmpop blmpop smove sintercard zintercard zmpop bzpopmin bzpopmax bzmpop xread xreadgroup xgroup xinfo json.mget
    ts.mget`,

  /** Runs a script or function. Its arguments are the code, the number of keys and the keys. */
  script: 'eval evalsha fcall eval_ro evalsha_ro fcall_ro',
  /** Replaces a key's value. */
  sets: 'set setnx setex psetex getset mset msetnx',
  /** Writes only what does not exist yet, like a command with the NX option. */
  claims: 'setnx msetnx hsetnx',
  /** Removes a whole key. */
  deletes: 'del unlink getdel delex delifeq',
  /** Changes only a time to live. */
  expires: 'expire pexpire expireat pexpireat hexpire hpexpire hexpireat hpexpireat',
  /** Its result changes with the time alone. */
  readsClock: 'time ttl pttl httl hpttl xpending',
  /** Adds to its earlier effect if it is repeated. */
  accumulates: `incr incrby incrbyfloat decr decrby hincrby hincrbyfloat zincrby append lpush rpush lpushx rpushx
    rpoplpush brpoplpush xadd publish spublish json.numincrby json.arrappend json.strappend ts.incrby ts.decrby`,
  /** Takes an item from a queue or another collection. Its reply is nil, 0 or empty if there was none. */
  takes: `lpop rpop lmpop blpop brpop blmpop lmove blmove blmovem rpoplpush brpoplpush lrem spop smove srem zpopmin
    zpopmax zmpop bzpopmin bzpopmax bzmpop zrem zremrangebyscore zremrangebyrank zremrangebylex xack xreadgroup`,
  /** Is another write that has changed nothing if its reply is nil or 0. */
  reportsNoOp: 'set setnx msetnx hsetnx del unlink hdel sadd move',
  /** Returns messages. */
  delivers: 'xread xreadgroup xrange xclaim xautoclaim',
  /** Changes only the state of a stream's consumer group. */
  group: 'xack xclaim xautoclaim xreadgroup xgroup',
  /** Can create, renew or remove a lock whose key it names. */
  changesLock: `set setnx setex psetex getset mset msetnx del unlink getdel delex delifeq getex expire pexpire expireat
    pexpireat persist rename renamenx copy move restore hset hsetnx hmset hdel hincrby zadd zrem zremrangebyscore`,
  /** Can concern a lock whatever its arguments are. */
  mayConcernLock: 'eval evalsha fcall script flushall flushdb swapdb blpop multi exec discard reset monitor sync psync',

  // Saved tests and schedules count commands by the next four traits, so a change to them must keep the counts.
  /** Waits until there is data. A command that delivers messages does so only with the BLOCK option. */
  blocks: 'blpop brpop blmpop blmove blmovem brpoplpush bzpopmin bzpopmax bzmpop xread xreadgroup',
  /** Only sets up a later request. */
  prepares: 'subscribe psubscribe ssubscribe script function client time ping',
  /** Changes only the state of the connection or the configuration of the server. */
  configures: 'unsubscribe punsubscribe sunsubscribe multi discard unwatch config',
  /** Is sent by drivers to set up or test a connection. */
  housekeeping: 'auth command hello info ping quit client select',

  /** Is confirmed by one message for each channel. */
  subscription: 'subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe',
  /** Ends MULTI and WATCH. */
  endsTransaction: 'exec discard reset',
  /** Changes how later commands or replies must be decoded, as a subscription does. */
  changesDecoding: 'client select multi exec discard reset monitor sync psync',
  /** Can have a password in its arguments or its reply. */
  credentials: 'auth hello acl migrate config',
} as const;

export type Trait = keyof typeof redisCommands;

/** The commands of the other servers, by their operation names. */
export const otherCommands: Partial<Record<Trait, string>> = {
  readonly: 'zookeeper.get zookeeper.exists zookeeper.children zookeeper.sync',
  write: `zookeeper.create zookeeper.set zookeeper.delete consul.put eureka.register eureka.cancel eureka.status
    rocketmq.prepare rocketmq.commit rocketmq.rollback rocketmq.ack rabbitmq.publish rabbitmq.get rabbitmq.ack
    rabbitmq.reject rabbitmq.commit rabbitmq.rollback`,
  sets: 'zookeeper.set',
  deletes: 'zookeeper.delete',
  accumulates: 'zookeeper.create rabbitmq.publish',
  takes: 'rabbitmq.get',
  endsTransaction: 'rabbitmq.commit rabbitmq.rollback',
  delivers: 'rocketmq.receive',
};
