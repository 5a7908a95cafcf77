/** Clients, time units and limits that the Redis and ZooKeeper trackers share. */

import type { Waiter } from '../../common/protocol/inspector/records.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';
import type { Command, Connection, TrafficSink } from '../traffic.ts';

export const millisecond = 1e6;
export const second = 1e9;

/** Limits per server. When there are too many locks, the least recently changed ones are evicted. */
export const lockLimits = { locks: 2000, partiesPerLock: 200, nameLength: 1024 } as const;

export type GapReason = Parameters<TrafficSink['gap']>[1];
export type Actor = Pick<Waiter, 'client' | 'task' | 'session' | 'connection' | 'line' | 'stack'>;

export function actorOf({ connection, origin }: Command): Actor {
  return {
    client: connection.client.id,
    task: origin?.task,
    session: connection.session,
    // Java and Python drivers pool their connections, so only a Node program's connection can identify a task.
    connection: origin?.line && isModule(origin.line.file) ? connection.clientPort : undefined,
    ...callSiteOf(origin),
  };
}

/** Tracks which clients are connected and when the proxy last skipped any of their traffic. */
export class Coverage {
  readonly #connections = new Map<string | undefined, Set<Connection>>();
  readonly #closedAt = new Map<string | undefined, number>();
  #reducedUntil = Number.NEGATIVE_INFINITY;
  #incompleteUntil = Number.NEGATIVE_INFINITY;

  opened(connection: Connection): void {
    const { id } = connection.client;
    this.#connections.set(id, (this.#connections.get(id) ?? new Set<Connection>()).add(connection));
  }

  closed(connection: Connection, now: number): void {
    const open = this.#connections.get(connection.client.id);
    open?.delete(connection);
    if (open?.size) this.#closedAt.set(connection.client.id, now);
    else for (const map of [this.#connections, this.#closedAt]) map.delete(connection.client.id);
  }

  /** Returns whether a client that is still connected has closed one of its connections. */
  hasClosedSince(client: string | undefined, time: number): boolean {
    return (this.#closedAt.get(client) ?? Number.NEGATIVE_INFINITY) >= time;
  }

  isConnected(client: string | undefined): boolean {
    return this.#connections.has(client);
  }

  /**
   * Records that the proxy has skipped some traffic. The proxy repeats this report every second while the gap
   * continues. If no report arrives for 1.5 seconds, the gap is considered over.
   */
  gap(reason: GapReason, now: number): void {
    this.#reducedUntil = now + 1.5 * second;
    if (reason !== 'detail') this.#incompleteUntil = this.#reducedUntil;
  }

  /**
   * Returns whether the proxy has reported every command since `time`. Under load, the proxy skips reads and any EXPIRE
   * that is pipelined after a key's first SETNX.
   */
  hasAllDetailSince(time: number): boolean {
    return time > this.#reducedUntil;
  }

  isCompleteSince(time: number): boolean {
    return time > this.#incompleteUntil;
  }
}
