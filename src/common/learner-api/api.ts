/**
 * Types for writing lab clients: the tools that a lab passes to your code, and the interfaces that your code
 * implements. Import them with `import type … from 'distributed-lab'`.
 */
import type { Redis } from 'ioredis';

/** The ioredis client type. */
export type { Redis };

/** The basic tools that a lab passes to every client. */
export interface Tools {
  /** This client's name, such as 'A' or 'B'. */
  readonly name: string;
  /** Sleeps for `ms` milliseconds. */
  pause(ms: number): Promise<void>;
}

/**
 * Tools passed to a client that uses a single Redis server. A {@link Part} also receives these tools if it connects to
 * the server named `redis`.
 */
export interface RedisTools extends Tools {
  /** A connection to the lab's Redis server. It reconnects automatically but never resends a command. */
  readonly redis: Redis;
}

/** Tools passed to a client that uses several independent Redis masters, as in Redlock. */
export interface RedisMastersTools extends Tools {
  /** One connection per Redis master, in the order that the lab lists them. The masters share no data. */
  readonly masters: readonly Redis[];
  /**
   * Creates the error to throw when `acquire` gives up. For example: `throw refusal('2 of 5 masters granted the
   * lock')`. Throw this error only if the client does not hold the lock and has left no keys behind. If `acquire`
   * throws any other error, the lab treats the outcome as unknown.
   */
  refusal(why: string): Error;
}

/** Tools passed to a client that writes to Postgres while holding a lock. */
export interface PostgresTools extends Tools {
  /** A connection to the lab's Postgres database, which is the store that the lock protects. */
  readonly postgres: Postgres;
}

/** A database session, which runs one statement at a time. */
export interface Session {
  /**
   * Runs one SQL statement, binding `values` to its placeholders. Use `$1`, `$2` and so on in Postgres, and `?` in
   * MariaDB.
   * @throws the server's error if the statement fails. Its `code` is the SQLSTATE in Postgres, or a name such as
   * 'ER_XAER_NOTA' in MariaDB.
   * @throws a connection error if the connection is lost. The statement may or may not have taken effect.
   */
  query<Row = Record<string, unknown>>(statement: string, values?: readonly unknown[]): Promise<PostgresResult<Row>>;
}

/** A connection to a Postgres database. */
export type Postgres = Session;

/** The result of a SQL statement. */
export interface PostgresResult<Row> {
  readonly rows: Row[];
  /** The number of rows that the statement returned or changed. */
  readonly rowCount: number;
}

/**
 * A service's own database, accessed through a small connection pool. Sessions are opened on demand and discarded if
 * their connection is lost. Statements are never resent.
 */
export interface Database extends Session {
  /** Runs one statement in autocommit mode on any idle session. */
  query: Session['query'];
  /**
   * Runs `use` on a dedicated session. Use it when {@link Database.transaction} is not enough, for example for `PREPARE
   * TRANSACTION`, advisory locks or snapshots. If `use` leaves a transaction open, that transaction is rolled back.
   */
  session<T>(use: (session: Session) => Promise<T>): Promise<T>;
  /**
   * Runs `work` in a transaction, committing if it resolves and rolling back if it throws.
   * @throws the error from `work` or from the database. If the connection is lost during `COMMIT`, the transaction may
   * or may not have committed.
   */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** Tools passed to every {@link Part} in a lab that has several services. */
export interface PartTools extends Tools {
  /** Calls an operation in another process. */
  readonly call: Call;
}

/** Tools passed to a service that owns a database. */
export interface ServiceTools extends PartTools {
  readonly database: Database;
}

/** Tools passed to a process that connects to several databases. */
export interface DatabasesTools<Id extends string = string> extends PartTools {
  /** The databases by ID, such as 'orders' or 'accounts'. */
  readonly databases: Readonly<Record<Id, Database>>;
}

/** Tools passed to a process that connects to one ZooKeeper server, either standalone or in an ensemble. */
export type ZooKeeperPartTools = PartTools & ZooKeeperTools;

/** Tools passed to a process that connects to several servers in a ZooKeeper ensemble. */
export interface ZooKeepersTools<Id extends string = string> extends PartTools {
  /**
   * Opens a session on the given server, such as 'zookeeper-1'. The session stays open until you close it.
   * @throws ZooKeeperFailure with code 'ConnectionLoss' if no session is established within twice the session timeout.
   */
  session(server: Id): Promise<ZooKeeper>;
}

/** Tools passed to a process that connects to one Consul server. */
export interface ConsulPartTools extends PartTools {
  readonly consul: Consul;
}

/** Tools passed to a process that connects to several Consul servers. */
export interface ConsulsTools<Id extends string = string> extends PartTools {
  /** The Consul clients by server ID, such as 'consul-1'. */
  readonly consuls: Readonly<Record<Id, Consul>>;
}

/** Tools passed to a process that uses Redis Streams as its message broker. */
export interface BrokerTools extends PartTools {
  /** A connection to the broker's Redis server. It reconnects automatically but never resends a command. */
  readonly broker: Redis;
}

/**
 * Calls an operation in another process with a single HTTP POST request. The request is never retried.
 * @param request a JSON-serializable value of at most 64 KiB. The same limits apply to the response.
 * @throws CallFailure if the operation throws or no response arrives in time.
 */
export type Call = <Reply = unknown>(process: string, operation: string, request: unknown) => Promise<Reply>;

/** The error thrown when a call to another process fails. */
export interface CallFailure extends Error {
  /**
   * Whether the other process responded. If true, the operation threw an error, and `message` describes that error. If
   * false, no response arrived in time and the outcome is unknown. The operation may have run already, may run later,
   * or may never run.
   */
  readonly answered: boolean;
}

/**
 * A function that creates the operations for a process, such as a coordinator or a service. Export the function under
 * the name that the lab specifies. Each operation takes a request and resolves with a response. Requests and responses
 * must be JSON-serializable. If an operation throws, its caller receives a {@link CallFailure}.
 */
export type Part<Handed extends PartTools, Operations> = (tools: Handed) => Operations;

/** Tools passed to a client that uses ZooKeeper. */
export interface ZooKeeperTools extends Tools {
  /** A client for the lab's ZooKeeper server. It reconnects automatically but never resends a request. */
  readonly zookeeper: ZooKeeper;
}

/**
 * The state of a ZooKeeper session, as seen by the client.
 * - `connected`: a server has responded recently.
 * - `suspended`: the connection is down, or no server has responded for two thirds of the session timeout. The session
 *   may have expired, so pause any work that depends on it.
 * - `lost`: a server reported that the session expired, or no server has responded for the full session timeout. The
 *   session's ephemeral nodes have been deleted, or will be.
 */
export type SessionState = 'connected' | 'suspended' | 'lost';

/**
 * The creation mode of a ZooKeeper node. An ephemeral node is deleted when its session ends. A sequential node has an
 * increasing ten-digit number appended to its name.
 */
export type NodeMode = 'persistent' | 'ephemeral' | 'persistent-sequential' | 'ephemeral-sequential';

/** The metadata of a ZooKeeper node. */
export interface NodeStat {
  /** The ID of the transaction that created the node. Nodes created later have higher IDs. */
  readonly czxid: bigint;
  /** The ID of the transaction that last modified the node's data. */
  readonly mzxid: bigint;
  /** The number of changes to the node's data. */
  readonly version: number;
  /** The ID of the session that owns an ephemeral node, or '0x0' for a persistent node. */
  readonly ephemeralOwner: string;
  readonly dataLength: number;
  readonly numChildren: number;
}

/** The change that triggered a ZooKeeper watch. */
export interface WatchEvent {
  readonly type: 'NodeCreated' | 'NodeDeleted' | 'NodeDataChanged' | 'NodeChildrenChanged';
  readonly path: string;
}

/**
 * A one-time callback for the first change to a ZooKeeper node after the watch is set. It is never called once the
 * session is lost.
 */
export type Watch = (event: WatchEvent) => void;

/** The error thrown when a ZooKeeper request fails. */
export interface ZooKeeperFailure extends Error {
  /**
   * The ZooKeeper error code. After 'ConnectionLoss' or 'SessionExpired', a request that was sent may or may not have
   * taken effect. Every other code is a definite response from the server.
   */
  readonly code:
    | 'NoNode'
    | 'NodeExists'
    | 'NotEmpty'
    | 'BadVersion'
    | 'NoChildrenForEphemerals'
    | 'ConnectionLoss'
    | 'SessionExpired'
    | (string & {});
  /** Whether the request was sent. If false, the request definitely had no effect. */
  readonly sent: boolean;
}

/**
 * A ZooKeeper client that tracks the state of its session.
 *
 * Requests never hang. Whenever the state is not `connected`, the client stops sending requests and rejects any that
 * are in flight. A rejected request is never resent.
 *
 * After a session is lost, the client opens a new one as soon as a server is reachable. The new session has a different
 * ID. It does not inherit the previous session's ephemeral nodes or watches.
 * @throws ZooKeeperFailure from any request that fails.
 */
export interface ZooKeeper {
  /** The underlying client library. */
  readonly library: 'node-zookeeper-client' | 'zookeeper';
  /**
   * The current session state. It is computed from the monotonic clock on every access, so it is accurate even
   * immediately after a process pause.
   */
  readonly state: SessionState;
  /** The session ID in ZooKeeper's format ('0x100…'). A lost session's ID remains here until a new session opens. */
  readonly session: string;
  /**
   * The negotiated session timeout in milliseconds, which can differ from the requested value. The server expires the
   * session after this long without contact from the client.
   */
  readonly sessionTimeout: number;
  /**
   * The earliest time at which a standalone server can expire the session, in milliseconds on the `performance.now()`
   * clock. The value is the send time of the last acknowledged request plus the session timeout. Stop all work that
   * depends on the session by this time.
   *
   * A standalone server never expires the session before this time. In an ensemble, the session can expire earlier. The
   * leader is responsible for expiring sessions, but a follower that is partitioned from the leader keeps acknowledging
   * requests for a while.
   *
   * Checking this value cannot stop a write that is already in flight. Only a fencing token check in the store can
   * reject such a write.
   */
  readonly validUntil: number;
  /**
   * Calls `listener` whenever the session state changes.
   * @returns a function that removes the listener.
   */
  onState(listener: (state: SessionState) => void): () => void;

  /** Creates a node and returns its path. The path of a sequential node ends with its sequence number. */
  create(path: string, data: string, mode: NodeMode): Promise<string>;
  /** Deletes a node. If `version` is given, it must match the node's current version. */
  delete(path: string, version?: number): Promise<void>;
  /**
   * Returns a node's metadata, or undefined if the node does not exist. A watch on a missing node fires when the node
   * is created.
   */
  exists(path: string, watch?: Watch): Promise<NodeStat | undefined>;
  /** Returns a node's data and metadata. */
  get(path: string, watch?: Watch): Promise<{ readonly data: string; readonly stat: NodeStat }>;
  /** Replaces a node's data. If `version` is given, it must match the node's current version. */
  set(path: string, data: string, version?: number): Promise<NodeStat>;
  /** Returns the names of a node's children, in no particular order. */
  children(path: string, watch?: Watch): Promise<string[]>;
  /**
   * Waits for the connected server to catch up with its leader. The server then has every change that was committed
   * before this request reached the leader. However, the leader does not verify its leadership with a quorum, so a
   * leader that has been replaced can still supply stale data.
   */
  sync(path: string): Promise<void>;
  /** Closes the session, which deletes its ephemeral nodes. The client does not open another session. */
  close(): Promise<void>;
}

/**
 * A client for one Consul server's HTTP API. It never retries a request. See
 * https://developer.hashicorp.com/consul/api-docs.
 */
export interface Consul {
  /**
   * Sends a GET request. For example: `get('/v1/catalog/service/payments?stale')`.
   * @throws ConsulFailure if the request fails or times out.
   */
  get<Body = unknown>(path: string): Promise<ConsulReply<Body>>;
  /**
   * Sends a PUT request with `body` encoded as JSON.
   * @throws ConsulFailure if the request fails or times out.
   */
  put<Body = unknown>(path: string, body?: unknown): Promise<ConsulReply<Body>>;
}

/** A response from Consul, with metadata that indicates how stale it may be. */
export interface ConsulReply<Body> {
  readonly body: Body;
  /** Whether the server had a known leader when it responded. */
  readonly knownLeader: boolean;
  /** Milliseconds since the server's last contact with the leader, or 0 if the leader itself responded. */
  readonly lastContact: number;
}

/** The error thrown when a Consul request fails. */
export interface ConsulFailure extends Error {
  /** The HTTP status, such as 500 for 'No cluster leader', or undefined if no response arrived within 10 seconds. */
  readonly status: number | undefined;
}

/** Tools passed to a service that owns a database and connects to RocketMQ. */
export interface RocketMqTools extends ServiceTools {
  readonly rocketmq: RocketMq;
}

/**
 * A client for one topic on a RocketMQ broker. If the connection is lost, the current call throws and the next call
 * reconnects.
 */
export interface RocketMq {
  /** Sends a half message, which is invisible to consumers until it is committed. */
  prepare(key: string, body: string): Promise<RocketMqMessage>;
  /** Commits a half message returned by `prepare` or `nextCheck`, so that the broker delivers it. */
  commit(half: RocketMqMessage): Promise<void>;
  /** Rolls back a half message, so that the broker stops checking its transaction status. */
  rollback(half: RocketMqMessage): Promise<void>;
  /**
   * Waits for the broker's next transaction status check and returns the half message in question. Respond with
   * `commit` or `rollback`. Otherwise the broker repeats the check, up to 15 times in total.
   */
  nextCheck(): Promise<RocketMqMessage>;
  /** Waits for the first unacknowledged message and returns it. */
  receive(): Promise<RocketMqMessage>;
  /** Acknowledges a message by advancing the consumer offset past it. */
  acknowledge(message: RocketMqMessage): Promise<void>;
  /** Restarts status checks for all half messages that the broker has given up on. This is an admin operation. */
  resume(): Promise<void>;
}

/** A RocketMQ message or half message. */
export interface RocketMqMessage {
  readonly key: string;
  readonly body: string;
  /** The message's position in its queue. Each copy of a message has a different offset. */
  readonly offset: number;
  /** The number of transaction status checks that the broker has made for this message. */
  readonly checks: number;
}

/** Tools passed to a process that connects to both Eureka servers. */
export interface EurekasTools extends PartTools {
  readonly eurekas: Readonly<Record<'eureka-1' | 'eureka-2', Eureka>>;
}

/** A client for one Eureka server. Every method throws if no response arrives within 2 seconds. */
export interface Eureka {
  /** Returns the hosts that this server lists as UP for an application, in alphabetical order. */
  instances(app: string): Promise<string[]>;
  /**
   * Registers this process as an instance of `app`, with a one-second lease.
   * @param id An instance ID to keep across restarts. By default, each process gets a new one.
   */
  register(app: string, host: string, id?: string): Promise<void>;
  /** Takes an instance out of service, even across restarts, or returns it to service. */
  setStatus(app: string, id: string, status: 'OUT_OF_SERVICE' | 'UP'): Promise<void>;
  /**
   * Sends a heartbeat to renew this instance's lease.
   * @returns false if the server has no record of the instance, which must then register again.
   */
  renew(app: string): Promise<boolean>;
  /** Deregisters this process's instance of `app`. */
  cancel(app: string): Promise<void>;
}

/** Optional details that `acquire` can return about the lock it acquired. */
export interface LockLease {
  /** The owner token, which is the key's value while this client holds the lock. */
  readonly token?: string;
  /**
   * The time after which the lock must be treated as lost, in milliseconds on the `performance.now()` clock. Measure
   * the lease from just before you send the request that acquires the lock.
   */
  readonly validUntil?: number;
  /** The fencing token, which must be higher than that of every previous holder. */
  readonly fence?: number | bigint | string;
  /** A signal that stops the client's work. Abort it when the client detects that it has lost the lock. */
  readonly lost?: AbortSignal;
}

/** The distributed lock interface that a lock client implements. */
export interface Lock {
  /**
   * Waits until this client holds the lock `key`. In labs that provide the `refusal` tool, this method can give up with
   * `throw refusal('reason')`.
   * @param ttl the lease duration in milliseconds. The lock expires unless it is released within this time.
   */
  acquire(key: string, ttl: number): Promise<LockLease | undefined>;
  /**
   * Releases the lock.
   * @returns false if this client no longer held the lock.
   */
  release(key: string): Promise<boolean>;
}

/** A lock that can also write to the store it protects. */
export interface WritingLock extends Lock {
  /**
   * Writes `value` to the resource that `key` protects. The write uses the lock that this client acquired most
   * recently.
   * @returns false if nothing was written. Either the client detected that it had lost the lock, or the store rejected
   * the write.
   */
  write(key: string, value: string): Promise<boolean>;
}

/** A function that creates a {@link Lock}. This function must be the default export of a lock client's file. */
export type LockFactory<Handed extends Tools = RedisTools> = (tools: Handed) => Lock;

/** A function that creates a {@link WritingLock}. It is the client's default export in labs that have a store. */
export type WritingLockFactory<Handed extends Tools = RedisTools & PostgresTools> = (tools: Handed) => WritingLock;
