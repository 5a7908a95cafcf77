/** What a kind of server is, apart from where it runs: how ready is known, how it is emptied, read and observed. */
import type { Address } from '../../network/link.ts';
import type { ServerState, Unrecorded } from '../../protocol/history.ts';
import type { ServerKind } from '../../protocol/server-kinds.ts';

/** Where a server listens and how to get in. Made by a runtime; `host` is loopback except for external servers. */
export interface Endpoint extends Address {
  readonly user?: string;
  readonly password?: string;
  /** Postgres only. */
  readonly database?: string;
}

/** One thing that an observer saw; the engine stamps the time and knows which process a value belongs to. */
export interface ObservedState extends Omit<Unrecorded<ServerState>, 'type' | 'time' | 'service' | 'owner' | 'since'> {
  /** Name of the connection that it belongs to; null: to none. Absent: the session or the value tells. */
  readonly whose?: string | null;
  /** How long it has been so, by the server's clock, ns. */
  readonly age?: number;
}

/** An observer at work. */
export interface Observation {
  /** Looks at every watched key now, whether or not something changed. */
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
  /** Closes the run's connections and records what they created. @throws HumanError if foreign data disturbed the run */
  end(): Promise<void>;
}

/** An external server, reserved for one window. It deletes only data that the lab is known to have created. */
export interface Claim {
  /** Where the lab's data is. For Postgres this is usually a scratch database. */
  readonly endpoint: Endpoint;
  /** Deletes the lab's data. @throws HumanError 'not-empty' if foreign data is mixed with it */
  reset(): Promise<void>;
  /** Resets the server, applies the lab's setup SQL, and starts tracking what the lab writes. @throws as `reset` */
  beginRun(setup?: string): Promise<ClaimedRun>;
  /** Calls the listener once if the claim cannot be kept: the server is gone, or another window has it now. */
  onLost(listener: (reason: string) => void): void;
  /** Deletes the lab's data and ends the reservation. */
  release(): Promise<void>;
}

/** A server's place in its group. */
export interface ClusterRole {
  /** 'undecided': it knows of no leader, and serves nobody. */
  readonly role: 'leader' | 'follower' | 'undecided';
}

/** A name to log in with, and what proves it. */
export interface Login {
  readonly user: string;
  readonly password: string;
}

export interface ServerAdmin {
  readonly kind: ServerKind;
  /**
   * Resolves once the server answers a real request; rejects when `signal` aborts. Tries again until then.
   * @throws HumanError 'access-denied' when the server refuses the user or the password: trying again would not help
   */
  ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }>;
  /** Wipes a server that we started. External servers are reset through their {@link Claim} instead. */
  reset(endpoint: Endpoint): Promise<void>;
  /**
   * Has a server of ours know a login that may do nothing yet; what is filled in grants it something, and `reset` removes it.
   * Absent: this kind knows none.
   */
  createLogin?(endpoint: Endpoint, login: Login): Promise<void>;
  /** Puts in what a lab begins with, written in the server's own language (SQL). Absent: this kind begins empty. */
  fill?(endpoint: Endpoint, content: string): Promise<void>;
  /** A digest of everything a lab can have written: equal digests, equal state. */
  fingerprint(endpoint: Endpoint): Promise<string>;
  /**
   * Reports what the server itself says of keys with one of these prefixes: at once, at each change (pushed by the server,
   * not polled, where the server can), until closed. Over its own connection, not through the lab's proxies.
   * Reconnects when that connection is lost; changes in between may go unreported.
   */
  observe: Observe;
  /**
   * What a server says of its place in its group, which others may know to be over. Absent: this kind has no groups.
   * @param limit ms
   * @throws when it does not answer within the limit
   */
  standing?(endpoint: Endpoint, limit?: number): Promise<ClusterRole>;
  /**
   * Makes a server that follows another lead, whatever has become of the other. Present: of a group of this kind the first
   * leads and the others follow it, until one is promoted; clients are led to whoever leads, and to nobody else.
   */
  promote?(endpoint: Endpoint): Promise<void>;
}

/** A kind that a server of the user's own can be of. */
export interface ClaimableAdmin extends ServerAdmin {
  /**
   * Reserves an external server for `owner`.
   * @throws HumanError 'not-empty' when it holds data that is not Distributed Lab's; 'in-use' when another window has it
   */
  claim(endpoint: Endpoint, owner: string): Promise<Claim>;
}
