/** Prepares a run's servers, and the links through which its processes reach them. */

import { HumanError } from '../../common/text/errors.ts';
import type { ClaimedRun } from '../../servers/core/admin.ts';
import { errorInjectorFor } from '../../servers/error-injectors.ts';
import { Link } from '../../servers/network/link.ts';
import { servers } from '../../servers/registry.ts';
import { ExternalNode } from '../../servers/runtimes/external/external-runtime.ts';
import { Failover } from '../faults/failover.ts';
import type { TestPlan } from '../plan.ts';
import type { ClientGroup } from '../processes/client-group.ts';
import { connectionsOf } from '../processes/process-spec.ts';
import { Logins } from '../servers/logins.ts';
import { resetServer } from '../servers/reset-server.ts';
import type { RunningServer, RunServers, ServerSpec } from '../servers/server-spec.ts';
import { withSkippableContent } from '../time/server-clocks.ts';

type Options = { readonly plan: TestPlan; log(line: string): void };

export class RunSetup {
  readonly links = new Map<string, Link>();
  /** This run's claims on external servers, by server ID. */
  readonly #claimed = new Map<string, ClaimedRun>();
  readonly leaders: Failover;
  readonly logins: Logins;
  readonly #options: Options;
  readonly #servers: RunServers;

  constructor(running: RunServers, options: Options) {
    this.#options = options;
    this.#servers = running;
    this.logins = new Logins(options.plan.servers);
    this.leaders = new Failover(this.#servers);
  }

  /** @param admitsClients returns whether a server is ready for connections */
  async open(group: ClientGroup, admitsClients: (server: string) => boolean): Promise<void> {
    const { leaders } = this;
    const served = [...this.#servers.keys()].filter((id) => !leaders.isFollower(id));
    for (const { name, to, kind } of connectionsOf(this.#options.plan.processes, served)) {
      const target =
        kind === 'process' ? () => group.addressOf(to) : () => this.#claimed.get(to)?.address ?? leaders.endpoint(to);
      const admits = (): boolean => kind === 'process' || admitsClients(leaders.leaderOf(to));
      const link = await Link.open(name, target, admits);
      const node = this.#servers.get(to)?.node;
      const tap = this.#options.plan.stepped && node && servers[node.kind].sessionTap;
      link.interceptor = tap ? tap() : errorInjectorFor(node);
      this.links.set(name, link);
    }
    const prepared = [...this.#servers.values()].map((server) =>
      this.#prepare(this.#options.plan.skipsTime ? withSkippableContent(server) : server),
    );
    // If preparing one server fails, wait for the remaining servers before cleaning up the run.
    await Promise.all(prepared).finally(() => Promise.allSettled(prepared));
  }

  /** Resets a server to its initial data. */
  async #prepare(running: ServerSpec & RunningServer): Promise<void> {
    const { id, content } = running;
    if (running.node instanceof ExternalNode) {
      this.#claimed.set(id, await running.node.beginRun(content));
      return;
    }
    await resetServer(running, this.#options.log);
    for (const login of this.logins.of(id)) await running.service.createLogin?.(running.node.endpoint, login);
    if (content !== undefined) await running.service.fill?.(running.node.endpoint, content);
  }

  /**
   * Releases the external servers that this run reserved. Returns an error if the result is invalid because a server
   * contains data that does not belong to the lab.
   */
  async release(): Promise<HumanError | undefined> {
    let reason: HumanError | undefined;
    for (const [id, run] of this.#claimed) {
      await run.end().catch((error: unknown) => {
        if (error instanceof HumanError) reason = error;
        else this.#options.log(`${id}: could not record the lab's data: ${error}`);
      });
    }
    return reason;
  }
}
