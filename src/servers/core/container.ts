/** What the official image of a server is told: environment, arguments, files. */

import type { Endpoint } from './admin.ts';
import type { Purpose } from './executable.ts';

export interface ContainerSpec {
  /** The port inside. */
  readonly port: number;
  readonly environment?: Readonly<Record<string, string>>;
  /** Arguments for the image's entry point; undefined: its own. */
  readonly command?: readonly string[];
  readonly files?: readonly { readonly target: string; readonly content: string }[];
  /** Of this machine, copied into it. */
  readonly folders?: readonly { readonly source: string; readonly target: string }[];
  /** How to get in, apart from the address. */
  readonly access: Omit<Endpoint, 'host' | 'port'>;
}

/** The group of a container: who is in it, and where each is on the network between them. */
export interface ContainerPeers {
  readonly id: string;
  readonly addresses: ReadonlyMap<string, string>;
  /** Random; the password among them, where the image has one. */
  readonly secret: string;
}

/** @param own random; the password, where the server has one */
export type ContainerFactory = (own: string, peers?: ContainerPeers, purpose?: Purpose) => ContainerSpec;
