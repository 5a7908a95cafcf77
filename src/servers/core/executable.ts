/** A server program of this machine: where it is and how it is run. */
import type { Address } from '../../network/link.ts';
import type { InstallSource } from '../../platform/executables/install-hints.ts';
import type { Endpoint } from './admin.ts';

/** The account a server runs under, where it refuses ours. */
export interface Account {
  readonly uid: number;
  readonly gid: number;
}

/** A program that is installed. */
export interface Installation {
  /** The executable, or the jar, for people. */
  readonly path: string;
  /** It is not there yet, and is fetched at its first start: so many MB. */
  readonly toFetch?: number;
  /** Asks it; may take 200 ms. '' where it does not tell. */
  version(): Promise<string>;
}

/** How to run it once. */
export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
  /** Overrides inherited environment variables. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly account?: Account | undefined;
  /** Killed, it leaves shared memory that has to be released. */
  readonly leavesSharedMemory?: true;
  /** Where it will listen, and how to get in. */
  readonly endpoint: Endpoint;
}

/** The other servers of a group, and how one of them reaches and is reached by these. */
export interface Peers {
  /** Its own id. */
  readonly id: string;
  /** Ids of all, its own too, in an order that is the same for each. */
  readonly members: readonly string[];
  /** Random; the password among them, where the program has one. */
  readonly secret: string;
  /** Tells where it will listen for the others; `port` is a name that the program gives, for it may have several. */
  listens(port: string, at: Address): void;
  /** The address at which it reaches a port of another: a link of ours, which stays where it is when the other moves. */
  reach(member: string, port: string): Promise<Address>;
  /**
   * Addresses for a program that listens at the same ports everywhere and tells the others where: one of its own, and those
   * at which each member is reached, which are gates of ours; and those ports, by the names that the program gives.
   * @throws HumanError 'one-address' where the machine has a single address of loopback
   */
  gateways<Name extends string>(
    names: readonly Name[],
  ): Promise<{
    readonly own: string;
    readonly of: (member: string) => string;
    readonly ports: Readonly<Record<Name, number>>;
  }>;
  /** The port of a SOCKS proxy on loopback that leads to the others, also at addresses that they have told one another. */
  socksPort(): Promise<number>;
}

/** Selects a server's configuration. A sandbox server runs the user's applications and holds the user's data. */
export type Purpose = 'lab' | 'sandbox';

export interface ServerExecutable {
  readonly origin: InstallSource;
  /** @throws HumanError 'no-server-binary', with the command that installs it */
  find(): Promise<Installation>;
  /**
   * Prepares the server's folder for a start at this port of loopback. The folder is empty the first time; later it holds
   * the server's data, which stay.
   * @param secret random; the password, where the program does not have another
   * @param peers the group that it belongs to; absent: it stands alone
   * @throws anything, soon, when the signal aborts
   */
  prepare(
    folder: string,
    port: number,
    secret: string,
    signal: AbortSignal,
    peers?: Peers,
    purpose?: Purpose,
  ): Promise<Launch>;
  /** Takes what can be used again out of the folder of a server that has ended, before all else in it is deleted. */
  recycleData?(folder: string): Promise<void>;
}
