/**
 * Finds the head of a queue of ephemeral znodes. Source: ZooKeeper Recipes and Solutions, "Locks" and "Leader
 * Election".
 */

/** The last observed state of a znode. */
export interface Znode {
  readonly path: string;
  /** Undefined if the node does not exist. */
  data: string | undefined;
  /** The session that owns an ephemeral node. Undefined for a persistent node. */
  session: string | undefined;
  /** The zxid of the transaction that created the node. */
  made: bigint;
}

/**
 * Returns the oldest ephemeral node under `path`. For sequential nodes, this is the node with the lowest sequence
 * number, but comparing creation zxids works regardless of how the nodes are named.
 */
export function firstInLine(nodes: Iterable<Znode>, path: string): Znode | undefined {
  let first: Znode | undefined;
  for (const node of nodes) {
    if (node.session === undefined || node.data === undefined || !node.path.startsWith(`${path}/`)) continue;
    if (first === undefined || node.made < first.made) first = node;
  }
  return first;
}
