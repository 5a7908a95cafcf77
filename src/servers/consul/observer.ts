/** What a Consul says of the services that are registered, by blocking queries to that very server. */
import { setTimeout as delay } from 'node:timers/promises';
import { serialQueue } from '../../platform/serial-queue.ts';
import type { ConnectionListener, Endpoint, Observation, Observe, ObservedState } from '../core/admin.ts';
import { withClusterRole } from '../core/cluster-role.ts';
import { readWithRetries } from '../core/polling.ts';
import { readClusterRole } from './cluster-role.ts';
import { type Reply, requestConsul } from './http-api.ts';

/** So long a query waits for a change, s. */
const wait = 60;
/** Before one that has failed is asked again, ms. */
const pause = 50;

interface Registered {
  readonly Address: string;
  readonly ServiceAddress: string;
  readonly ServicePort: number;
}

class CatalogObserver implements Observation {
  readonly #endpoint: Endpoint;
  readonly #prefixes: readonly string[];
  readonly #saw: (seen: ObservedState) => void;
  readonly #closing = new AbortController();
  /** By the service's name, where it is. */
  readonly #reported = new Map<string, string>();
  readonly #serially = serialQueue();

  constructor(endpoint: Endpoint, prefixes: readonly string[], saw: (seen: ObservedState) => void) {
    this.#endpoint = endpoint;
    this.#prefixes = prefixes;
    this.#saw = saw;
  }

  async start(onConnection: ConnectionListener | undefined): Promise<this> {
    void this.#follow(await this.#read('seen'), onConnection);
    return this;
  }

  async look(): Promise<void> {
    await readWithRetries(() => this.#read('seen'), this.#closing.signal);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#serially(() => {});
  }

  /** @param index of what was read last */
  async #follow(index: string, onConnection: ConnectionListener | undefined): Promise<void> {
    let connected = true;
    while (!this.#closing.signal.aborted) {
      try {
        await this.#ask(`catalog/services?stale&index=${index}&wait=${wait}s`, 2 * wait * 1000);
        index = await this.#read('register');
        if (!connected) onConnection?.('restored');
        connected = true;
      } catch {
        if (connected && !this.#closing.signal.aborted) onConnection?.('lost');
        connected = false;
        // It was started anew, perhaps, and counts from the beginning.
        index = '0';
        await delay(pause);
      }
    }
  }

  /** Reads the services and tells of them, one reading after the other. Resolves with the index of what it has read. */
  #read(cause: 'seen' | 'register'): Promise<string> {
    return this.#serially(() => this.#readOnce(cause));
  }

  async #readOnce(cause: 'seen' | 'register'): Promise<string> {
    const { body, headers } = await this.#ask<Readonly<Record<string, unknown>>>('catalog/services?stale');
    const names = Object.keys(body).filter((name) => this.#prefixes.some((prefix) => name.startsWith(prefix)));
    const places = await Promise.all(
      names.map((name) => this.#ask<readonly Registered[]>(`catalog/service/${encodeURIComponent(name)}?stale`)),
    );
    const now = new Map(names.map((name, i) => [name, placeOf(places[i]?.body ?? [])]));
    for (const name of this.#reported.keys()) if (!now.get(name)) this.#report(name, null, 'deregister');
    for (const [name, place] of now) {
      if (place && (cause === 'seen' || place !== this.#reported.get(name))) this.#report(name, place, cause);
    }
    return headers.get('x-consul-index') ?? '0';
  }

  #report(key: string, value: string | null, cause: string): void {
    if (this.#closing.signal.aborted) return;
    if (value === null) this.#reported.delete(key);
    else this.#reported.set(key, value);
    this.#saw({ key, value, left: null, cause });
  }

  #ask<Body>(path: string, limit?: number): Promise<Reply<Body>> {
    const { signal } = this.#closing;
    return requestConsul<Body>(this.#endpoint, `/v1/${path}`, { signal, ...(limit === undefined ? {} : { limit }) });
  }
}

/** 'host:port', of several in the order of the alphabet; '' of none. */
function placeOf(registered: readonly Registered[]): string {
  return registered
    .map(({ Address, ServiceAddress, ServicePort }) =>
      [ServiceAddress || Address, ServicePort].filter(Boolean).join(':'),
    )
    .sort()
    .join(', ');
}

/**
 * Observes services by the beginning of their name; the value is where they are: 'host:port'. `cause` is 'register',
 * 'deregister', or 'seen' for a look. It tells what this server has, also while it knows of no leader; of several changes within a
 * round trip the last is seen. Where 'standing' is among the prefixes, the server's place in its group is told, too.
 */
export const observeConsul: Observe = withClusterRole(
  (endpoint, prefixes, saw, onConnection) => new CatalogObserver(endpoint, prefixes, saw).start(onConnection),
  readClusterRole,
);
