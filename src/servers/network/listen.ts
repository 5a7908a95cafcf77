import { type AddressInfo, connect, type Server } from 'node:net';

/** Starts listening on 127.0.0.1, by default on a random port, and returns the port. */
export async function listenOnLoopback(server: Server, port = 0): Promise<number> {
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(port, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

/** Returns whether a server is listening on an address. A frozen or busy server counts as listening. */
export async function isListening({ host, port }: { readonly host: string; readonly port: number }): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const socket = connect({ host, port });
  socket.once('connect', () => resolve(true));
  socket.once('error', () => resolve(false));
  socket.setTimeout(500, () => resolve(true));
  return promise.finally(() => socket.destroy());
}
