/**
 * Reconnects an observer that has lost its connection, for example after a leader election or a container network
 * change.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { NoResponseError, within } from '../../common/platform/timeouts.ts';
import type { ConnectionListener, Endpoint, Observation, Observe, ObservedState } from './admin.ts';

/**
 * Starts an observer on a new connection and reports the current state. Calls `onBroken` when the connection closes.
 */
export type OpenObservation = (onState: (seen: ObservedState) => void, onBroken: () => void) => Promise<Observation>;

export interface ReconnectOptions {
  readonly onConnection?: ConnectionListener | undefined;
  /** Creates the event for a key that disappeared while the observer was disconnected. The default cause is 'seen'. */
  readonly removalOf?: (last: ObservedState) => ObservedState;
}

export const reconnectPauseMs = 50;
/** The maximum time that a call to `refresh` waits for a new connection. */
export const reconnectTimeoutMs = 4000;
/** A driver can reject a query shortly before it reports that the connection has closed. */
const closeReportMs = 250;

interface Connection {
  readonly observation: Observation;
  readonly broken: AbortSignal;
}

class ReconnectingObservation implements Observation {
  readonly #begin: OpenObservation;
  readonly #onState: (seen: ObservedState) => void;
  readonly #options: ReconnectOptions;
  /** The last reported state of each existing key. */
  readonly #known = new Map<string, ObservedState>();
  #current: Promise<Connection>;
  #closed = false;

  constructor(begin: OpenObservation, onState: (seen: ObservedState) => void, options: ReconnectOptions) {
    this.#begin = begin;
    this.#onState = onState;
    this.#options = options;
    this.#current = this.#connect().then((connection) => this.#monitor(connection));
  }

  async begun(): Promise<this> {
    await this.#current;
    return this;
  }

  async refresh(): Promise<void> {
    let deadline: number | undefined;
    do {
      const { observation, broken } = await within(reconnectTimeoutMs, this.#current);
      await observation.refresh().catch(async (error: unknown) => {
        await delay(closeReportMs, undefined, { signal: broken }).catch(() => {});
        if (!broken.aborted || this.#closed) throw error;
      });
      if (!broken.aborted || this.#closed) return;
      deadline ??= performance.now() + reconnectTimeoutMs;
    } while (performance.now() < deadline);
    throw new NoResponseError();
  }

  async close(): Promise<void> {
    this.#closed = true;
    const closing = this.#current.then(({ observation }) => observation.close());
    // Use a timeout, because connecting to a frozen server can hang. A connection that is established after the timeout
    // is still closed.
    await within(reconnectTimeoutMs, closing).catch(() => {});
  }

  async #connect(): Promise<Connection> {
    const missing = new Map(this.#known);
    const broken = new AbortController();
    const observation = await this.#begin(
      (seen) => {
        missing.delete(seen.key);
        this.#report(seen);
      },
      () => broken.abort(),
    );
    const { removalOf = ({ key }) => ({ key, value: null, left: null, cause: 'seen' }) } = this.#options;
    if (!broken.signal.aborted) for (const seen of missing.values()) this.#report(removalOf(seen));
    return { observation, broken: broken.signal };
  }

  #report(seen: ObservedState): void {
    if (this.#closed) return;
    if (seen.value === null) this.#known.delete(seen.key);
    else this.#known.set(seen.key, seen);
    this.#onState(seen);
  }

  #monitor(connection: Connection): Connection {
    const lost = (): void => {
      if (this.#closed) return;
      this.#current = this.#reconnect(connection.observation);
      this.#current.catch(() => {});
      this.#options.onConnection?.('lost');
    };
    if (connection.broken.aborted) lost();
    else connection.broken.addEventListener('abort', lost);
    return connection;
  }

  async #reconnect(previous: Observation): Promise<Connection> {
    await previous.close().catch(() => {});
    while (!this.#closed) {
      const connection = await this.#connect().catch(() => delay(reconnectPauseMs));
      if (!connection) continue;
      if (!this.#closed) this.#options.onConnection?.('restored');
      return this.#monitor(connection);
    }
    throw new Error('The observation is closed.');
  }
}

/**
 * Starts an observer that reconnects automatically until it is closed. After reconnecting, the observer reports the
 * current state and any keys that were deleted. Intermediate changes made during the outage are not reported.
 * @throws if the first call to `begin` fails.
 */
export function observeWithReconnect(
  begin: OpenObservation,
  onState: (seen: ObservedState) => void,
  options: ReconnectOptions = {},
): Promise<Observation> {
  return new ReconnectingObservation(begin, onState, options).begun();
}

/** Adds automatic reconnection to an observer. See {@link observeWithReconnect}. */
export function reconnecting(
  open: (
    endpoint: Endpoint,
    prefixes: readonly string[],
    ...listeners: Parameters<OpenObservation>
  ) => Promise<Observation>,
  options?: Pick<ReconnectOptions, 'removalOf'>,
): Observe {
  return (endpoint, prefixes, onState, onConnection) =>
    observeWithReconnect((...listeners) => open(endpoint, prefixes, ...listeners), onState, {
      ...options,
      onConnection,
    });
}
