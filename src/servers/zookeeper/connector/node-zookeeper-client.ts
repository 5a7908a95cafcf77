/** Types and loading for `node-zookeeper-client` 1.1.3, which has no type declarations. */
import type { Socket } from 'node:net';

export interface RawStat {
  /** The transaction that created the node. */
  readonly czxid: Buffer;
  readonly mzxid: Buffer;
  readonly version: number;
  /** Creation time in milliseconds since the epoch. */
  readonly ctime: Buffer;
  /** The ID of the session that owns the node. For a persistent node, all bytes are zero. */
  readonly ephemeralOwner: Buffer;
  readonly dataLength: number;
  readonly numChildren: number;
}
/** A watch callback, which is called at most once. */
export type RawWatch = (event: { readonly type: number; readonly name: string; readonly path: string }) => void;
export interface RawError {
  readonly code: number;
}
export type Done<T extends unknown[]> = (error: RawError | null, ...results: T) => void;

/** A queued request. The library assigns the xid and encodes the request just before sending it. */
export interface RawRequest {
  readonly header: { readonly type: number; xid: number };
  toBuffer(): Buffer;
}

export interface RawClient {
  connect(): void;
  close(): void;
  on(event: 'connected' | 'disconnected' | 'expired', listener: () => void): void;
  once(event: 'connected' | 'disconnected', listener: () => void): void;
  removeAllListeners(event: 'connected' | 'disconnected' | 'expired'): void;
  addAuthInfo(scheme: string, auth: Buffer): void;
  getSessionId(): Buffer;
  getSessionTimeout(): number;
  create(path: string, data: Buffer, mode: number, done: Done<[string]>): void;
  remove(path: string, version: number, done: Done<[]>): void;
  exists(path: string, watch: RawWatch | undefined, done: Done<[RawStat | null]>): void;
  getData(path: string, watch: RawWatch | undefined, done: Done<[Buffer | undefined, RawStat]>): void;
  setData(path: string, data: Buffer, version: number, done: Done<[RawStat]>): void;
  getChildren(path: string, watch: RawWatch | undefined, done: Done<[string[]]>): void;
  readonly connectionManager: {
    socket?: Socket;
    pendingBuffer: Buffer | null;
    connectTimeoutHandler?: NodeJS.Timeout;
    connect(): void;
    queue(request: RawRequest, done: Done<[unknown]>): void;
    setState(state: number): void;
    onSocketConnected(): void;
    onSocketData(chunk: Buffer): void;
    onSocketDrain(): void;
    onSocketClosed(): void;
  };
}

interface RawModule {
  createClient(address: string, options: { sessionTimeout: number; spinDelay: number; retries: number }): RawClient;
}

export async function loadClientFactory(): Promise<(address: string, sessionTimeout: number) => RawClient> {
  // The cast keeps the compiler from looking for type declarations.
  const module = ((await import('node-zookeeper-client' as string)) as { default: RawModule }).default;
  return (address, sessionTimeout) => module.createClient(address, { sessionTimeout, spinDelay: 50, retries: 0 });
}
