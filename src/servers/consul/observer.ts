/** Observes one Consul server's local view of the service catalog, using blocking queries. */
import { setTimeout as delay } from 'node:timers/promises';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { ConnectionListener, Endpoint, Observation, Observe, ObservedState } from '../core/admin.ts';
import { withClusterRole } from '../core/cluster-role.ts';
import { readWithRetries } from '../core/polling.ts';
import { readClusterRole } from './cluster-role.ts';
import { type Reply, requestConsul } from './http-api.ts';

/** Seconds that a blocking query waits for a change. */
const wait = 60;
/** Milliseconds to wait before retrying a failed query. */
const pause = 50;

interface Registered {
  readonly Address: string;
  readonly ServiceAddress: string;
  readonly ServicePort: number;
}

class CatalogObserver implements Observation {
  readonly #endpoint: Endpoint;
  readonly #prefixes: readonly string[];
  readonly #onState: (seen: ObservedState) => void;
  readonly #closing = new AbortController();
  /** Last reported addresses, by service name. */
  readonly #reported = new Map<string, string>();
  readonly #serially = serialQueue();

  constructor(endpoint: Endpoint, prefixes: readonly string[], onState: (seen: ObservedState) => void) {
    this.#endpoint = endpoint;
    this.#prefixes = prefixes;
    this.#onState = onState;
  }

  async start(onConnection: ConnectionListener | undefined): Promise<this> {
    void this.#follow(await this.#read('seen'), onConnection);
    return this;
  }

  async refresh(): Promise<void> {
    await readWithRetries(() => this.#read('seen'), this.#closing.signal);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#serially(() => {});
  }

  /** @param index The Consul index of the last read. */
  async #follow(index: string, onConnection: ConnectionListener | undefined): Promise<void> {
    let connected = true;
    while (!this.#closing.signal.aborted) {
      try {
        await this.#request(`catalog/services?stale&index=${index}&wait=${wait}s`, 2 * wait * 1000);
        index = await this.#read('register');
        if (!connected) onConnection?.('restored');
        connected = true;
      } catch {
        if (connected && !this.#closing.signal.aborted) onConnection?.('lost');
        connected = false;
        // The server may have restarted and reset its index.
        index = '0';
        await delay(pause);
      }
    }
  }

  /** Reads and reports the services, and resolves with the Consul index of the result. Reads never overlap. */
  #read(cause: 'seen' | 'register'): Promise<string> {
    return this.#serially(() => this.#readOnce(cause));
  }

  async #readOnce(cause: 'seen' | 'register'): Promise<string> {
    const { body, headers } = await this.#request<Readonly<Record<string, unknown>>>('catalog/services?stale');
    const names = Object.keys(body).filter((name) => this.#prefixes.some((prefix) => name.startsWith(prefix)));
    const registrations = await Promise.all(
      names.map((name) => this.#request<readonly Registered[]>(`catalog/service/${encodeURIComponent(name)}?stale`)),
    );
    const now = new Map(names.map((name, i) => [name, formatAddresses(registrations[i]?.body ?? [])]));
    for (const name of this.#reported.keys()) if (!now.get(name)) this.#report(name, null, 'deregister');
    for (const [name, address] of now) {
      if (address && (cause === 'seen' || address !== this.#reported.get(name))) this.#report(name, address, cause);
    }
    return headers.get('x-consul-index') ?? '0';
  }

  #report(key: string, value: string | null, cause: string): void {
    if (this.#closing.signal.aborted) return;
    if (value === null) this.#reported.delete(key);
    else this.#reported.set(key, value);
    this.#onState({ key, value, left: null, cause });
  }

  #request<Body>(path: string, limit?: number): Promise<Reply<Body>> {
    const { signal } = this.#closing;
    return requestConsul<Body>(this.#endpoint, `/v1/${path}`, { signal, ...(limit === undefined ? {} : { limit }) });
  }
}

/** Returns a sorted, comma-separated list of 'host:port' addresses, or '' if there are none. */
function formatAddresses(registered: readonly Registered[]): string {
  return registered
    .map(({ Address, ServiceAddress, ServicePort }) =>
      [ServiceAddress || Address, ServicePort].filter(Boolean).join(':'),
    )
    .sort()
    .join(', ');
}

/**
 * Observes the services whose names match the given prefixes. Each reported value is the service's 'host:port'. Changes
 * have the cause 'register' or 'deregister'. Values read by `refresh` have the cause 'seen'.
 * The observer reports this server's local state, even while the server has no leader. If several changes occur within
 * one round trip, only the last change is reported. To observe the server's cluster role as well, include the prefix
 * 'standing'.
 */
export const observeConsul: Observe = withClusterRole(
  (endpoint, prefixes, onState, onConnection) => new CatalogObserver(endpoint, prefixes, onState).start(onConnection),
  readClusterRole,
);
