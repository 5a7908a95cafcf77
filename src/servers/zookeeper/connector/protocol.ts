/** Numbers of ZooKeeper's protocol that both libraries hand through. Source: zookeeper.jute and ZooDefs of ZooKeeper 3.9. */
import type { NodeMode, Watch, WatchEvent } from '../../../learner-api/api.ts';

/** After so much silence the server ends a session, ms: long enough for a busy machine, short enough to wait for. */
export const defaultSessionTimeout = 3000;

/** Flags of a create: 1 is ephemeral, 2 sequential. */
export const modeFlags: Readonly<Record<NodeMode, number>> = {
  persistent: 0,
  ephemeral: 1,
  'persistent-sequential': 2,
  'ephemeral-sequential': 3,
};

const eventTypes: Readonly<Record<number, WatchEvent['type']>> = {
  1: 'NodeCreated',
  2: 'NodeDeleted',
  3: 'NodeDataChanged',
  4: 'NodeChildrenChanged',
};

/** Kinds of requests. */
export const requestTypes = { delete: 2, sync: 9 } as const;

/** Hands a library's event on; what is no change of a node is none of a watch's business. */
export function notifyWatch(watch: Watch, type: number, path: string): void {
  const known = eventTypes[type];
  if (known) watch({ type: known, path });
}
