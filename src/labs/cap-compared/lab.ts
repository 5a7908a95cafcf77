import { setTimeout as delay } from 'node:timers/promises';
import type { Lab, Scene } from '../../engine/lab.ts';
import { part } from '../../engine/participants.ts';
import type { Operation } from '../../engine/stage.ts';
import { text } from '../../protocol/text.ts';
import { Floor } from '../floor.ts';
import { isAnswer, standing } from '../registry.ts';
import { judge } from './judge.ts';
import { type System, systems } from './systems.ts';

const [first, moved] = ['10.0.0.1:8080', '10.0.0.2:8080'];
/** So often something is tried that an election may spoil, and so long apart, ms. */
const [tries, apart] = [10, 200];

class SystemsFloor extends Floor {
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

const sameQuestion: Scene = {
  id: 'same-question',
  processes: [
    ...systems.map(({ kind, name, client, servers, last }) =>
      part(client, {
        part: `on${name}`,
        operations: ['lookup'],
        reaches: kind === 'eureka' ? servers.toReversed() : [last],
      }),
    ),
    part('payments', {
      file: 'cap-compared/payments.ts',
      operations: ['register'],
      reaches: systems.flatMap(({ servers }) => servers),
    }),
  ],
  watch: [...new Set(systems.map(({ registered }) => registered)), standing],
  expect: { naive: 'violated', reference: 'holds' },
  judge,
  async play(stage) {
    const floor = new SystemsFloor(stage);
    const inEach = (act: (system: System) => Promise<unknown>): Promise<unknown> => Promise.all(systems.map(act));
    await inEach((system) => floor.register(system, first, system.servers));
    await inEach((system) => floor.lookupUntilAnswered(system));
    await inEach((system) => floor.cut(system));
    await inEach((system) => floor.register(system, moved, system.servers.slice(0, stage.faultless ? undefined : -1)));
    await inEach((system) => floor.lookup(system).done);
    await inEach(({ last }) => stage.heal('cut', last));
    await inEach((system) => floor.have(system, system.servers, moved));
  },
};

export const capCompared: Lab = {
  id: 'cap-compared',
  track: 'services',
  position: 196,
  services: systems.flatMap(({ kind, servers }) => servers.map((id) => ({ id, kind, group: kind }))),
  clients: [
    { id: 'naive', title: text('naive', '朴素写法'), file: 'cap-compared/naive.ts' },
    { id: 'reference', title: text('reference', '参考实现'), file: 'cap-compared/solution.ts' },
  ],
  exercise: { file: 'cap-compared/exercise.ts', solution: 'cap-compared/solution.ts' },
  scenes: [sameQuestion],
};
