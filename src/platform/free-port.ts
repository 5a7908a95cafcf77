/** Ports of loopback. */
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

/**
 * Below the ports that systems give to connections, and to whoever takes any: a server may need seconds until it listens, and
 * would find its own taken. Sources: https://docs.kernel.org/networking/ip-sysctl.html (ip_local_port_range, from 32768), and
 * http://support.microsoft.com/kb/929851 (from 49152)
 */
const portRange = { from: 20_000, to: 32_768 } as const;

/** Chosen but perhaps not listened on yet: two servers that start side by side must not get the same one. */
const chosen = new Set<number>();

/** A port of 127.0.0.1 that nobody listens on, not given to anybody else of this process in the next seconds. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(portRange.from, portRange.to);
    if (chosen.has(port)) continue;
    // Before it is looked at: whoever asks meanwhile must not get it.
    chosen.add(port);
    setTimeout(() => chosen.delete(port), 10_000).unref();
    if (await isFree(port)) return port;
  }
}

/** Whether nobody listens on this port of 127.0.0.1. */
export function isFree(port: number): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const server = createServer();
  server.once('error', () => resolve(false));
  server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(true)));
  return promise;
}
