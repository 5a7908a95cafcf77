import type { Lab, Scene } from '../../engine/lab.ts';
import { part } from '../../engine/participants.ts';
import { text } from '../../protocol/text.ts';
import { Floor } from '../floor.ts';
import { judge } from './judge.ts';

const servers = ['eureka-1', 'eureka-2'];
const instances = ['payments-1', 'payments-2'];

class RegistryFloor extends Floor {
  /** Starts instances, and resolves when both servers list them. */
  async start(...names: readonly string[]): Promise<void> {
    for (const name of names) this.run(name);
    for (const server of servers) await this.lists(server, names);
  }

  /** Resolves when a server says that it has these instances. */
  async lists(server: string, names: readonly string[], key = 'payments'): Promise<void> {
    const has = (name: string): boolean => this.stage.lastWord(server, key)?.includes(name) === true;
    await this.until(() => names.every(has), `${server} has ${names.join(', ')} as ${key}`);
  }

  /** Resolves with the instance that has charged it. */
  async pay(number: number): Promise<string | undefined> {
    let instance: string | undefined;
    const unlisten = this.stage.listen((event) => {
      if (event.type === 'ok' && event.operation === 'call charge') instance = event.service;
    });
    await this.stage.client('checkout').ask('pay', { id: `order-${number}` }).done;
    unlisten();
    return instance;
  }

  /** Nobody is watched over: instances come and go. */
  override run(process: string): ReturnType<Floor['run']> {
    return this.stage.client(process).ask('run', {});
  }
}

const common = {
  processes: [
    part('checkout', { operations: ['pay'], reaches: servers, calls: instances }),
    ...instances.map((name) =>
      part(name, {
        part: 'payments',
        file: 'eureka/payments.ts',
        operations: ['run', 'leave', 'charge'],
        reaches: ['eureka-1'],
      }),
    ),
  ],
  watch: ['payments', 'overdue/'],
  expect: { naive: 'violated', reference: 'holds' },
  judge,
} as const;

const twoLists: Scene = {
  ...common,
  id: 'two-lists',
  async play(stage) {
    const floor = new RegistryFloor(stage);
    await floor.start('payments-1');
    await floor.pay(1);
    await stage.fault('cut', 'eureka-2');
    floor.run('payments-2');
    await stage.client('payments-1').ask('leave', {}).done;
    await stage.look();
    await floor.lists('eureka-1', ['payments-2']);
    await stage.fault('kill', 'payments-1');
    await floor.pay(2);
    await stage.heal('cut', 'eureka-2');
    await floor.lists('eureka-2', ['payments-2']);
  },
};

const selfPreservation: Scene = {
  ...common,
  id: 'self-preservation',
  async play(stage) {
    const floor = new RegistryFloor(stage);
    await floor.start(...instances);
    const favourite = (await floor.pay(1)) ?? 'payments-1';
    await stage.fault('kill', favourite);
    if (!stage.faultless) await floor.lists('eureka-2', [favourite], 'overdue/payments');
    // Twice, for those who take turns.
    for (const number of [2, 3]) await floor.pay(number);
  },
};

const noRegistry: Scene = {
  ...common,
  id: 'no-registry',
  async play(stage) {
    const floor = new RegistryFloor(stage);
    await floor.start('payments-1');
    await floor.pay(1);
    for (const server of servers) await stage.fault('cut', `checkout>${server}`);
    await floor.pay(2);
  },
};

export const eureka: Lab = {
  id: 'eureka',
  track: 'services',
  position: 193,
  services: servers.map((id) => ({ id, kind: 'eureka', group: 'eureka' })),
  clients: [
    { id: 'naive', title: text('naive', '朴素写法'), file: 'eureka/naive.ts' },
    { id: 'reference', title: text('reference', '参考实现'), file: 'eureka/solution.ts' },
  ],
  exercise: { file: 'eureka/exercise.ts', solution: 'eureka/solution.ts' },
  scenes: [twoLists, selfPreservation, noRegistry],
};
