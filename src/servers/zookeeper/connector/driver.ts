/** The interface to a ZooKeeper client library. A driver handles one session and leaves all decisions to its caller. */
import type { NodeStat, ZooKeeper } from '../../../common/learner-api/api.ts';

/** Session events that a library reports. */
export interface DriverEvents {
  /** Called when a server accepts the session, including after a reconnect. */
  connected(): void;
  /** Called when the connection breaks. The library reconnects automatically. */
  disconnected(): void;
  /** Called when the server reports that the session has expired. */
  expired(): void;
}

/**
 * A low-level ZooKeeper session. Failed requests reject with ZooKeeperError, but a request may also stay pending
 * forever. Callers must not rely on the session state that the library reports.
 */
export interface Driver extends Pick<ZooKeeper, 'session' | 'create' | 'exists' | 'get' | 'children' | 'sync'> {
  /** Negotiated session timeout in milliseconds. */
  readonly timeout: number;
  delete(path: string, version: number): Promise<void>;
  set(path: string, data: string, version: number): Promise<NodeStat>;
  /** Drops the connection and opens a new one for the same session. */
  reconnect(): void;
  /** Closes the session, waiting up to `limit` ms for the server. Always releases local resources. */
  close(limit: number): Promise<void>;
}

/** Creates a driver and starts connecting. */
export type OpenDriver = (address: string, sessionTimeout: number, events: DriverEvents) => Driver;

export interface Library {
  readonly name: 'node-zookeeper-client' | 'zookeeper';
  readonly open: OpenDriver;
}
