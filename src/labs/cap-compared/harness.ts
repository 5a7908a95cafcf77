/** Registers and looks up a service in each of the compared registries. */
import { setTimeout as delay } from 'node:timers/promises';
import { hasAddress, roleKey } from '../../course/workloads/registry/registry.ts';
import { ServiceHarness } from '../../course/workloads/services/service-harness.ts';
import type { Operation } from '../../engine/stage/stage.ts';
import type { System } from './registries.ts';

export const [oldAddress, newAddress] = ['10.0.0.1:8080', '10.0.0.2:8080'];
/** Maximum attempts and retry interval (in milliseconds) for requests that can fail during an election. */
const [maxAttempts, retryIntervalMs] = [10, 200];

export class RegistriesHarness extends ServiceHarness {
  /** Waits until all the given servers report the address. */
  async waitForAddress({ name, registered }: System, servers: readonly string[], address: string): Promise<void> {
    await this.waitUntil(
      () => servers.every((server) => this.stage.latestValue(server, registered) === address),
      `${name} has ${address}`,
    );
  }

  async register(system: System, address: string, known: readonly string[]): Promise<void> {
    const request = { address, through: system.servers[0] };
    await this.#retry(async () => (await this.stage.client('payments').ask('register', request).done).type === 'ok');
    await this.waitForAddress(system, known, address);
  }

  /**
   * Isolates the registry's last server. For a leader-based registry, this method then waits for the isolated server to
   * detect the partition. It also waits until the other servers have a leader.
   */
  async cut({ kind, servers, last }: System): Promise<void> {
    await this.stage.fault('cut', last);
    if (kind === 'eureka' || this.stage.faultless) return;
    const roles = (): string => servers.map((server) => this.stage.latestValue(server, roleKey)).join();
    await this.waitUntil(
      () => /^(leader,follower|follower,leader),undecided$/.test(roles()),
      `every server except ${last} has a leader`,
    );
  }

  lookup({ client }: System): Operation {
    return this.stage.client(client).ask('lookup', {});
  }

  async lookupUntilAnswered(system: System): Promise<void> {
    await this.#retry(async () => hasAddress((await this.lookup(system).done).value));
  }

  async #retry(attempt: () => Promise<boolean>): Promise<void> {
    for (let left = maxAttempts; left > 0 && !(await attempt()); left--)
      await delay(retryIntervalMs, undefined, { signal: this.stage.signal });
  }
}
