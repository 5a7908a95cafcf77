/** Starts payment instances, waits for Eureka to list them, and makes payments. */
import { ServiceHarness } from '../../course/workloads/services/service-harness.ts';

export const servers = ['eureka-1', 'eureka-2'];
export const instances = ['payments-1', 'payments-2'];

export class EurekaHarness extends ServiceHarness {
  /** Starts instances and waits until both servers list them. */
  async start(...names: readonly string[]): Promise<void> {
    for (const name of names) this.startService(name);
    for (const server of servers) await this.waitUntilListed(server, names);
  }

  /** Waits until a server lists all the given instances under `key`. */
  async waitUntilListed(server: string, names: readonly string[], key = 'payments'): Promise<void> {
    const has = (name: string): boolean => this.stage.latestValue(server, key)?.includes(name) === true;
    await this.waitUntil(() => names.every(has), `${server} lists ${names.join(', ')} under ${key}`);
  }

  /** Makes a payment and returns the instance that charged it, if any. */
  async pay(number: number): Promise<string | undefined> {
    let instance: string | undefined;
    const unlisten = this.stage.listen((event) => {
      if (event.type === 'ok' && event.operation === 'call charge') instance = event.service;
    });
    await this.stage.client('checkout').ask('pay', { id: `order-${number}` }).done;
    unlisten();
    return instance;
  }

  /** Starts a service without monitoring it, because instances are expected to stop during a scene. */
  override startService(process: string): ReturnType<ServiceHarness['startService']> {
    return this.stage.client(process).ask('run', {});
  }
}
