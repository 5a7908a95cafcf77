/** What is asked of a library that speaks ZooKeeper's protocol: one session, and nothing decided. */
import type { NodeStat, ZooKeeper } from '../../../learner-api/api.ts';

/** What a library tells of its session. */
export interface DriverEvents {
  /** A server has taken the session, for the first time or again. */
  connected(): void;
  /** The connection is broken; the library tries again by itself. */
  disconnected(): void;
  /** The server says that the session is over. */
  expired(): void;
}

/** Requests reject with a ZooKeeperError. A library may leave one without an end, and is not believed about its state. */
export interface Driver extends Pick<ZooKeeper, 'session' | 'create' | 'exists' | 'get' | 'children' | 'sync'> {
  /** Agreed with the server, ms. */
  readonly timeout: number;
  delete(path: string, version: number): Promise<void>;
  set(path: string, data: string, version: number): Promise<NodeStat>;
  /** Gives the connection up for dead and makes another, for the same session. */
  reconnect(): void;
  /** Asks the server to end the session; resolves when it has, or after `limit` ms. Nothing of it remains here. */
  close(limit: number): Promise<void>;
}

/** Begins to connect. */
export type OpenDriver = (address: string, sessionTimeout: number, events: DriverEvents) => Driver;

export interface Library {
  readonly name: 'node-zookeeper-client' | 'zookeeper';
  readonly open: OpenDriver;
}
