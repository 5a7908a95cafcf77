/** Starts payment instances, waits for Eureka to list them, and makes payments. */
import { ServiceHarness } from '../../workloads/services/service-harness.ts';

export const servers = ['eureka-1', 'eureka-2'];
export const instances = ['payments-1', 'payments-2'];

export class EurekaHarness extends ServiceHarness {
  /** Starts instances, and resolves when both servers list them. */
  async start(...names: readonly string[]): Promise<void> {
    for (const name of names) this.startService(name);
    for (const server of servers) await this.waitUntilListed(server, names);
  }

  /** Resolves when a server says that it has these instances. */
  async waitUntilListed(server: string, names: readonly string[], key = 'payments'): Promise<void> {
    const has = (name: string): boolean => this.stage.latestValue(server, key)?.includes(name) === true;
    await this.waitUntil(() => names.every(has), `${server} has ${names.join(', ')} as ${key}`);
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
  override startService(process: string): ReturnType<ServiceHarness['startService']> {
    return this.stage.client(process).ask('run', {});
  }
}
