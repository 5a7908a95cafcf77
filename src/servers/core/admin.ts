/** Server operations that are the same in every runtime: checking readiness, resetting, reading and observing. */
import type { Address } from '../../network/link.ts';
import type { ServerState, Unrecorded } from '../../protocol/history.ts';
import type { ServerKind } from '../../protocol/server-kinds.ts';

/**
 * A server's address and credentials, provided by a runtime. `host` is a loopback address except for external servers.
 */
export interface Endpoint extends Address {
  readonly user?: string;
  readonly password?: string;
  /** Postgres only. */
  readonly database?: string;
}

/** A state report from an observer. The engine adds the timestamp and works out which process owns the value. */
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
  look(): Promise<void>;
  close(): Promise<void>;
}

/** 'restored' follows 'lost' once the observer has reconnected and reported the current state. */
export type ConnectionListener = (state: 'lost' | 'restored') => void;

export type Observe = (
  endpoint: Endpoint,
  prefixes: readonly string[],
  saw: (seen: ObservedState) => void,
  onConnection?: ConnectionListener,
) => Promise<Observation>;

/** One run on an external server. */
export interface ClaimedRun {
  /** The lab's clients connect here. Only data written through this address belongs to the lab. */
  readonly address: Address;
  /**
   * Closes the run's connections and records what they created.
   * @throws HumanError if foreign data interfered with the run.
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
   * Calls the listener once if the claim is lost because the server is unreachable or another window has claimed it.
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

export interface ServerAdmin {
  readonly kind: ServerKind;
  /**
   * Retries until the server responds to a real request. Rejects when `signal` aborts.
   * @throws HumanError 'access-denied', without retrying, if the server rejects the credentials.
   */
  ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }>;
  /** Wipes a server that we started. External servers are reset through their {@link Claim} instead. */
  reset(endpoint: Endpoint): Promise<void>;
  /**
   * Creates an account with no privileges on a server that we started. The setup SQL passed to `fill` grants its
   * privileges, and `reset` removes the account. Absent if the server type does not support this.
   */
  createLogin?(endpoint: Endpoint, login: Login): Promise<void>;
  /** Loads a lab's initial data by running its setup SQL. Absent if the server type always starts empty. */
  fill?(endpoint: Endpoint, content: string): Promise<void>;
  /** Returns a digest of all data that a lab could have written. Equal digests mean equal state. */
  fingerprint(endpoint: Endpoint): Promise<string>;
  /**
   * Reports the state of the keys that match the prefixes, first immediately and then on every change, until closed.
   * Uses server notifications where they are available, and polling otherwise.
   * The observer has its own connection, which bypasses the lab's proxies. It reconnects if that connection is lost,
   * but may miss changes made while it was disconnected.
   */
  observe: Observe;
  /**
   * Returns the cluster role that the server reports, which may be stale. Absent if the server type has no cluster
   * roles.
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

/** The admin for a server type that users can supply as an external server. */
export interface ClaimableAdmin extends ServerAdmin {
  /**
   * Reserves an external server for `owner`.
   * @throws HumanError 'not-empty' if the server contains data that does not belong to Distributed Lab.
   * @throws HumanError 'in-use' if another window has claimed the server.
   */
  claim(endpoint: Endpoint, owner: string): Promise<Claim>;
}
