/** Of each group in which servers follow one: who leads at present. Clients are led there, as by an address that moves. */

import type { Link } from '../../network/link.ts';
import type { Endpoint } from '../../servers/core/admin.ts';
import type { RunServers } from '../servers/server-spec.ts';
import type { Effect, FaultTargets } from './effects.ts';

export class Failover {
  readonly #services: RunServers;
  /** The first of its group, by the id of one that follows it. */
  readonly #firsts: ReadonlyMap<string, string>;
  /** Who leads in place of the first. */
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

  /** Whether clients have no link to it of their own. */
  isFollower(id: string): boolean {
    return this.#firsts.has(id);
  }

  /** The server that currently serves the clients of a service. */
  leaderOf(id: string): string {
    return this.#promoted.get(id) ?? id;
  }

  /** Where the links to a service lead at present. */
  endpoint(id: string): Endpoint {
    const running = this.#services.get(this.leaderOf(id));
    if (!running) throw new Error(`There is no service ${id}.`);
    return running.node.endpoint;
  }

  /**
   * The promotion of each follower: it leads, and connections to the one before it break. It is undone by a new start,
   * from which it follows again, without what it had.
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
