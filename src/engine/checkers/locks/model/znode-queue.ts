/** Reconstructs a lock's znode queue from the observed server states, independently of what the clients report. */
import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { type GroupedIndex, indexByGroup } from '../../../../common/run-model/interval-index.ts';

/** A znode in the queue, or the lock znode itself. Times are in ns since the start of the run. */
export interface QueueNode {
  readonly path: string;
  /** The client whose session owns the node, or null if unknown. */
  readonly owner: string | null;
  readonly service: string;
  readonly from: number;
  /** The node's deletion time, or Infinity if the node still existed at the end of the run. */
  to: number;
  /** Why the node was deleted: 'delete' or 'closeSession'. */
  end: string | undefined;
}

/** Returns every ephemeral znode at or below `key`, in creation order. */
export function queueOf(events: readonly HistoryEvent[], key: string): QueueNode[] {
  const nodes: QueueNode[] = [];
  const existing = new Map<string, QueueNode>();
  for (const event of events) {
    if (event.type !== 'state' || !isNode(event, key)) continue;
    const { key: path, owner, service, time, value, cause } = event;
    const node = existing.get(path);
    if (value === null && node) {
      existing.delete(path);
      node.to = time;
      node.end = cause;
    } else if (value !== null && !node) {
      const created = { path, owner, service, from: time, to: Number.POSITIVE_INFINITY, end: undefined };
      existing.set(path, created);
      nodes.push(created);
    }
  }
  return nodes;
}

export function queueNodesByOwner(
  events: readonly HistoryEvent[],
  key: string,
): GroupedIndex<string | null, QueueNode> {
  return indexByGroup(
    queueOf(events, key),
    ({ owner }) => owner,
    ({ from }) => from,
  );
}

/**
 * Returns whether a state describes a znode rather than a summary of the queue. In a summary, the key is the queue's
 * path and the value is the first node's path.
 */
function isNode({ key: path, queue, session, value }: ServerState, key: string): boolean {
  if (queue === key) return true;
  return path === key && typeof session === 'string' && !value?.startsWith(`${key}/`);
}

/** Returns a node's display name, omitting the parent path and the random middle part of a long name. */
export function shortNodeName({ path }: Pick<QueueNode, 'path'>): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name.length > 24 ? `${name.slice(0, 4)}…${name.slice(-10)}` : name;
}
