/**
 * Reuses idle client processes, because process startup takes most of the time in a short run. Each pool is dedicated
 * either to built-in lab code or to the file under test in a fault search.
 */

import { randomBytes } from 'node:crypto';
import { until } from '../../common/platform/timeouts.ts';
import type { ClientProcess } from './client-process.ts';

/** How long a process may take to become idle before it is killed, in milliseconds. */
const settleTimeout = 2000;
/** How long an unused process is kept, in milliseconds. */
const idleTimeout = 10_000;

type Poolable = Pick<ClientProcess, 'leave' | 'kill' | 'exited'>;

export class ProcessPool<Client extends Poolable = ClientProcess> {
  /** A random ID that is set in the environment of every pooled process and inherited by its descendants. */
  readonly mark = randomBytes(12).toString('hex');
  /** The pooled processes, each with the timer that will kill it. */
  readonly #all = new Map<Client, NodeJS.Timeout>();
  readonly #resting = new Set<Client>();

  /** Takes an idle process from the pool, if there is one. */
  take(): Client | undefined {
    // Take the most recently used process, so that surplus processes time out.
    const client = [...this.#resting].at(-1);
    if (client) this.#forget(client);
    return client;
  }

  /**
   * Detaches a process from its run and returns the process to the pool. Resolves when the process is ready for reuse
   * or has exited.
   */
  async keep(client: Client): Promise<void> {
    this.#endAfter(settleTimeout, client);
    if (!(await client.leave()) || !this.#all.has(client)) return this.#end(client);
    this.#endAfter(idleTimeout, client);
    this.#resting.add(client);
    void client.exited.then(() => this.#forget(client));
  }

  /** Waits briefly for the last run's processes to become reusable, which is faster than starting new ones. */
  async returned(): Promise<void> {
    await until(() => this.#resting.size >= this.#all.size, { pause: 5, limit: 100 });
  }

  /** Kills all pooled processes and waits for them to exit. */
  async close(): Promise<void> {
    await Promise.all([...this.#all.keys()].map((client) => this.#end(client)));
  }

  #endAfter(ms: number, client: Client): void {
    clearTimeout(this.#all.get(client));
    this.#all.set(
      client,
      setTimeout(() => void this.#end(client), ms),
    );
  }

  #end(client: Client): Promise<void> {
    this.#forget(client);
    return client.kill();
  }

  #forget(client: Client): void {
    clearTimeout(this.#all.get(client));
    this.#all.delete(client);
    this.#resting.delete(client);
  }
}
