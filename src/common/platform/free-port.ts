/** Finds free ports on the loopback interface. */
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';
import getPort from 'get-port';

/**
 * A range below the operating system's ephemeral ports. A server may take seconds to start listening, and an ephemeral
 * port could be assigned to another socket in the meantime.
 * Sources: https://docs.kernel.org/networking/ip-sysctl.html (ip_local_port_range, from 32768) and
 * http://support.microsoft.com/kb/929851 (from 49152)
 */
const portRange = { from: 20_000, to: 32_768 } as const;

/** Returns a free port on 127.0.0.1, and reserves it within this process for at least 15 seconds. */
export function freePort(): Promise<number> {
  // Random candidates keep several processes from choosing the same port.
  const port = Array.from({ length: 100 }, () => randomInt(portRange.from, portRange.to));
  return getPort({ host: '127.0.0.1', port });
}

/** Returns whether the port can be bound on 127.0.0.1. */
export function isFree(port: number): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const server = createServer();
  server.once('error', () => resolve(false));
  server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(true)));
  return promise;
}
