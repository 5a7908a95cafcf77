/**
 * Measures how much memory is retained after a million commands on distinct keys. Half of the commands operate on
 * locks, and the other half operate on cache entries.
 */
import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Redis } from 'ioredis';
import { Inspector } from '../../../src/inspector/inspector.ts';
import type { Connection } from '../../../src/inspector/traffic.ts';
import { testSandbox } from '../../../test/support/inspector/sandbox.ts';
import { digits, printTable } from '../statistics.ts';

const steps = 5;
const commandsPerStep = 200_000;
const commandsPerBatch = 200;

type Exchange = readonly [command: [string, ...string[]], reply: unknown];

function batch(): Exchange[] {
  return Array.from({ length: commandsPerBatch / 4 }, () => randomUUID()).flatMap((id): Exchange[] => [
    [['set', `lock:${id}`, id, 'NX', 'PX', '30000'], 'OK'],
    [['get', `cache:${id}`], null],
    [['set', `cache:${id}`, '{}', 'PX', '100'], 'OK'],
    [['del', `lock:${id}`], 1],
  ]);
}

async function measure(name: string, send: (exchanges: Exchange[]) => Promise<unknown>): Promise<string[]> {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  const sizes: number[] = [];
  for (let step = 0; step < steps; step++) {
    for (let sent = 0; sent < commandsPerStep; sent += commandsPerBatch) await send(batch());
    collect();
    await nextTurn();
    collect();
    const { heapUsed, external } = process.memoryUsage();
    sizes.push((heapUsed + external) / 2 ** 20);
  }
  return [name, ...sizes.map((size) => digits(size, 1)), digits((sizes.at(-1) ?? 0) / (sizes[0] ?? 0), 2)];
}

async function throughProxy(): Promise<string[]> {
  const sandbox = await testSandbox(['redis']);
  const redis = new Redis(sandbox.url('redis'));
  try {
    return await measure('sandbox', (exchanges) => redis.pipeline(exchanges.map(([command]) => command)).exec());
  } finally {
    redis.disconnect();
    await sandbox.close();
  }
}

/**
 * Sends commands directly to the Inspector, so that every command is analyzed. The proxy is bypassed because it would
 * skip some commands at this rate.
 */
function analysisAlone(): Promise<string[]> {
  const inspector = new Inspector({ mode: 'sandbox', runtime: '', patterns: { lockKeys: [], ignoreKeys: [] } });
  const connection: Connection = { server: 'redis', kind: 'redis', client: { id: 'bench' }, clientPort: 0 };
  inspector.addServer({ id: 'redis', kind: 'redis', address: '' });
  inspector.traffic.opened(connection);
  return measure('analysis, nothing skipped', (exchanges) => {
    for (const [[name, ...args], value] of exchanges) {
      const command = { connection, time: inspector.now(), operation: `redis.${name}`, key: args[0], args };
      inspector.traffic.command(command);
      inspector.traffic.reply(command, { time: inspector.now(), value });
    }
    return nextTurn();
  }).finally(() => inspector.close());
}

export async function run(): Promise<void> {
  const counts = Array.from({ length: steps }, (_, step) => `${((step + 1) * commandsPerStep) / 1000}k`);
  printTable(['MiB after commands', ...counts, 'last / first'], [await throughProxy(), await analysisAlone()]);
}
