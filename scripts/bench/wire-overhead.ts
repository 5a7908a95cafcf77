/** What it costs a command of a program that it is read on its way, and goes through a link: `npm run bench:wire`. */
import { Redis } from 'ioredis';
import pg from 'pg';
import { Link } from '../../src/network/link.ts';
import type { ClientLink } from '../../src/protocol/client-messages.ts';
import { ZooKeeperSession } from '../../src/servers/zookeeper/connection.ts';
import { processesRuntime, startOptions, uniqueId } from '../../test/contract/support/runtimes.ts';
import { relayed } from '../../test/support/wire-relay.ts';
import { quantile, timed } from './statistics.ts';

const rounds = 10_000;

interface Hand {
  ask(): Promise<unknown>;
  close(): Promise<unknown>;
}

const hands = {
  async redis({ host, port, password }: ClientLink): Promise<Hand> {
    const client = new Redis({ host, port, password });
    return { ask: () => client.set('lock', 'A', 'PX', 1000, 'NX'), close: () => client.quit() };
  },
  async postgres(link: ClientLink): Promise<Hand> {
    const client = new pg.Client(link);
    await client.connect();
    return { ask: () => client.query('SELECT $1::text', ['A']), close: () => client.end() };
  },
  async zookeeper(link: ClientLink): Promise<Hand> {
    const session = await ZooKeeperSession.open(link);
    return { ask: () => session.children('/'), close: () => session.close() };
  },
};

const { runtime } = processesRuntime();
for (const kind of ['redis', 'postgres', 'zookeeper'] as const) {
  const node = await runtime.start(uniqueId(kind), kind, startOptions());
  const link = await Link.open(kind, () => node.endpoint);
  const direct = { ...node.endpoint, kind };
  await relayed({ ...direct, port: link.port }, async (read) => {
    const ways = [
      { name: 'direct', hand: await hands[kind](direct), times: [] as number[] },
      { name: 'read', hand: await hands[kind](read), times: [] as number[] },
    ];
    for (let round = 0; round < rounds; round++) {
      for (const { hand, times } of ways) times.push(await timed(hand.ask));
    }
    for (const { name, hand, times } of ways) {
      const [p50, p99] = [0.5, 0.99].map((share) => quantile(times, share).toFixed(2));
      console.log(`${kind}, ${name}: p50 ${p50} ms, p99 ${p99} ms`);
      await hand.close();
    }
  }).finally(() => Promise.all([link.close(), node.stop()]));
}
