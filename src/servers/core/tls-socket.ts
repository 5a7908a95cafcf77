/** Plain and TLS connections to a server. */
import { connect, isIP, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import type { Endpoint } from './admin.ts';

export interface TlsSettings {
  /** PEM text, as are `cert` and `key`. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly verify: 'nothing' | 'issuer' | 'issuer-and-host';
}

export interface SecureEndpoint extends Endpoint {
  /** False also overrides the driver's environment variables, such as PGSSLMODE. */
  readonly tls?: TlsSettings | false;
}

export function tlsOptions(host: string, { verify, ...certificates }: TlsSettings): ConnectionOptions {
  return {
    ...certificates,
    host,
    rejectUnauthorized: verify !== 'nothing',
    ...(isIP(host) ? {} : { servername: host }),
    ...(verify === 'issuer-and-host' ? {} : { checkServerIdentity: () => undefined }),
  };
}

/** Opens a socket, and calls `onReady` once it is connected and any TLS certificate has been accepted. */
export function openSocket({ host, port, tls }: SecureEndpoint, onReady: () => void): Socket {
  const socket = tls ? connectTls({ ...tlsOptions(host, tls), port }, onReady) : connect({ host, port }, onReady);
  return socket.setNoDelay();
}
