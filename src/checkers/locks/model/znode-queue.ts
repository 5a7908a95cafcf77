/** Reads from a history which znodes stood in the queue for a lock: by the server's word, whatever clients say. */
import type { HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { type GroupedIndex, indexByGroup } from '../../core/interval-index.ts';

/** A znode that stood in the queue, or that was the lock itself. Times are ns of the run. */
export interface QueueNode {
  readonly path: string;
  /** The client whose session it went with; null: nobody knows. */
  readonly owner: string | null;
  readonly service: string;
  readonly from: number;
  /** When it was gone; Infinity: it stood to the end. */
  to: number;
  /** How it went: 'delete', 'closeSession'. */
  end: string | undefined;
}

/** Every ephemeral znode at or below `key`, in the order in which they were made. */
export function queueOf(events: readonly HistoryEvent[], key: string): QueueNode[] {
  const nodes: QueueNode[] = [];
  const standing = new Map<string, QueueNode>();
  for (const event of events) {
    if (event.type !== 'state' || !isNode(event, key)) continue;
    const { key: path, owner, service, time, value, cause } = event;
    const node = standing.get(path);
    if (value === null && node) {
      standing.delete(path);
      node.to = time;
      node.end = cause;
    } else if (value !== null && !node) {
      const came = { path, owner, service, from: time, to: Number.POSITIVE_INFINITY, end: undefined };
      standing.set(path, came);
      nodes.push(came);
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

/** A queue is told under its own path, too: with the path of the first in line for a value. */
function isNode({ key: path, queue, session, value }: ServerState, key: string): boolean {
  if (queue === key) return true;
  return path === key && typeof session === 'string' && !value?.startsWith(`${key}/`);
}

/** A node's name without its queue's, as people read it: the middle of a long one, which is random, is left out. */
export function shortNodeName({ path }: Pick<QueueNode, 'path'>): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name.length > 24 ? `${name.slice(0, 4)}…${name.slice(-10)}` : name;
}
