/**
 * The records that the Inspector reports. Times are nanoseconds since the inspection began; negative times precede it.
 */
import * as v from 'valibot';
import { sourceLine } from '../history.ts';
import { bilingual } from '../text-schema.ts';

const time = v.number();

export const inspectedKinds = ['redis', 'zookeeper', 'postgres', 'mariadb'] as const;
export type InspectedKind = (typeof inspectedKinds)[number];

export const serverRecord = v.object({
  /** 'redis'; 'redis-2' for a second server of the same kind. */
  id: v.string(),
  kind: v.picklist(inspectedKinds),
  state: v.picklist(['connecting', 'connected', 'reconnecting']),
  version: v.string(),
  /** host:port, never with credentials. */
  address: v.string(),
  /** Why the server is not connected. */
  error: v.optional(v.object({ code: v.string(), text: bilingual, next: v.optional(bilingual) })),
  /** Current limits on what the Inspector can observe on this server. */
  limitations: v.array(v.object({ code: v.string(), text: bilingual })),
});
export type ServerRecord = v.InferOutput<typeof serverRecord>;

/** A program: an operating-system process in the sandbox, a database session on an attached server. */
export const clientRecord = v.object({
  /** Unique and readable: 'shop.mjs', 'psql', 'psql-2'. */
  id: v.string(),
  pid: v.optional(v.number()),
  /** Open connections; 0 means that the client has disconnected. */
  connections: v.number(),
  /** Active injected faults. */
  faults: v.object({ cut: v.boolean(), delayMs: v.number(), dropNextReply: v.boolean() }),
});
export type ClientRecord = v.InferOutput<typeof clientRecord>;

const actor = {
  /** Absent when the server does not reveal the client. */
  client: v.optional(v.string()),
  /** The thread or request inside the client, as 'thread:41' or 'request:7'. Tasks with different prefixes are not comparable. */
  task: v.optional(v.string()),
  /** The Postgres backend pid, MariaDB thread ID or ZooKeeper session ID. */
  session: v.optional(v.string()),
  /** The client port of a Redis or ZooKeeper connection. Only set for Node programs, whose drivers do not pool by default. */
  connection: v.optional(v.number()),
  since: time,
  line: v.optional(sourceLine),
};

export const holder = v.object({
  ...actor,
  /** The value or node name that identifies this acquisition. It is application data. */
  token: v.optional(v.string()),
  /** `since` is only the time of the first sample; the lock may have been acquired earlier. */
  sinceFirstSeen: v.optional(v.boolean()),
  /** Reentrant acquisitions. */
  count: v.optional(v.number()),
  shared: v.optional(v.boolean()),
});
export type Holder = v.InferOutput<typeof holder>;

export const waiter = v.object({
  ...actor,
  /** Deduced from retries or a subscription, rather than reported by the server. */
  inferred: v.boolean(),
});
export type Waiter = v.InferOutput<typeof waiter>;

export const lockRecord = v.object({
  /** Unique across servers; see {@link recordId}. */
  id: v.string(),
  server: v.string(),
  /** The Redis key, ZooKeeper path or advisory lock key. */
  name: v.string(),
  /** The Redis database number (unless 0) or the Postgres database. */
  database: v.optional(v.string()),
  kind: v.picklist(['string', 'redisson', 'hash', 'semaphore', 'znode', 'queue', 'advisory']),
  /** Empty between a release and the next waiter's acquisition. */
  holders: v.array(holder),
  waiters: v.array(waiter),
  /** What frees the lock if its holder never releases it. */
  expiry: v.picklist(['lease', 'session', 'transaction', 'never']),
  /** The current lease: `from` is the acquisition or the last renewal. */
  lease: v.optional(v.object({ from: time, until: time })),
  renewals: v.number(),
});
export type LockRecord = v.InferOutput<typeof lockRecord>;

export const transactionRecord = v.object({
  /** Unique among open transactions across servers. The next transaction of the same session reuses it. */
  id: v.string(),
  server: v.string(),
  ...actor,
  state: v.picklist(['active', 'idle-in-transaction', 'blocked', 'prepared']),
  stateSince: time,
  /** The global ID of a prepared transaction. */
  gid: v.optional(v.string()),
  /** The most recent statements, oldest first. Their literals are application data. */
  statements: v.array(v.object({ sql: v.string(), time, line: v.optional(sourceLine) })),
  /** Tables on which the transaction holds write or row locks, where known. */
  tables: v.array(v.string()),
  /** What a blocked transaction waits for. `name` is a table, an advisory lock key or the server's lock type. */
  waitingFor: v.optional(v.object({ type: v.picklist(['row', 'table', 'advisory', 'other']), name: v.string() })),
  /** The transactions that block this one. A wait for an advisory lock is listed in that lock's `waiters` instead. */
  blockedBy: v.array(v.object({ transaction: v.string(), inferred: v.boolean() })),
});
export type TransactionRecord = v.InferOutput<typeof transactionRecord>;

export const warningNames = [
  'lock-without-expiry',
  'expired-while-held',
  'released-by-non-owner',
  'released-before-commit',
  'idle-blocker',
  'prepared-in-doubt',
  'deadlock',
] as const;
export type WarningName = (typeof warningNames)[number];

/** One observed fact. `text` may name clients, locks and tables; statements and tokens belong in `detail`. */
export const evidence = v.object({
  time,
  text: bilingual,
  /** Application data. */
  detail: v.optional(v.string()),
  line: v.optional(sourceLine),
});
export type Evidence = v.InferOutput<typeof evidence>;

export const warningRecord = v.object({
  id: v.string(),
  name: v.picklist(warningNames),
  server: v.string(),
  /** The lock name or transaction that the warning is about. */
  subject: v.string(),
  /** The most recent occurrence, which `message` and `evidence` describe. */
  time,
  count: v.number(),
  /** Never contains application values. */
  message: bilingual,
  evidence: v.array(evidence),
  line: v.optional(sourceLine),
  /** Whether the warning relies on an inference, such as which lock belongs to which of a process's transactions. */
  inferred: v.optional(v.boolean()),
});
export type WarningRecord = v.InferOutput<typeof warningRecord>;

export const recordSchemas = {
  server: serverRecord,
  client: clientRecord,
  lock: lockRecord,
  transaction: transactionRecord,
  warning: warningRecord,
} as const;
export type RecordType = keyof typeof recordSchemas;
export type RecordOf<Type extends RecordType> = v.InferOutput<(typeof recordSchemas)[Type]>;

/** All records at one moment. */
export interface Snapshot {
  readonly time: number;
  readonly servers: readonly ServerRecord[];
  readonly clients: readonly ClientRecord[];
  readonly locks: readonly LockRecord[];
  readonly transactions: readonly TransactionRecord[];
  readonly warnings: readonly WarningRecord[];
}

/** Returns the ID of a lock or transaction. */
export function recordId(server: string, name: string, database = ''): string {
  return `${server}/${database}/${name}`;
}
