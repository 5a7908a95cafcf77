/** A runtime starts servers: in containers, as processes of this machine, or it only knows where they are. */

import type { ServerKind } from '../protocol/server-kinds.ts';
import type { RuntimeKind } from '../protocol/settings.ts';
import type { Text } from '../protocol/text.ts';
import type { Endpoint } from '../servers/core/admin.ts';
import type { Purpose } from '../servers/core/executable.ts';

export interface Progress {
  readonly text: Text;
  /** 0 to 1, where it is known. */
  readonly fraction?: number;
}

export interface StartOptions {
  /** Aborted: what was begun is undone and the promise rejects with the signal's reason. */
  readonly signal: AbortSignal;
  readonly progress: (progress: Progress) => void;
  readonly log: (line: string) => void;
  /** A port of 127.0.0.1 that it has to have (HumanError 'port-taken'); otherwise a random free one. */
  readonly port?: number;
  /** Ids of the servers that work together with it, its own too, in the same order for each; absent: it stands alone. */
  readonly group?: readonly string[] | undefined;
  /** Whether the lab makes logins of its own in it. */
  readonly logins?: boolean;
  /** Defaults to 'lab'. */
  readonly purpose?: Purpose;
  /** Replaces the random password of a server that receives its password at startup. Only base64url characters. */
  readonly password?: string | undefined;
}

/** What lies between a server and the others of its group. Its clients are on another network. */
export interface PeerNetwork {
  /** Nothing passes any more between it and the others, either way, whatever state it is in. */
  cut(): Promise<void>;
  /** Undoes `cut`. */
  heal(): Promise<void>;
}

/** A server that was started (or found) and answers. */
export interface ServerNode {
  /** Unique within the lab: 'redis', 'redis-2'. */
  readonly id: string;
  readonly kind: ServerKind;
  readonly version: string;
  /** Where it listens now; changes when it restarts. */
  readonly endpoint: Endpoint;
  /** Absent: it stands alone. */
  readonly peers: PeerNetwork | undefined;
  /** SIGKILL, the data stays. Refused (HumanError 'not-ours') by external servers, as are the next four. */
  kill(): Promise<void>;
  /** Starts it again after `kill`; `empty` throws its data away first. Resolves when ready. */
  restart(options?: { readonly empty?: boolean }): Promise<void>;
  /** Stops it answering without ending it (SIGSTOP, container pause); `resume` undoes it. */
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Ends it and removes all it has left. */
  stop(): Promise<void>;
  /** Called once for each unexpected end (not after kill or stop), with the reason: 'SIGSEGV', 'exit code 1', or 'no answer'. */
  onDown(listener: (reason: string) => void): void;
}

export interface Runtime {
  readonly kind: RuntimeKind;
  /**
   * Starts one server and waits until it answers a real request. Those of a group have to be started side by side, since an
   * ensemble answers when most of it is there.
   * @throws HumanError that names the cause and the next step ('no-engine', 'engine-silent', 'image-refused', 'image-stalled', 'no-server-binary', 'port-taken', 'not-ready', 'no-group', 'no-logins'…)
   */
  start(id: string, kind: ServerKind, options: StartOptions): Promise<ServerNode>;
  /** Stops all servers it started and removes networks and folders. Safe to call twice. */
  close(): Promise<void>;
}
