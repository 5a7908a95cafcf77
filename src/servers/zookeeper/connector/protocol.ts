/**
 * ZooKeeper protocol constants that both libraries pass through. Source: zookeeper.jute and ZooDefs in ZooKeeper 3.9.
 */
import type { NodeMode, Watch, WatchEvent } from '../../../common/learner-api/api.ts';

/**
 * Session timeout in milliseconds. It is long enough for a busy machine, but short enough for a lab to wait for
 * expiration.
 */
export const defaultSessionTimeout = 3000;

/** Flags for a create request, where 1 means ephemeral and 2 means sequential. */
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

/** Request opcodes. */
export const requestTypes = { delete: 2, sync: 9 } as const;

/** Forwards a library event to a watch. Ignores events other than node changes. */
export function notifyWatch(watch: Watch, type: number, path: string): void {
  const known = eventTypes[type];
  if (known) watch({ type: known, path });
}
