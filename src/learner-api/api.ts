/** What a lab hands to a client's code and what it expects of it: the types behind `import type … from 'distributed-lab'`. */
import type { Redis } from 'ioredis';

export type { Redis };

/** What the code of every client is handed. */
export interface Tools {
  /** Who this client is: 'A', 'B', 'C'. */
  readonly name: string;
  /** Resolves after so many milliseconds. */
  pause(ms: number): Promise<void>;
}

/** What the code of a client of one Redis is handed; and a part that reaches the Redis `redis`. */
export interface RedisTools extends Tools {
  /** A connection to the lab's Redis; it reconnects by itself, and never sends a command twice. */
  readonly redis: Redis;
}

/** What the code of a client of several independent Redis is handed. */
export interface RedisMastersTools extends Tools {
  /** A connection to each of the lab's Redis, in their order; none of them knows of the others. */
  readonly masters: readonly Redis[];
  /**
   * The error for an `acquire` that gives up, with the reason: `throw refusal('2 of 5 masters granted it')`. It says plainly
   * that this client does not have the lock and has left nothing behind; any other error leaves that open.
   */
  refusal(why: string): Error;
}

/** What the code of a client is handed that writes to a database under its lock. */
export interface PostgresTools extends Tools {
  /** A connection to the lab's Postgres: the store that the lock protects. */
  readonly postgres: Postgres;
}

/** One session at a Postgres: one statement at a time. */
export interface Session {
  /**
   * Runs one statement; `$1`, `$2` in it stand for `values`, in MariaDB `?`.
   * @throws the server's error (of Postgres its `code` is the SQLSTATE, of MariaDB a name: 'ER_XAER_NOTA'), or the
   * connection's; the outcome is then unknown
   */
  query<Row = Record<string, unknown>>(statement: string, values?: readonly unknown[]): Promise<PostgresResult<Row>>;
}

/** A connection to a Postgres. */
export type Postgres = Session;

export interface PostgresResult<Row> {
  readonly rows: Row[];
  /** How many rows the statement read or changed. */
  readonly rowCount: number;
}

/**
 * A service's own database. It has few sessions, made when they are needed. One whose connection breaks is not used again,
 * and no statement is ever sent twice.
 */
export interface Database extends Session {
  /** Runs one statement in any session that is free: a transaction of its own. */
  query: Session['query'];
  /**
   * Runs `use` in a session of its own, for what needs more than {@link Database.transaction}: `PREPARE TRANSACTION`,
   * advisory locks, a snapshot. What it leaves open is rolled back.
   */
  session<T>(use: (session: Session) => Promise<T>): Promise<T>;
  /**
   * `BEGIN`, `work`, `COMMIT`; `ROLLBACK` when it throws.
   * @throws what `work` does; the server's error. After a `COMMIT` whose connection broke nobody knows whether it happened
   */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** What a part of several services is handed: the code of one process. */
export interface PartTools extends Tools {
  /** Asks another process. */
  readonly call: Call;
}

/** What a service is handed that owns a database. */
export interface ServiceTools extends PartTools {
  readonly database: Database;
}

/** What a process is handed that reaches several databases. */
export interface DatabasesTools<Id extends string = string> extends PartTools {
  /** Each database, by its id: 'orders', 'accounts'. */
  readonly databases: Readonly<Record<Id, Database>>;
}

/** What a process is handed that has one ZooKeeper, or one server of an ensemble. */
export type ZooKeeperPartTools = PartTools & ZooKeeperTools;

/** What a process is handed that reaches several servers of an ensemble. */
export interface ZooKeepersTools<Id extends string = string> extends PartTools {
  /**
   * Begins a session at one of the servers, 'zookeeper-1', which lasts until it is closed.
   * @throws ZooKeeperFailure 'ConnectionLoss' when there is none after twice the session timeout
   */
  session(server: Id): Promise<ZooKeeper>;
}

/** What a process is handed that reaches one server of Consul. */
export interface ConsulPartTools extends PartTools {
  readonly consul: Consul;
}

/** What a process is handed that reaches several servers of Consul. */
export interface ConsulsTools<Id extends string = string> extends PartTools {
  /** Each server, by its id: 'consul-1'. */
  readonly consuls: Readonly<Record<Id, Consul>>;
}

/** What a process is handed that reaches the broker. */
export interface BrokerTools extends PartTools {
  /** The Redis whose Streams carry messages; it reconnects by itself, and never sends a command twice. */
  readonly broker: Redis;
}

/**
 * Asks a process for one of its operations: a POST over HTTP, sent once.
 * @param request what JSON can carry, up to 64 KiB of it; the same for the reply
 * @throws CallFailure
 */
export type Call = <Reply = unknown>(process: string, operation: string, request: unknown) => Promise<Reply>;

/** How a call can fail. */
export interface CallFailure extends Error {
  /**
   * Whether the other process has answered: its code threw, and `message` is what it said. Otherwise no reply came, or none
   * in time: nobody knows whether it did what it was asked for, or will do it yet.
   */
  readonly answered: boolean;
}

/**
 * A part: an export by the name that the lab gives it, one for each kind of process. Each operation takes one request and
 * resolves with its reply, both of them what JSON can carry. Who was asked and throws has told the other so.
 */
export type Part<Handed extends PartTools, Operations> = (tools: Handed) => Operations;

/** What the code of a client of ZooKeeper is handed. */
export interface ZooKeeperTools extends Tools {
  /** A session at the lab's ZooKeeper; it reconnects by itself, and never sends a request twice. */
  readonly zookeeper: ZooKeeper;
}

/**
 * Whether the session is known to be alive.
 * - `connected`: a server has answered lately.
 * - `suspended`: the connection is broken, or no server was heard for two thirds of the session timeout. The session may
 *   be alive or not: nothing that depends on it may go on.
 * - `lost`: a server said that the session has expired, or none was heard for the whole session timeout. Its ephemeral
 *   nodes are gone, or will be.
 */
export type SessionState = 'connected' | 'suspended' | 'lost';

/** How a node is made. Ephemeral: it goes with the session. Sequential: its name gets a number of ten digits that grows. */
export type NodeMode = 'persistent' | 'ephemeral' | 'persistent-sequential' | 'ephemeral-sequential';

/** What ZooKeeper says of a node. */
export interface NodeStat {
  /** The transaction that made the node: of two nodes, the one made later has the higher. */
  readonly czxid: bigint;
  /** The transaction that wrote its data last. */
  readonly mzxid: bigint;
  /** How often its data was written. */
  readonly version: number;
  /** The session that an ephemeral node goes with; '0x0' for a persistent one. */
  readonly ephemeralOwner: string;
  readonly dataLength: number;
  readonly numChildren: number;
}

/** What a watch tells. */
export interface WatchEvent {
  readonly type: 'NodeCreated' | 'NodeDeleted' | 'NodeDataChanged' | 'NodeChildrenChanged';
  readonly path: string;
}

/** Called once, at the first change after the request that set the watch; never, once the session is lost. */
export type Watch = (event: WatchEvent) => void;

/** How a request to ZooKeeper can fail. */
export interface ZooKeeperFailure extends Error {
  /**
   * ZooKeeper's own name for it. After 'ConnectionLoss' and 'SessionExpired' nobody knows whether a request that was sent
   * has been carried out; every other code is the server's answer.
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
  /** Whether the request was sent. One that was not has certainly not been carried out. */
  readonly sent: boolean;
}

/**
 * A client of ZooKeeper. Every request ends: while the session is not `connected` none is sent, and those under way are
 * rejected; what is rejected is never sent again. After a session is lost a new one begins by itself as soon as a server
 * can be reached, with another `session` and none of the nodes and watches of the one before.
 * @throws ZooKeeperFailure, from every request
 */
export interface ZooKeeper {
  /** The library that speaks to the server. */
  readonly library: 'node-zookeeper-client' | 'zookeeper';
  /** By the monotonic clock at this very moment: it is true also right after a pause of the whole process. */
  readonly state: SessionState;
  /** Id of the session, as ZooKeeper writes it ('0x100…'); of a session that was lost until there is another. */
  readonly session: string;
  /** After how much silence a server ends the session, ms: what was agreed on, not what was asked for. */
  readonly sessionTimeout: number;
  /**
   * When the session may be over, on the clock of `performance.now()`, ms: its timeout, counted from the sending of the last
   * request that was answered. After it nothing may go on that depends on the session. Before it a single server has not ended
   * the session; of an ensemble that is not sure, since a server that is cut off from its leader still answers for a while, and
   * it is the leader who ends sessions. Nor does it stop a write that is under way: only a fence that the store checks does.
   */
  readonly validUntil: number;
  /** Calls `listener` at each change of the state, until the function that is returned is called. */
  onState(listener: (state: SessionState) => void): () => void;

  /** Makes a node; resolves with its path, which for a sequential one ends with its number. */
  create(path: string, data: string, mode: NodeMode): Promise<string>;
  /** Removes a node; with a `version`, only if its data has just that. */
  delete(path: string, version?: number): Promise<void>;
  /** Resolves with undefined when there is no such node; the watch then waits for it. */
  exists(path: string, watch?: Watch): Promise<NodeStat | undefined>;
  get(path: string, watch?: Watch): Promise<{ readonly data: string; readonly stat: NodeStat }>;
  /** Writes a node's data; with a `version`, only if it has just that. */
  set(path: string, data: string, version?: number): Promise<NodeStat>;
  /** Names of the children, in no order. */
  children(path: string, watch?: Watch): Promise<string[]>;
  /**
   * Resolves once this server has applied all that was committed when its leader was asked. The leader answers alone, by
   * what it knows: no majority is asked whether it still leads.
   */
  sync(path: string): Promise<void>;
  /** Ends the session at the server, and with it its ephemeral nodes; it is not made anew. */
  close(): Promise<void>;
}

/** One server of Consul, by its HTTP API: https://developer.hashicorp.com/consul/api-docs. No request is sent twice. */
export interface Consul {
  /**
   * Reads: `get('/v1/catalog/service/payments?stale')`.
   * @throws ConsulFailure
   */
  get<Body = unknown>(path: string): Promise<ConsulReply<Body>>;
  /**
   * Writes; `body` is sent as JSON.
   * @throws ConsulFailure
   */
  put<Body = unknown>(path: string, body?: unknown): Promise<ConsulReply<Body>>;
}

export interface ConsulReply<Body> {
  readonly body: Body;
  /** Whether the server that answered knew of a leader then. */
  readonly knownLeader: boolean;
  /** For how long it had not heard from the leader, ms; 0 when the leader itself has answered. */
  readonly lastContact: number;
}

/** How a request to Consul can fail. */
export interface ConsulFailure extends Error {
  /** The status of its answer, such as 500 for 'No cluster leader'; absent: none came within 10 s. */
  readonly status: number | undefined;
}

/** What a service is handed that owns a database and reaches RocketMQ. */
export interface RocketMqTools extends ServiceTools {
  readonly rocketmq: RocketMq;
}

/** One topic of a broker. Each method throws when the connection breaks; the next one connects anew. */
export interface RocketMq {
  /** Sends a half message, which nobody receives yet. */
  prepare(key: string, body: string): Promise<RocketMqMessage>;
  /** Has a half message delivered: one that `prepare` or `nextCheck` gave. */
  commit(half: RocketMqMessage): Promise<void>;
  /** Has the broker ask for it no more. */
  rollback(half: RocketMqMessage): Promise<void>;
  /** Waits until the broker asks what has become of a half message. Who says nothing is asked again, 15 times in all. */
  nextCheck(): Promise<RocketMqMessage>;
  /** Waits for the first message that is not acknowledged. */
  receive(): Promise<RocketMqMessage>;
  acknowledge(message: RocketMqMessage): Promise<void>;
  /** Has the broker check again all that it has given up: an operator's command. */
  resume(): Promise<void>;
}

export interface RocketMqMessage {
  readonly key: string;
  readonly body: string;
  /** Its place in its queue. Each copy of a message has another. */
  readonly offset: number;
  /** How often the broker has checked it. */
  readonly checks: number;
}

/** What a process is handed that reaches both servers of Eureka. */
export interface EurekasTools extends PartTools {
  readonly eurekas: Readonly<Record<'eureka-1' | 'eureka-2', Eureka>>;
}

/** One server of Eureka. Each method throws when there is no answer within 2 s. */
export interface Eureka {
  /** The hosts that this server has for an application, in the order of the alphabet. */
  instances(app: string): Promise<string[]>;
  /** Registers this process as an instance, with a lease of 1 s. */
  register(app: string, host: string): Promise<void>;
  /** A heartbeat. false: the server does not know the instance, which has to register again. */
  renew(app: string): Promise<boolean>;
  /** Takes this process off the list. */
  cancel(app: string): Promise<void>;
}

/** What `acquire` may tell of the lock it got. */
export interface LockLease {
  /** The lock's own value: what the key holds while this client has the lock. */
  readonly token?: string;
  /** Until when the lease is valid at the latest, on the clock of `performance.now()`, ms. Counts from before the request that won it was sent. */
  readonly validUntil?: number;
  /** The fencing token: higher than that of every holder before. */
  readonly fence?: number | bigint | string;
  /** Aborted when the lock is known to be lost: the work stops then. */
  readonly lost?: AbortSignal;
}

/** A lock, as the clients of a scene use it. */
export interface Lock {
  /**
   * Waits until this client holds the lock `key`. Where the tools have a `refusal`, it may reject with one.
   * @param ttl length of the lease in ms: how long the lock may be held without a release
   */
  acquire(key: string, ttl: number): Promise<LockLease | undefined>;
  /** Gives the lock up. Resolves with false when it was not this client's any more. */
  release(key: string): Promise<boolean>;
}

/** A lock with the store that it protects. */
export interface WritingLock extends Lock {
  /**
   * Writes `value` to what `key` protects, in the name of the lock that this client got last.
   * Resolves with false when it was not written: the lock is known to be lost, or the store has refused it.
   */
  write(key: string, value: string): Promise<boolean>;
}

/** The default export of a lock client's file. */
export type LockFactory<Handed extends Tools = RedisTools> = (tools: Handed) => Lock;

/** The default export of a lock client's file where the lab has a store. */
export type WritingLockFactory<Handed extends Tools = RedisTools & PostgresTools> = (tools: Handed) => WritingLock;
