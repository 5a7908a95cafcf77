/** Access to an application's data on a sandbox server. It must be used only on servers that Distributed Lab started. */
import type { ScriptOptions, ScriptSession } from '../scripts/session.ts';

/** The time limit for a snapshot, a reset or a user's SQL, in milliseconds. */
export const dataTimeout = 120_000;

/** A reset refills a changed table of up to this many rows. In a larger one, it replaces only the changed rows. */
export const maxRefilledRows = 1000;

export interface QueryResult {
  readonly columns: string[];
  readonly rows: (string | null)[][];
}

export interface TableStamps {
  /** A stamp identifies a table and its content, so it differs after the content has changed. */
  readonly tables: readonly { readonly database: string; readonly name: string; readonly stamp: string }[];
  /** The names of the views, functions and partitioned tables, which have no content of their own. */
  readonly derived: readonly string[];
}

export interface Column {
  /** The table's name, quoted and qualified as needed for use in SQL. */
  readonly table: string;
  readonly name: string;
  /** The name, quoted only if needed. */
  readonly quoted: string;
  readonly type: 'integer' | 'decimal' | 'float' | 'text' | 'boolean' | 'time' | 'other';
  /** A column that is in both kinds of key is 'primary'. */
  readonly key: 'primary' | 'foreign' | undefined;
  /** Whether a counter supplies the values, as in an auto-increment, serial or identity column. */
  readonly generated: boolean;
}

/** Access to one database of a SQL server. */
export type SqlData = Required<Pick<AppData, 'query' | 'escape' | 'stamps' | 'columns' | 'openScript'>>;

export interface AppData {
  /** Configures the server before the application connects. */
  configure?(): Promise<void>;
  /** Takes a snapshot that the application cannot see. It replaces any earlier snapshot. */
  save(): Promise<void>;
  /** Takes a second snapshot, which hides the first until it is dropped. Returns false if it could not be restored. */
  saveScenario(): Promise<boolean>;
  dropScenario?(): void;
  /**
   * Restores the snapshot without closing the application's connections.
   * @param thorough whether tables may have been created or transactions prepared since the last call
   * @throws the server's error if an open transaction blocks the reset.
   */
  restore(thorough: boolean): Promise<void>;
  /** Runs a read-only SQL query. */
  query?(sql: string): Promise<QueryResult>;
  /** Escapes a value for use inside a string literal of {@link query}. */
  escape?(value: string): string;
  /** Describes the current content of the tables that {@link query} can read. */
  stamps?(): Promise<TableStamps>;
  /**
   * Lists a table's columns in order. If several schemas have such a table, the default schema's comes first.
   * @param table a name from {@link stamps}, in lowercase
   */
  columns?(table: string): Promise<Column[]>;
  /** Opens a connection for one SQL script. */
  openScript?(options: ScriptOptions): Promise<ScriptSession>;
  /** Returns the number of tables in each database, except the server's own. */
  databases?(): Promise<Map<string, number>>;
  /** Changes the default database of scripts and queries. It must be called before {@link save}. */
  use?(database: string): Promise<void>;
  /** Creates a database unless it exists. */
  create?(database: string): Promise<void>;
  /** Returns access to a database, which lasts until {@link use} or {@link close}. */
  in?(database: string): SqlData;
  /** Returns whether a SQL session is waiting for a lock. */
  isWaiting?(session: string): Promise<boolean>;
  /** Returns the keys that can expire, with the milliseconds after which they will have expired. */
  expiring?(): Promise<Map<string, number>>;
  /** Changes the data as if `ms` milliseconds had passed. */
  age?(ms: number): Promise<void>;
  close(): Promise<void>;
}
