import { type AddressInfo, connect, type Server } from 'node:net';

/** Starts listening on a random port on 127.0.0.1 and returns the port. */
export async function listenOnLoopback(server: Server): Promise<number> {
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(0, '127.0.0.1', resolve));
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
