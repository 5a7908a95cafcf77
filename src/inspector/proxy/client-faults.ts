import type { ClientRecord } from '../../common/protocol/inspector/records.ts';

type Faults = ClientRecord['faults'];
type Listener = (client: string, faults: Faults) => void;

const none: Faults = { cut: false, delayMs: 0, dropNextReply: false };

/** The faults injected into each client. They apply to its current and future connections on every proxy. */
export class ClientFaults {
  readonly #faults = new Map<string, Faults>();
  readonly #listeners = new Set<Listener>();

  constructor(onChange: Listener) {
    this.subscribe(onChange);
  }

  of(client: string): Faults {
    return this.#faults.get(client) ?? none;
  }

  /**
   * Simulates a network partition by blocking traffic in both directions. When the partition heals, the buffered
   * traffic is delivered in order.
   */
  cut(client: string, on: boolean): void {
    this.#update(client, { cut: on });
  }

  /** Delays traffic by `ms` in each direction; 0 removes the delay. */
  delay(client: string, ms: number): void {
    this.#update(client, { delayMs: ms });
  }

  /** The server executes the client's next command, but the reply is discarded and that connection is reset. */
  dropNextReply(client: string, on: boolean): void {
    this.#update(client, { dropNextReply: on });
  }

  /** @returns a function that unsubscribes */
  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #update(client: string, change: Partial<Faults>): void {
    const faults = { ...this.of(client), ...change };
    if (faults.cut || faults.delayMs > 0 || faults.dropNextReply) this.#faults.set(client, faults);
    else this.#faults.delete(client);
    for (const listener of this.#listeners) listener(client, faults);
  }
}
