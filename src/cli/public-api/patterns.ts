// biome-ignore-all lint/performance/noReExportAll: patterns share type names, so each one is a namespace
/** The exports of `distributed-lab/patterns`. Each module is also published as `distributed-lab/patterns/<name>`. */

export * as apiComposition from '../../patterns/api-composition.ts';
export * as bestEffortNotification from '../../patterns/best-effort-notification.ts';
export * as fencedWrite from '../../patterns/fenced-write.ts';
export * as idempotencyKey from '../../patterns/idempotency-key.ts';
export * as idempotencyKeyRedis from '../../patterns/idempotency-key-redis.ts';
export * as keyedQueue from '../../patterns/keyed-queue.ts';
export * as localMessageTable from '../../patterns/local-message-table.ts';
export * as messageInbox from '../../patterns/message-inbox.ts';
export * as postgres from '../../patterns/postgres.ts';
export * as redisFencedLock from '../../patterns/redis-fenced-lock.ts';
export * as redisLock from '../../patterns/redis-lock.ts';
export * as redisMigration from '../../patterns/redis-migration.ts';
export * as redisQueueLock from '../../patterns/redis-queue-lock.ts';
export * as redlock from '../../patterns/redlock.ts';
export * as reliableMessage from '../../patterns/reliable-message.ts';
export * as saga from '../../patterns/saga.ts';
export * as sagaStep from '../../patterns/saga-step.ts';
export * as storeIssuedFence from '../../patterns/store-issued-fence.ts';
export * as streamConsumer from '../../patterns/stream-consumer.ts';
export * as tccCoordinator from '../../patterns/tcc-coordinator.ts';
export * as tccParticipant from '../../patterns/tcc-participant.ts';
export * as twoPhaseCommit from '../../patterns/two-phase-commit.ts';
export * as versionedWrite from '../../patterns/versioned-write.ts';
export * as zookeeperLock from '../../patterns/zookeeper-lock.ts';
