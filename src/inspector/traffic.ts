/** Types for the traffic that the sandbox proxy reports. Times are in nanoseconds on the inspection's clock. */
import type { SourceLine } from '../protocol/history.ts';
import type { InspectedKind } from '../protocol/inspector/records.ts';

export interface ClientIdentity {
  /** Unique and readable; the same for all connections of one process. */
  readonly id: string;
  readonly pid?: number | undefined;
}

/** One object per connection, so it can be used as a map key. */
export interface Connection {
  readonly server: string;
  readonly kind: InspectedKind;
  readonly client: ClientIdentity;
  /** The client's own TCP port. */
  readonly clientPort: number;
  /** Set by the handshake: the Postgres backend pid or MariaDB thread ID in decimal, or the ZooKeeper session as '0x…'. */
  session?: string;
  /** The selected Redis database, or the Postgres database. */
  database?: string;
}

export interface Command {
  readonly connection: Connection;
  /** When the proxy forwarded the command to the server. */
  readonly time: number;
  /** As in lab histories: 'redis.set', 'postgres.query', 'zookeeper.create'. */
  readonly operation: string;
  readonly key?: string | undefined;
  /** As in lab histories. For 'zookeeper.multi', each argument is `{ operation, args }`. */
  readonly args: readonly unknown[];
  /** Zero-based position of the command's last byte in the client's stream on this connection. */
  readonly offset?: number | undefined;
  /** Set by SourceLines before the trackers receive the command. */
  origin?: { readonly line?: SourceLine; readonly task?: string };
}

export interface Reply {
  /** When the proxy received the reply from the server. */
  readonly time: number;
  /** As in lab histories. For Postgres: `{ rowCount, rows }`, with only the first rows. */
  readonly value?: unknown;
  /** `code` is the SQLSTATE, the first word of a Redis error, or the ZooKeeper error name; 'skipped' after a failure in a Postgres pipeline. */
  readonly error?: { readonly code: string; readonly message: string; readonly detail?: string };
  /** Postgres: the command tag of each completed statement, such as 'UPDATE 1' or 'COMMIT'. */
  readonly tags?: readonly string[];
  /** Postgres: the status from ReadyForQuery. Absent in the middle of a pipeline. */
  readonly transaction?: 'idle' | 'open' | 'failed';
}

/** Handshakes, authentication and heartbeats are never reported as commands. */
export interface TrafficSink {
  opened(connection: Connection): void;
  command(command: Command): void;
  /** Called in command order, at most once per command. After `gap` or `closed`, pending commands get no reply. */
  reply(command: Command, reply: Reply): void;
  /**
   * Some traffic of this connection is not being reported. Repeated at least once a second while traffic is skipped.
   * 'detail': only commands that cannot affect a lock were skipped, and pending commands still get their replies.
   * 'overload': any command may be missing. 'unreadable': the connection is encrypted or uses another protocol.
   */
  gap(connection: Connection, reason: 'detail' | 'overload' | 'unreadable'): void;
  closed(connection: Connection): void;
  /** Whether a Redis key is a known or declared lock. Under load, the proxy gives priority to commands on such keys. */
  isLockKey(server: string, key: string): boolean;
}
