/** Whose turn it is among ephemeral znodes. Source: ZooKeeper Recipes and Solutions, "Locks" and "Leader Election". */

/** A znode as it was read last. */
export interface Znode {
  readonly path: string;
  /** undefined: there is none. */
  data: string | undefined;
  /** Session that an ephemeral node goes with; undefined: it is persistent. */
  session: string | undefined;
  /** Transaction that made it. */
  made: bigint;
}

/**
 * The ephemeral node below `path` that was made first. For sequential nodes that is the one with the lowest number; the
 * server's own number of the transaction says it whatever the nodes are called.
 */
export function firstInLine(nodes: Iterable<Znode>, path: string): Znode | undefined {
  let first: Znode | undefined;
  for (const node of nodes) {
    if (node.session === undefined || node.data === undefined || !node.path.startsWith(`${path}/`)) continue;
    if (first === undefined || node.made < first.made) first = node;
  }
  return first;
}
