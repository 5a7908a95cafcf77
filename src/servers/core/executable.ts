/** Types for finding and launching a locally installed server. */

import type { InstallSource } from '../../common/platform/executables/install-hints.ts';
import type { Address } from '../network/link.ts';
import type { Endpoint } from './admin.ts';

/** The OS account to use for a server that refuses to run as the current user. */
export interface Account {
  readonly uid: number;
  readonly gid: number;
}

/** Describes a server that is installed on this machine. */
export interface Installation {
  /** Path of the executable or JAR, for display. */
  readonly path: string;
  /** Download size in MB. Present only if the server must be downloaded before it can start. */
  readonly toFetch?: number;
  /** Returns the program's version, or an empty string if it reports none. This call may start a process. */
  version(): Promise<string>;
}

/** The command and settings for one server launch. */
export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
  /** Overrides inherited environment variables. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly account?: Account | undefined;
  /** Set if killing the server leaves behind shared memory that must be released. */
  readonly leavesSharedMemory?: true;
  /** The address that the server will listen on, and its credentials. */
  readonly endpoint: Endpoint;
}

/** Provides the information and network addresses that a server needs to join its cluster. */
export interface Peers {
  /** This server's ID. */
  readonly id: string;
  /** The IDs of all cluster members, including this server. The IDs are listed in the same order for every member. */
  readonly members: readonly string[];
  /** Random secret that the members use to authenticate to each other, if the program supports it. */
  readonly secret: string;
  /**
   * Registers an address on which this server will accept peer connections.
   * @param port A name for the port, since a server may have several peer ports.
   */
  listens(port: string, at: Address): void;
  /**
   * Returns the address of a proxy that forwards to the named port on another member. The proxy address stays the same
   * even if the member's address changes.
   */
  reach(member: string, port: string): Promise<Address>;
  /**
   * Allocates gateway addresses. Use this method if all cluster members listen on the same ports and advertise their
   * own addresses. The result contains this server's bind address and each member's gateway address. The result also
   * assigns a port number to each entry in `names`.
   * @throws HumanError 'one-address' if the machine has only one loopback address.
   */
  gateways<Name extends string>(
    names: readonly Name[],
  ): Promise<{
    readonly own: string;
    readonly of: (member: string) => string;
    readonly ports: Readonly<Record<Name, number>>;
  }>;
  /**
   * Returns the port of a local SOCKS proxy for connecting to other cluster members. The proxy also handles connections
   * to the addresses that members advertise.
   */
  socksPort(): Promise<number>;
}

/**
 * The server's intended use, which determines its configuration. A sandbox server stores data for the user's own
 * applications. In a 'lower-case-sandbox', MySQL and MariaDB also ignore the case of table names.
 */
export type Purpose = 'lab' | 'sandbox' | 'lower-case-sandbox';

export interface ServerExecutable {
  readonly origin: InstallSource;
  /** @throws HumanError 'no-server-binary' if the program is missing. The error includes the install command. */
  find(): Promise<Installation>;
  /**
   * Prepares the server's folder for a launch on the given loopback port. The folder is empty on the first launch. On
   * later launches it contains the server's data, which is preserved.
   * @param secret A random string, used as the password unless the program already has one.
   * @param peers The server's cluster. Absent for a standalone server.
   * @throws promptly if the signal aborts. The error type is unspecified.
   */
  prepare(
    folder: string,
    port: number,
    secret: string,
    signal: AbortSignal,
    peers?: Peers,
    purpose?: Purpose,
  ): Promise<Launch>;
  /** Moves reusable data out of a stopped server's folder before the folder is deleted. */
  recycleData?(folder: string): Promise<void>;
}
