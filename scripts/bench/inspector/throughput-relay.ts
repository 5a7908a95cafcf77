/**
 * Runs one proxy for the throughput benchmark in a separate process. Pass `plain <target port>` for a plain TCP relay,
 * or `<kind>` for a sandbox with one server of that kind.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import type { InspectedKind } from '../../../src/common/protocol/inspector/records.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { withPostgres } from '../../../src/servers/postgres/connection.ts';
import { withRedis } from '../../../src/servers/redis/connection.ts';
import { testSandbox } from '../../../test/support/inspector/sandbox.ts';

export interface Listening {
  readonly port: number;
  /** The server that the proxy forwards to. */
  readonly server: Endpoint;
}

const [mode, targetPort] = process.argv.slice(2);
const host = '127.0.0.1';

async function plainRelay(): Promise<Listening> {
  const target = { host, port: Number(targetPort) };
  const listener = createServer({ noDelay: true }, (client) => {
    const server = connect({ ...target, noDelay: true }).on('error', () => client.destroy());
    client.on('error', () => server.destroy());
    client.pipe(server).pipe(client);
  });
  await once(listener.listen(0, host), 'listening');
  process.on('disconnect', () => process.exit());
  return { port: (listener.address() as AddressInfo).port, server: target };
}

async function sandboxProxy(kind: InspectedKind): Promise<Listening> {
  const sandbox = await testSandbox([kind]);
  process.on('disconnect', () => sandbox.close().finally(() => process.exit()));
  // The editor receives each batch in serialized form.
  sandbox.inspector.subscribe((events) => JSON.stringify(events));
  const { port, username, password, pathname } = new URL(sandbox.url(kind));
  const proxy = { host, port: Number(port), user: username, password, database: pathname.slice(1) };
  const serverPort =
    kind === 'redis'
      ? await withRedis(proxy, async (redis) => /tcp_port:(\d+)/.exec(await redis.info('server'))?.[1])
      : await withPostgres(proxy, async (client) => (await client.query('SHOW port')).rows[0].port);
  return { port: proxy.port, server: { ...proxy, port: Number(serverPort) } };
}

process.on('message', () => process.send?.(process.cpuUsage()));
process.send?.(await (mode === 'plain' ? plainRelay() : sandboxProxy(mode as InspectedKind)));
