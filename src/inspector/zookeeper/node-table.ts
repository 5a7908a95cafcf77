/** The bounded set of znodes that the tracker follows, grouped into locks. */
import type { ChangeCause } from '../../common/protocol/inspector/state.ts';
import { lockLimits, second } from '../locks/actors.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import type { TrackerContext } from '../tracker.ts';
import { type LockNode, ZooKeeperLock } from './lock.ts';
import { leafOf, parentOf } from './paths.ts';

const maxNodes = 20_000;

export class NodeTable {
  readonly nodes = new Map<string, LockNode>();
  /** Locks with holders or waiters, by name. */
  readonly active = new BoundedMap<string, ZooKeeperLock>(lockLimits.locks, (lock) => this.#forget(lock));
  /** Locks that are not currently held, and nodes that have not been identified as locks yet. */
  readonly #others = new BoundedMap<string, ZooKeeperLock>(lockLimits.locks, (lock) => this.#forget(lock));
  readonly #changedAt = new BoundedMap<string, number>(maxNodes, (time) => {
    this.#forgottenAt = time;
  });
  #forgottenAt = Number.NEGATIVE_INFINITY;
  readonly #context: TrackerContext;

  constructor(context: TrackerContext) {
    this.#context = context;
  }

  lock(name: string): ZooKeeperLock | undefined {
    return this.active.get(name) ?? this.#others.get(name);
  }

  all(): ZooKeeperLock[] {
    return [...this.active.values(), ...this.#others.values()];
  }

  /** Records the time when a client created or deleted the node at `path`. */
  touch(path: string, time: number): void {
    if (path.length <= lockLimits.nameLength) this.#changedAt.set(path, time);
  }

  changedSince(path: string, time: number): boolean {
    return (this.#changedAt.get(path) ?? this.#forgottenAt) >= time;
  }

  /** Adds a node, or returns undefined if it cannot be tracked. The caller must publish the node's lock. */
  add(fields: Omit<LockNode, 'lock'>, sequential: boolean): LockNode | undefined {
    const { path } = fields;
    if (this.nodes.size >= maxNodes || path.length > lockLimits.nameLength) return undefined;
    const name = sequential ? parentOf(path) : path;
    let lock = this.lock(name);
    if (lock?.isQueue && !sequential && fields.persistent) return undefined;
    if (lock?.isQueue !== sequential) {
      if (lock) this.#forget(lock);
      lock = new ZooKeeperLock(this.#context, name, path);
      this.active.delete(name);
      this.#others.set(name, lock);
    }
    const node = { ...fields, lock };
    this.nodes.set(path, node);
    lock.add(node);
    return node;
  }

  remove(node: LockNode, cause: ChangeCause, time: number): void {
    if (this.nodes.get(node.path) !== node) return;
    const { lock } = node;
    this.nodes.delete(node.path);
    lock.nodes.splice(lock.nodes.indexOf(node), 1);
    // Give each watcher one second to retry. A watch fires only once, so a client that still wants the lock must send
    // another request.
    for (const watcher of lock.contenders.filter(({ parkedUntil }) => parkedUntil > time + second))
      watcher.parkedUntil = time + second;
    this.publish(lock, node.heldSince === undefined ? 'seen' : cause, time);
  }

  publish(lock: ZooKeeperLock, cause: ChangeCause, time: number): void {
    if (this.lock(lock.name) !== lock) return;
    const sibling = (own: string, other: string): ZooKeeperLock | undefined =>
      leafOf(lock.name) === own ? this.lock(lock.name.slice(0, -own.length) + other) : undefined;
    lock.publish(cause, time, sibling('leases', 'locks'));
    (lock.isPublished ? this.#others : this.active).delete(lock.name);
    (lock.isPublished ? this.active : this.#others).set(lock.name, lock);
    const leases = sibling('locks', 'leases');
    if (leases) this.publish(leases, 'seen', time);
  }

  #forget(lock: ZooKeeperLock): void {
    lock.withdraw('seen', this.#context.now());
    for (const { path } of lock.nodes) this.nodes.delete(path);
  }
}
