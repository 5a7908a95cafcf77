/**
 * Proxies a run's connections to an external server. The proxy makes it possible to distinguish lab traffic from other
 * applications' traffic.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { within } from '../../common/platform/timeouts.ts';
import type { Address } from '../network/link.ts';
import { listenOnLoopback } from '../network/listen.ts';

/** Callbacks that inspect the traffic on one connection. If a callback throws, the connection is closed. */
export interface Tap {
  /** Runs before any of the client's bytes are forwarded. */
  handshake?(server: Socket): Promise<void>;
  request?(bytes: Buffer): void;
  reply?(bytes: Buffer): void;
  /**
   * Returns whether a response is pending. While a response is pending, the server connection stays open even if the
   * client disconnects.
   */
  awaitsReply?(): boolean;
  serverEnded?(): void;
}

export interface Relay {
  readonly address: Address;
  /** Disconnects the clients, and gives the server up to `graceMs` to finish their last requests. */
  close(graceMs: number): Promise<void>;
}

export async function openRelay({ host, port }: Address, newTap: () => Tap): Promise<Relay> {
  const clients = new Set<Socket>();
  const servers = new Set<Socket>();
  const listener = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    const server = connect({ host, port, noDelay: true });
    clients.add(client.once('close', () => clients.delete(client)));
    servers.add(server.once('close', () => servers.delete(server)));
    forward(client, server, newTap()).catch((error: Error) => server.destroy(error));
  });
  return {
    address: { host: '127.0.0.1', port: await listenOnLoopback(listener) },
    async close(graceMs) {
      listener.close();
      for (const client of clients) client.destroy();
      const closed = Promise.allSettled([...servers].map((server) => once(server, 'close')));
      await within(graceMs, closed).catch(() => {});
      for (const server of servers) server.destroy();
    },
  };
}

async function forward(client: Socket, server: Socket, tap: Tap): Promise<void> {
  // The 'close' event follows, and is handled below.
  client.on('error', () => {});
  server.on('error', () => client.destroy()).once('end', () => tap.serverEnded?.());
  await tap.handshake?.(server);
  const endIfDone = (): void => {
    if (client.destroyed) server.unpipe(client).resume();
    if (!client.readable && !tap.awaitsReply?.()) server.end();
  };
  const observe = (method: 'request' | 'reply') => (bytes: Buffer) => {
    try {
      tap[method]?.(bytes);
    } catch (error) {
      server.destroy(error as Error);
    }
  };
  client.on('data', observe('request')).pipe(server, { end: false });
  server.on('data', observe('reply')).pipe(client);
  server.on('data', endIfDone);
  client.once('end', endIfDone).once('close', endIfDone);
  endIfDone();
}
