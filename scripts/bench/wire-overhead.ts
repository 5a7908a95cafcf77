/** Measures the latency that the tracing relay and a link add to a program's commands: `npm run bench:wire`. */
import { Redis } from 'ioredis';
import pg from 'pg';
import type { ClientLink } from '../../src/common/protocol/client-messages.ts';
import { Link } from '../../src/servers/network/link.ts';
import { ZooKeeperSession } from '../../src/servers/zookeeper/connection.ts';
import { processesRuntime, startOptions, uniqueId } from '../../test/contract/support/runtimes.ts';
import { relayed } from '../../test/support/servers/wire-relay.ts';
import { quantile, timed } from './statistics.ts';

const rounds = 10_000;

interface BenchClient {
  request(): Promise<unknown>;
  close(): Promise<unknown>;
}

const connectors = {
  async redis({ host, port, password }: ClientLink): Promise<BenchClient> {
    const client = new Redis({ host, port, password });
    return { request: () => client.set('lock', 'A', 'PX', 1000, 'NX'), close: () => client.quit() };
  },
  async postgres(link: ClientLink): Promise<BenchClient> {
    const client = new pg.Client(link);
    await client.connect();
    return { request: () => client.query('SELECT $1::text', ['A']), close: () => client.end() };
  },
  async zookeeper(link: ClientLink): Promise<BenchClient> {
    const session = await ZooKeeperSession.open(link);
    return { request: () => session.children('/'), close: () => session.close() };
  },
};

const { runtime } = processesRuntime();
for (const kind of ['redis', 'postgres', 'zookeeper'] as const) {
  const node = await runtime.start(uniqueId(kind), kind, startOptions());
  const link = await Link.open(kind, () => node.endpoint);
  const direct = { ...node.endpoint, kind };
  await relayed({ ...direct, port: link.port }, async (read) => {
    const routes = [
      { name: 'direct', client: await connectors[kind](direct), times: [] as number[] },
      { name: 'traced', client: await connectors[kind](read), times: [] as number[] },
    ];
    for (let round = 0; round < rounds; round++) {
      for (const { client, times } of routes) times.push(await timed(client.request));
    }
    for (const { name, client, times } of routes) {
      const [p50, p99] = [0.5, 0.99].map((share) => quantile(times, share).toFixed(2));
      console.log(`${kind}, ${name}: p50 ${p50} ms, p99 ${p99} ms`);
      await client.close();
    }
  }).finally(() => Promise.all([link.close(), node.stop()]));
}
