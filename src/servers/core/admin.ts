/** Server operations that are the same in every runtime: checking readiness, resetting, reading and observing. */

import type { ServerState, Unrecorded } from '../../common/protocol/history.ts';
import type { ServerKind } from '../../common/servers/server-kinds.ts';
import type { Address } from '../network/link.ts';

/**
 * A server's address and credentials, provided by a runtime. `host` is usually a loopback address. The exceptions are
 * external servers and containers whose ports are published on another host.
 */
export interface Endpoint extends Address {
  readonly user?: string;
  readonly password?: string;
  /** Postgres only. */
  readonly database?: string;
}

/**
 * A key's state as reported by an observer. The lab engine adds a timestamp and determines which process owns the
 * value.
 */
export interface ObservedState extends Omit<Unrecorded<ServerState>, 'type' | 'time' | 'service' | 'owner' | 'since'> {
  /**
   * Name of the connection that owns the value, or null if the value has no owner. If this field is omitted, the owner
   * is inferred from the session or the value.
   */
  readonly whose?: string | null;
  /** Age of this state in nanoseconds, measured by the server's clock. */
  readonly age?: number;
}

/** A running observer. */
export interface Observation {
  /** Reads every watched key immediately, whether or not it has changed. */
  refresh(): Promise<void>;
  close(): Promise<void>;
}

/** 'restored' follows 'lost' once the observer has reconnected and reported the current state. */
export type ConnectionListener = (state: 'lost' | 'restored') => void;

export type Observe = (
  endpoint: Endpoint,
  prefixes: readonly string[],
  onState: (seen: ObservedState) => void,
  onConnection?: ConnectionListener,
) => Promise<Observation>;

/** One run on an external server. */
export interface ClaimedRun {
  /**
   * The address that the lab's clients must connect to. Data is attributed to the lab only if it was written through
   * this address.
   */
  readonly address: Address;
  /**
   * Closes the run's connections and records which data the run created.
   * @throws HumanError if another application's data interfered with the run.
   */
  end(): Promise<void>;
}

/**
 * A reservation of an external server for one editor window. The methods delete data only if the lab is known to have
 * created it.
 */
export interface Claim {
  /** Location of the lab's data. For Postgres, this is usually a scratch database. */
  readonly endpoint: Endpoint;
  /**
   * Deletes the lab's data.
   * @throws HumanError 'not-empty' if foreign data is mixed with it.
   */
  reset(): Promise<void>;
  /**
   * Resets the server, applies the lab's setup SQL, and starts tracking what the lab writes.
   * @throws the same errors as `reset`.
   */
  beginRun(setup?: string): Promise<ClaimedRun>;
  /**
   * Registers a listener that is called once if the claim is lost. A claim is lost when the server becomes unreachable
   * or another editor window claims the server.
   */
  onLost(listener: (reason: string) => void): void;
  /** Deletes the lab's data and ends the reservation. */
  release(): Promise<void>;
}

/** A server's role in its cluster. */
export interface ClusterRole {
  /** 'undecided' means that the server has no known leader and is not serving clients. */
  readonly role: 'leader' | 'follower' | 'undecided';
}

/** Credentials for an account on a server. */
export interface Login {
  readonly user: string;
  readonly password: string;
}

/** What a runtime needs to know about a server type. */
export interface ServerProbe {
  readonly kind: ServerKind;
  /**
   * Retries until the server responds to a real request. Rejects when `signal` aborts.
   * @throws HumanError 'access-denied', without retrying, if the server rejects the credentials.
   */
  ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }>;
}

/** The operations on a server that labs use. */
export interface ServerAdmin extends ServerProbe {
  /**
   * Deletes all data from a server that Distributed Lab started. To reset an external server, use its {@link Claim}
   * instead.
   */
  reset(endpoint: Endpoint): Promise<void>;
  /**
   * Creates an unprivileged account on a server that Distributed Lab started. Privileges are granted later by the setup
   * SQL passed to `fill`. Calling `reset` removes the account. Not all server types implement this method.
   */
  createLogin?(endpoint: Endpoint, login: Login): Promise<void>;
  /** Loads a lab's initial data by running its setup SQL. Absent if the server type always starts empty. */
  fill?(endpoint: Endpoint, content: string): Promise<void>;
  /** Returns a digest of all data that a lab could have written. Equal digests mean equal state. */
  fingerprint(endpoint: Endpoint): Promise<string>;
  /**
   * Reports the current state of all keys that match the prefixes, then reports every change until the observer is
   * closed. The observer uses server notifications if they are available, and polls otherwise.
   * The observer has its own connection, which bypasses the lab's proxies. The observer reconnects automatically, but
   * may miss changes that occur while it is disconnected.
   */
  observe: Observe;
  /**
   * Queries the server for its cluster role. The result may be stale. Not all server types implement this method.
   * @param limit Timeout in milliseconds.
   * @throws if the server does not respond in time.
   */
  standing?(endpoint: Endpoint, limit?: number): Promise<ClusterRole>;
  /**
   * Promotes a follower to leader, regardless of the old leader's state. If a server type implements this method, the
   * first server in the cluster is the initial leader. Clients are then always routed to the current leader.
   */
  promote?(endpoint: Endpoint): Promise<void>;
}

/** Administrative operations for server types that can be configured as external servers. */
export interface ClaimableAdmin extends ServerAdmin {
  /**
   * Reserves an external server for `owner`.
   * @throws HumanError 'not-empty' if the server contains data that does not belong to Distributed Lab.
   * @throws HumanError 'in-use' if another window has claimed the server.
   */
  claim(endpoint: Endpoint, owner: string): Promise<Claim>;
}
