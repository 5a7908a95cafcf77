/**
 * Client processes that go from one run to the next, once all in them has come to rest: most of a short run is their start. All
 * that are kept together have run the same: the code of our labs, or the one file that is being searched.
 */
import { randomBytes } from 'node:crypto';
import type { ClientProcess } from './client-process.ts';

/** One that has not come to rest after so long is ended, ms. */
const settling = 2000;
/** One that nobody has needed for so long is ended, ms. */
const unneeded = 10_000;

type Kept = Pick<ClientProcess, 'leave' | 'kill' | 'exited'>;

export class ProcessPool<Client extends Kept = ClientProcess> {
  /** Of these processes, and of all that they start. */
  readonly mark = randomBytes(12).toString('hex');
  /** Each with the timer that ends it. */
  readonly #all = new Map<Client, NodeJS.Timeout>();
  readonly #resting = new Set<Client>();

  /** One that is ready for another run. */
  take(): Client | undefined {
    // The last to come, so that those which are too many are ended in time.
    const client = [...this.#resting].at(-1);
    if (client) this.#forget(client);
    return client;
  }

  /** Has a process leave its run. Resolves when it is ready for another, or gone. */
  async keep(client: Client): Promise<void> {
    this.#endAfter(settling, client);
    if (!(await client.leave()) || !this.#all.has(client)) return this.#end(client);
    this.#endAfter(unneeded, client);
    this.#resting.add(client);
    void client.exited.then(() => this.#forget(client));
  }

  /** Ends all; resolves when the last is gone. */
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
