/** Tracks the current leader of each replicated group and routes clients to it, like a virtual IP address. */

import type { Endpoint } from '../../servers/core/admin.ts';
import type { Link } from '../../servers/network/link.ts';
import type { RunServers } from '../servers/server-spec.ts';
import type { Effect, FaultTargets } from './effects.ts';

export class Failover {
  readonly #services: RunServers;
  /** The original leader's ID, by follower ID. */
  readonly #firsts: ReadonlyMap<string, string>;
  /** The promoted server's ID, by original leader ID. */
  readonly #promoted = new Map<string, string>();

  constructor(services: RunServers) {
    this.#services = services;
    const wanted = [...services.values()];
    this.#firsts = new Map(
      wanted.flatMap(({ id, group, service }) => {
        const first = group === undefined ? id : (wanted.find((other) => other.group === group)?.id ?? id);
        return first !== id && service.promote ? [[id, first] as const] : [];
      }),
    );
  }

  /** Returns whether the server started as a follower. Clients have no direct links to followers. */
  isFollower(id: string): boolean {
    return this.#firsts.has(id);
  }

  /** Returns the server ID of a service's current leader. */
  leaderOf(id: string): string {
    return this.#promoted.get(id) ?? id;
  }

  /** Returns the endpoint of a service's current leader. Client connections are forwarded to this endpoint. */
  endpoint(id: string): Endpoint {
    const running = this.#services.get(this.leaderOf(id));
    if (!running) throw new Error(`There is no service ${id}.`);
    return running.node.endpoint;
  }

  /**
   * Returns the effects that promote each follower to leader. A promotion also closes all client connections to the
   * previous leader. When the fault is healed, the promoted server restarts as a follower with no data.
   */
  promotions(links: ReadonlyMap<string, Link>, observers: FaultTargets['observers']): Map<string, Effect> {
    const effects = [...this.#firsts].map(([id, first]): [string, Effect] => {
      const inject = async (): Promise<void> => {
        const running = this.#services.get(id);
        await running?.service.promote?.(running.node.endpoint);
        this.#promoted.set(first, id);
        for (const [name, link] of links) if (name.endsWith(`>${first}`)) link.sever();
      };
      const heal = async (): Promise<void> => {
        this.#promoted.delete(first);
        await observers.duringRestart(id, async () => this.#services.get(id)?.node.restart({ empty: true }));
      };
      return [id, { inject, heal }];
    });
    return new Map(effects);
  }
}
