/** Types for declaring the servers that a test plan or the Inspector's sandbox needs. */
import type { LabKind, ServerKind } from '../../common/servers/server-kinds.ts';
import type { ServerAdmin } from '../../servers/core/admin.ts';
import type { ServerNode, StartOptions } from '../../servers/runtimes/runtime.ts';

export interface ServerSpec<Kind extends ServerKind = LabKind> extends Pick<StartOptions, 'purpose' | 'password'> {
  readonly id: string;
  readonly kind: Kind;
  /**
   * The minimum server version. Set it only if the oldest supported version is not sufficient. The caller is
   * responsible for checking the version.
   */
  readonly version?: string;
  /** Servers with the same group form a cluster, in the listed order, on a network that can be partitioned. */
  readonly group?: string;
  /** Statements that create the initial data for each run. */
  readonly content?: string;
  /**
   * The accounts to create for each run. Each account gets a new password and has only the privileges granted by the
   * statements in `content`.
   */
  readonly logins?: readonly string[];
  /** The client session timeout in milliseconds. */
  readonly sessionTimeout?: number;
}

export interface RunningServer {
  readonly node: ServerNode;
  readonly service: ServerAdmin;
}

/** The servers of a run by ID, in the plan's order. */
export type RunServers = ReadonlyMap<string, ServerSpec & RunningServer>;
