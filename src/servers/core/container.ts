/** Configuration for a server's official image: environment variables, arguments and files. */

import type { Endpoint } from './admin.ts';
import type { Purpose } from './executable.ts';

export interface ContainerSpec {
  /** The server's port inside the container. */
  readonly port: number;
  readonly environment?: Readonly<Record<string, string>>;
  /** Arguments for the image's entry point. Defaults to the image's own command. */
  readonly command?: readonly string[];
  readonly files?: readonly { readonly target: string; readonly content: string }[];
  /** Host folders to copy into the container. */
  readonly folders?: readonly { readonly source: string; readonly target: string }[];
  /** Connection settings other than the address. */
  readonly access: Omit<Endpoint, 'host' | 'port'>;
}

/** The members of a container's cluster and their addresses on the cluster network. */
export interface ContainerPeers {
  readonly id: string;
  readonly addresses: ReadonlyMap<string, string>;
  /** Random secret that the members use to authenticate to each other, if the image supports it. */
  readonly secret: string;
}

/** @param secret A random string, used as the password if the server has one. */
export type ContainerFactory = (secret: string, peers?: ContainerPeers, purpose?: Purpose) => ContainerSpec;
