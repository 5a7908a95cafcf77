/** Restarts payments-1 while payments continue. */
import { randomBytes } from 'node:crypto';
import { refreshInterval } from './cached.ts';
import { EurekaHarness, instances, servers } from './harness.ts';

const restarted = 'payments-1';
const paymentsPerInterval = 4;
const gap = refreshInterval / paymentsPerInterval;

export class RestartHarness extends EurekaHarness {
  /** The instance keeps its ID across the restart, so Eureka remembers its status. */
  readonly #instance = { id: `${restarted}-${randomBytes(2).toString('hex')}` };
  #payments = 0;

  /** Starts both instances and makes the first payments. */
  async begin(): Promise<void> {
    await this.#register();
    await this.start('payments-2');
    for (const server of servers) await this.waitUntilListed(server, instances);
    await this.#payNext(2);
  }

  /** Kills the instance's process, leaves it down for about a second, and starts it again. */
  async restartInstance(): Promise<void> {
    await this.stage.fault('kill', restarted);
    await this.#payNext(paymentsPerInterval);
    if (!this.stage.faultless) await this.#payDuring(this.stage.heal('kill', restarted).then(() => this.#register()));
  }

  /** Runs one of the operator's steps. */
  operate(step: 'withdraw' | 'restore'): Promise<void> {
    return this.#payDuring(this.stage.client('operator').ask(step, this.#instance).ok());
  }

  /** Makes payments until the instance is listed, and then until a cached list has given it a turn. */
  async end(): Promise<void> {
    await this.#payDuring(this.waitUntilListed('eureka-2', [restarted]));
    for (let left = paymentsPerInterval + instances.length; left > 0; left--)
      if ((await this.#payNext()) === restarted) return;
  }

  #register(): Promise<void> {
    return this.stage.client(restarted).ask('run', this.#instance).asked();
  }

  /** Returns the instance that charged the last payment, if any. */
  async #payNext(count = 1): Promise<string | undefined> {
    let instance: string | undefined;
    for (let left = count; left > 0; left--) {
      await this.sleep(gap);
      instance = await this.pay(++this.#payments);
    }
    return instance;
  }

  async #payDuring(step: Promise<unknown>): Promise<void> {
    const over = step.then(() => true);
    while (!(await Promise.race([over, this.sleep(gap)]))) await this.pay(++this.#payments);
  }
}
