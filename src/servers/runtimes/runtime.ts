/** A runtime provides servers by starting containers, starting local processes or connecting to external servers. */

import type { RuntimeKind } from '../../common/protocol/settings.ts';
import type { ServerKind } from '../../common/servers/server-kinds.ts';
import type { Text } from '../../common/text/text.ts';
import type { Endpoint } from '../core/admin.ts';
import type { Purpose } from '../core/executable.ts';

export interface Progress {
  readonly text: Text;
  /** Fraction completed, from 0 to 1, if known. */
  readonly fraction?: number;
}

export interface StartOptions {
  /** A signal that cancels startup. If the signal is aborted, `start` cleans up and rejects with the abort reason. */
  readonly signal: AbortSignal;
  readonly progress: (progress: Progress) => void;
  readonly log: (line: string) => void;
  /**
   * The required port on 127.0.0.1. Startup fails with HumanError 'port-taken' if it is in use. Defaults to a random
   * free port. Only the process runtime uses this option.
   */
  readonly port?: number;
  /**
   * IDs of all cluster members, including this server, in the same order for every member. Omitted for a standalone
   * server.
   */
  readonly group?: readonly string[] | undefined;
  /** Whether the lab creates login roles on the server. */
  readonly logins?: boolean;
  /** Defaults to 'lab'. */
  readonly purpose?: Purpose;
  /**
   * The password to use instead of a random one. This option applies only to servers whose password is set at startup.
   * The password must contain only base64url characters.
   */
  readonly password?: string | undefined;
}

/** The network between a server and its cluster peers. Clients use a separate network. */
export interface PeerNetwork {
  /** Blocks peer traffic in both directions, regardless of the server's state. */
  cut(): Promise<void>;
  /** Restores peer traffic after a call to `cut`. */
  heal(): Promise<void>;
}

/** A managed or external server that has become ready. */
export interface ServerNode {
  /** An ID that is unique within the lab, such as 'redis' or 'redis-2'. */
  readonly id: string;
  readonly kind: ServerKind;
  readonly version: string;
  /** The server's current address, which can change on restart. */
  readonly endpoint: Endpoint;
  /** The cluster network, or undefined for a standalone server. */
  readonly peers: PeerNetwork | undefined;
  /**
   * Sends SIGKILL. The server's data is preserved.
   * @throws HumanError 'not-ours' for an external server, as do `restart`, `pause` and `resume`.
   */
  kill(): Promise<void>;
  /** Restarts the server after `kill` and waits until it is ready. With `empty`, deletes its data first. */
  restart(options?: { readonly empty?: boolean }): Promise<void>;
  /** Freezes the server with SIGSTOP or a container pause until `resume` is called. */
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Stops the server and removes its resources. An external server is released instead. */
  stop(): Promise<void>;
  /**
   * Registers a listener that is called whenever the server exits unexpectedly. The listener receives a reason such as
   * 'SIGSEGV', 'exit code 1' or 'no response'. Exits caused by `kill` or `stop` are not reported.
   */
  onDown(listener: (reason: string) => void): void;
}

/** The machine that a container engine runs on. On Windows and macOS, it is a virtual machine. */
export interface EngineSize {
  readonly processors: number;
  /** The total memory in bytes. */
  readonly memory: number;
}

export interface Runtime {
  readonly kind: RuntimeKind;
  /** Known once a server has started in a container. */
  readonly engineSize?: EngineSize | undefined;
  /**
   * Starts a server and waits until it responds to a real request. Cluster members must be started in parallel, because
   * an ensemble responds only once it has a quorum.
   * @throws HumanError with the cause and next step. Codes include 'no-engine', 'engine-silent', 'image-refused',
   * 'image-stalled', 'no-server-binary', 'port-taken', 'not-ready', 'no-group' and 'no-logins'.
   */
  start(id: string, kind: ServerKind, options: StartOptions): Promise<ServerNode>;
  /**
   * Stops all servers that this runtime started, and removes their networks and folders. Safe to call more than once.
   */
  close(): Promise<void>;
}
