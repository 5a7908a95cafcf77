/** Registers and looks up a service in each of the compared registries. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Operation } from '../../engine/stage.ts';
import { Floor } from '../floor.ts';
import { isAnswer, standing } from '../registry.ts';
import type { System } from './systems.ts';

export const [first, moved] = ['10.0.0.1:8080', '10.0.0.2:8080'];
/** So often something is tried that an election may spoil, and so long apart, ms. */
const [tries, apart] = [10, 200];

export class SystemsFloor extends Floor {
  /** Resolves when these servers say that they have an address. */
  async have({ name, registered }: System, servers: readonly string[], address: string): Promise<void> {
    await this.until(
      () => servers.every((server) => this.stage.lastWord(server, registered) === address),
      `${name} has ${address}`,
    );
  }

  async register(system: System, address: string, known: readonly string[]): Promise<void> {
    const request = { address, through: system.servers[0] };
    await this.#insist(async () => (await this.stage.client('payments').ask('register', request).done).type === 'ok');
    await this.have(system, known, address);
  }

  /** Cuts the last server off; where there is a leader, resolves when it has noticed that and the others have one. */
  async cut({ kind, servers, last }: System): Promise<void> {
    await this.stage.fault('cut', last);
    if (kind === 'eureka' || this.stage.faultless) return;
    const roles = (): string => servers.map((server) => this.stage.lastWord(server, standing)).join();
    await this.until(() => /^(leader,follower|follower,leader),undecided$/.test(roles()), `only ${last} has no leader`);
  }

  lookup({ client }: System): Operation {
    return this.stage.client(client).ask('lookup', {});
  }

  async lookupUntilAnswered(system: System): Promise<void> {
    await this.#insist(async () => isAnswer((await this.lookup(system).done).value));
  }

  async #insist(attempt: () => Promise<boolean>): Promise<void> {
    for (let left = tries; left > 0 && !(await attempt()); left--)
      await delay(apart, undefined, { signal: this.stage.signal });
  }
}
