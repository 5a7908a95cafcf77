/** Starts payment instances, waits for Eureka to list them, and makes payments. */
import { Floor } from '../floor.ts';

export const servers = ['eureka-1', 'eureka-2'];
export const instances = ['payments-1', 'payments-2'];

export class RegistryFloor extends Floor {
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
