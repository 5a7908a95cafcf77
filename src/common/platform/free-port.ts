/** Finds free ports on the loopback interface. */
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

/**
 * A range below the operating system's ephemeral ports. A server may take seconds to start listening, and an ephemeral
 * port could be assigned to another socket in the meantime.
 * Sources: https://docs.kernel.org/networking/ip-sysctl.html (ip_local_port_range, from 32768) and
 * http://support.microsoft.com/kb/929851 (from 49152)
 */
const portRange = { from: 20_000, to: 32_768 } as const;

/** Ports that were chosen but may not be bound yet. Servers that start in parallel must not get the same port. */
const chosen = new Set<number>();

/** Returns a free port on 127.0.0.1 and reserves it within this process for ten seconds. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(portRange.from, portRange.to);
    if (chosen.has(port)) continue;
    // Reserve the port before probing it, so that a concurrent call cannot choose it.
    chosen.add(port);
    setTimeout(() => chosen.delete(port), 10_000).unref();
    if (await isFree(port)) return port;
  }
}

/** Returns whether the port can be bound on 127.0.0.1. */
export function isFree(port: number): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const server = createServer();
  server.once('error', () => resolve(false));
  server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(true)));
  return promise;
}
