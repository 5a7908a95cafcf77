/** The tracked state of one ZooKeeper lock: a single node, or a queue of sequential nodes under one parent. */
import { type Holder, recordId } from '../../common/protocol/inspector/records.ts';
import type { ChangeCause } from '../../common/protocol/inspector/state.ts';
import { overrideFor } from '../key-patterns.ts';
import { type Actor, lockLimits } from '../locks/actors.ts';
import { Contenders } from '../locks/contenders.ts';
import type { TrackerContext } from '../tracker.ts';
import { classifyPath, isShared, leafOf } from './paths.ts';

export interface LockNode {
  readonly path: string;
  readonly lock: ZooKeeperLock;
  readonly persistent: boolean;
  readonly createdAt: number;
  actor: Actor;
  /** ID of the transaction that created the node. Undefined until the node appears in a sample. */
  czxid?: bigint;
  heldSince?: number | undefined;
  sinceFirstSeen?: boolean;
  /** Set once a request to remove the node has been sent. */
  removal?: 'released' | 'removed-by-other' | 'session-ended' | undefined;
  forced?: boolean;
  reportedNoExpiry?: boolean;
}

export function holderOf({ actor, heldSince, createdAt, path, sinceFirstSeen }: LockNode): Holder {
  return {
    ...actor,
    since: heldSince ?? createdAt,
    token: leafOf(path),
    sinceFirstSeen,
    shared: isShared(path) || undefined,
  };
}

export class ZooKeeperLock {
  readonly id: string;
  readonly server: string;
  readonly name: string;
  readonly isQueue: boolean;
  readonly contenders = new Contenders();
  /** The lock's znodes, in queue order. */
  readonly nodes: LockNode[] = [];
  isPublished = false;
  /** Whether the published record lists inferred waiters. */
  hasContenders = false;
  /**
   * Whether multiple sessions have competed for the node. A contended node is treated as a lock even if its name does
   * not indicate its purpose.
   */
  contended = false;
  readonly #firstPath: string;
  readonly #classification: ReturnType<typeof classifyPath>;
  readonly #context: TrackerContext;

  /** @param path the znode's path. For a lock queue, `name` is the parent's path. */
  constructor(context: TrackerContext, name: string, path: string) {
    this.#context = context;
    this.#firstPath = path;
    this.#classification = classifyPath(path);
    this.server = context.server;
    this.name = name;
    this.id = recordId(this.server, name);
    this.isQueue = name !== path;
  }

  get isLock(): boolean {
    const overrides = [this.name, this.#firstPath].map((path) => overrideFor(this.#context.patterns(), path));
    if (overrides.includes('ignored')) return false;
    if (overrides.includes('declared')) return true;
    return (
      !this.nodes[0]?.persistent &&
      (this.#classification === 'lock' || (this.#classification === 'neutral' && this.contended))
    );
  }

  add(node: LockNode): void {
    const sequence = node.path.slice(-10);
    this.nodes.splice(this.nodes.findLastIndex(({ path }) => path.slice(-10) < sequence) + 1, 0, node);
  }

  /**
   * A semaphore's client creates its lease node while it holds an internal mutex, and keeps that mutex until few enough
   * leases remain. The newest lease is therefore still pending if its owner created it under the mutex.
   * Source: https://curator.apache.org/docs/recipes-shared-semaphore
   */
  #hasPendingLease(mutex: ZooKeeperLock | undefined): boolean {
    const [guard, lease] = [mutex?.nodes[0], this.nodes.at(-1)];
    if (!guard || !lease || this.nodes.length < 2 || guard.actor.session !== lease.actor.session) return false;
    return lease.createdAt >= (guard.sinceFirstSeen ? guard.createdAt : (guard.heldSince ?? Number.POSITIVE_INFINITY));
  }

  /** A reader holds the lock unless a writer is ahead of it. A writer holds it only at the head of the queue. */
  #holding(): LockNode[] {
    const writer = this.nodes.findIndex(({ path }) => !isShared(path));
    return writer < 0 ? this.nodes : this.nodes.slice(0, Math.max(1, writer));
  }

  /** @param mutex the internal mutex, if this lock contains the leases of a semaphore */
  publish(cause: ChangeCause, time: number, mutex?: ZooKeeperLock): void {
    const { partiesPerLock } = lockLimits;
    const isPending = this.#hasPendingLease(mutex);
    const holding = isPending ? this.nodes.slice(0, -1) : this.#holding();
    const queued = this.nodes.slice(holding.length, holding.length + partiesPerLock);
    const isNewHolder = holding.some(({ heldSince }) => heldSince === undefined);
    for (const node of holding) node.heldSince ??= time;
    for (const node of queued) node.heldSince = undefined;
    const inferred = this.contenders.waiters(time);
    this.hasContenders = inferred.length > 0;
    if (!this.isLock || holding.length + inferred.length === 0) return this.withdraw(cause, time);
    this.isPublished = true;
    this.#context.putLock(
      {
        id: this.id,
        server: this.server,
        name: this.name,
        kind: this.isQueue ? 'queue' : 'znode',
        holders: holding.slice(0, partiesPerLock).map(holderOf),
        waiters: [
          ...queued.map(({ actor, createdAt, path }) => ({
            ...actor,
            since: createdAt,
            inferred: isPending,
            ...(!isPending && isShared(path) && { shared: true }),
          })),
          ...inferred,
        ],
        expiry: holding[0]?.persistent ? 'never' : 'session',
        renewals: 0,
      },
      cause === 'seen' && isNewHolder ? 'acquired' : cause,
      time,
    );
  }

  withdraw(cause: ChangeCause, time: number): void {
    if (this.isPublished) this.#context.removeLock(this.id, cause, time);
    this.isPublished = false;
  }
}
