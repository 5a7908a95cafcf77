/** Measures the outbox relay's throughput on a backlog, its commit-to-consumer latency and its query rate when idle. */
import { setTimeout as pause } from 'node:timers/promises';
import { announcer, enqueue, outboxTables, publishUnsent, relay } from '../../../src/patterns/local-message-table.ts';
import type { TestDatabase } from '../../../test/support/patterns/databases.ts';
import { digits, median, printTable, quantile, timed } from '../statistics.ts';
import type { Bank } from './bank.ts';

const messages = 20_000;
const batch = 1000;
const insertBacklog = `
INSERT INTO outbox (key, number, payload)
SELECT 'account-' || i % 1000, 1 + i / 1000, '{"id": "transfer-' || i || '", "cents": 17}' FROM generate_series(0, $1) AS i`;

/**
 * Prints the relay's results next to its goals.
 * @throws Error if a message is missing or out of order.
 */
export async function measureRelay(world: Bank): Promise<void> {
  const rounds = 5;
  const north = world.database('north');
  await north.query(outboxTables);
  const rates = await throughput(world, north, rounds);
  const delays = await latency(world, north);
  const queries = await idleQueries(world);
  const share = median(rates.map(({ relay, inTurn }) => relay / inTurn));
  const [own, others] = [rates.map(({ relay }) => relay), rates.map(({ inTurn }) => inTurn)].map((all) => median(all));
  process.stdout.write(`Outbox relay: ${messages} messages across 1000 keys, ${rounds} rounds\n`);
  printTable(
    ['', 'result', 'baseline', 'ratio', 'goal'],
    [
      [
        'messages per second',
        digits(own ?? 0, 0),
        `${digits(others ?? 0, 0)} (sequential read and publish)`,
        digits(share, 2),
        '≥ 0.9',
      ],
      [
        'commit to consumer, p50',
        `${digits(median(delays.delivery), 2)} ms`,
        `${digits(median(delays.commit), 2)} ms (plain commit)`,
        digits(median(delays.delivery) / median(delays.commit), 2),
        '≤ 3',
      ],
      ['commit to consumer, p99', `${digits(quantile(delays.delivery, 0.99), 2)} ms`, '', '', ''],
      ['queries in 10 s when idle', String(queries), '', '', '≤ 2'],
    ],
  );
}

/**
 * Measures the relay's throughput in messages per second. Also measures a baseline that simply reads and publishes each
 * batch.
 */
async function throughput(
  world: Bank,
  north: TestDatabase,
  rounds: number,
): Promise<{ readonly relay: number; readonly inTurn: number }[]> {
  const redis = await world.redis();
  const measured: { relay: number; inTurn: number }[] = [];
  for (let round = 0; round < rounds; round += 1) {
    await north.query('TRUNCATE outbox');
    await north.query(insertBacklog, [messages - 1]);
    await redis.del('relayed', 'in-turn');
    await north.query('VACUUM ANALYZE outbox');
    const inTurn = await rate(async () => {
      for (let from = 0; from < messages; from += batch) {
        const { rows } = await north.query<{ key: string; number: string; payload: string }>(
          'SELECT id, key, number, payload FROM outbox WHERE sent_at IS NULL ORDER BY id LIMIT $1 OFFSET $2',
          [batch, from],
        );
        const fields = rows.map(({ key, number, payload }) => ['key', key, 'number', number, 'payload', payload]);
        await Promise.all(fields.map((entry) => redis.xadd('in-turn', '*', ...entry)));
      }
    });
    const published = await rate(async () => {
      await north.session(async (session) => {
        await session.query('SET synchronous_commit = off');
        await publishUnsent(session, redis, { stream: 'relayed', batch });
      });
    });
    await inOrder(await redis.xrange('relayed', '-', '+'));
    measured.push({ relay: published, inTurn });
  }
  await redis.del('relayed', 'in-turn');
  return measured;
}

async function rate(work: () => Promise<void>): Promise<number> {
  return (messages / (await timed(work))) * 1000;
}

async function inOrder(entries: readonly [string, string[]][]): Promise<void> {
  const last = new Map<string, number>();
  for (const [, [, key = '', , number]] of entries) {
    if (Number(number) !== (last.get(key) ?? 0) + 1)
      throw new Error(`Messages for ${key} are out of order: ${number} followed ${last.get(key)}.`);
    last.set(key, Number(number));
  }
  if (entries.length !== messages) throw new Error(`${entries.length} of ${messages} messages were published.`);
}

/**
 * Sends one message at a time and measures its delivery latency. Timing starts when COMMIT returns and ends when the
 * consumer receives the message. Also times a plain single-row commit as a baseline.
 */
async function latency(world: Bank, north: TestDatabase): Promise<Record<'delivery' | 'commit', number[]>> {
  const database = world.database('north');
  await north.query('TRUNCATE outbox');
  const ends = new AbortController();
  const [publisher, reader] = [await world.redis(), await world.redis()];
  const listen = (channel: string, notify: () => void) => world.listen('north', channel, notify).then(() => () => {});
  const relaying = relay(world.database('north'), publisher, { stream: 'woken', listen, signal: ends.signal });
  const announce = announcer(database);
  const notify: number[] = [];
  const commit: number[] = [];
  for (let i = 0; i < 300; i += 1) {
    commit.push(await timed(() => database.query('UPDATE accounts SET balance = balance WHERE id = $1', [1 + i])));
    const arrives = reader.xread('BLOCK', 5000, 'STREAMS', 'woken', '$').then(() => performance.now());
    await pause(10);
    await database.transaction((session) => enqueue(session, `account-${i}`, '{}'));
    const committed = performance.now();
    announce();
    notify.push((await arrives) - committed);
  }
  ends.abort();
  await relaying;
  return { delivery: notify, commit };
}

async function idleQueries(world: Bank): Promise<number> {
  let queries = 0;
  const counted = world.database('north', (_, send) => {
    queries += 1;
    return send();
  });
  const ends = new AbortController();
  const relaying = relay(counted, await world.redis(), { stream: 'idle', signal: ends.signal });
  await pause(1000);
  const before = queries;
  await pause(10_000);
  const found = queries - before;
  ends.abort();
  await relaying;
  return found;
}
