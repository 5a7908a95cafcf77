/** Measures the overhead of attaching to a Redis server that has a million keys. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Redis } from 'ioredis';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { connectRedis } from '../../../src/servers/redis/connection.ts';
import {
  inspectOnce,
  limitation,
  startOwnServer,
  whileAttached,
} from '../../../test/support/inspector/attached-server.ts';
import { mean, printTable } from '../statistics.ts';

const keys = 1_000_000;
const locks = 20;
const rounds = 8;
const roundMs = 3000;

interface Round {
  readonly perSecond: number;
  /** Requests per second of server CPU time. Other load on the machine affects this rate less than `perSecond`. */
  readonly perCpuSecond: number;
  /**
   * `serverShare` is the time that Redis spent on the Inspector's commands, and `inspectorShare` is the Inspector's own
   * CPU time. Both are fractions of the round's duration.
   */
  readonly serverShare: number;
  readonly inspectorShare: number;
}

async function cpuSeconds(admin: Redis): Promise<number> {
  const times = [...(await admin.info('cpu')).matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm)];
  return times.reduce((sum, [, seconds]) => sum + Number(seconds), 0);
}

/**
 * Measures one round. Pipelined GETs saturate the server, so any time that it spends on the Inspector's commands
 * reduces throughput.
 */
async function measure(admin: Redis, url: string): Promise<Round> {
  const serverCpuBefore = await cpuSeconds(admin);
  await admin.config('RESETSTAT');
  const [started, cpuBefore] = [performance.now(), process.cpuUsage()];
  const args = ['-u', url, '-q', '-n', '2000000000', '-c', '16', '-P', '32', 'GET', 'item:1'];
  await promisify(execFile)('redis-benchmark', args, { timeout: roundMs }).catch((error: { killed?: boolean }) => {
    if (!error.killed) throw error;
  });
  const statistics = [...(await admin.info('commandstats')).matchAll(/cmdstat_(\w+)\S*:calls=(\d+),usec=(\d+)/g)];
  const micros = (performance.now() - started) * 1000;
  const { user, system } = process.cpuUsage(cpuBefore);
  const sampling = statistics.filter(([, name = '']) => !['get', 'auth', 'config'].includes(name));
  const gets = Number(statistics.find(([, name]) => name === 'get')?.[2]);
  return {
    perSecond: (gets / micros) * 1e6,
    perCpuSecond: gets / ((await cpuSeconds(admin)) - serverCpuBefore),
    serverShare: sampling.reduce((sum, match) => sum + Number(match[3]), 0) / micros,
    inspectorShare: (user + system) / micros,
  };
}

async function compare(admin: Redis, url: string): Promise<void> {
  const alone: Round[] = [];
  const attached: Round[] = [];
  let pass = '';
  const variants = [
    async (): Promise<void> => void alone.push(await measure(admin, url)),
    (): Promise<void> =>
      whileAttached(url, async ({ inspector }) => {
        attached.push(await measure(admin, url));
        pass = limitation(inspector.snapshot(), 'slow-scan');
      }),
  ];
  for (let round = 0; round < rounds; round += 1) for (const variant of variants.reverse()) await variant();
  const row = (name: string, results: readonly Round[]): string[] => [
    name,
    mean(results, 'perSecond').toFixed(0),
    [Math.min, Math.max]
      .map((extreme) => extreme(...results.map(({ perSecond }) => perSecond)).toFixed(0))
      .join(' to '),
    (mean(results, 'perSecond') / mean(alone, 'perSecond')).toFixed(3),
    (mean(results, 'perCpuSecond') / mean(alone, 'perCpuSecond')).toFixed(3),
    `${(mean(results, 'serverShare') * 100).toFixed(1)}%`,
    `${(mean(results, 'inspectorShare') * 100).toFixed(1)}%`,
  ];
  printTable(
    [`${rounds} rounds`, 'GET/s', 'range', 'ratio', 'ratio by CPU time', 'Redis time in sampling', 'Inspector CPU'],
    [row('not attached', alone), row('attached', attached)],
  );
  console.log(pass);
}

export async function run(): Promise<void> {
  const server = await startOwnServer('redis', (args) => [
    ...args,
    '--enable-debug-command',
    'yes',
    '--appendonly',
    'no',
  ]);
  try {
    const admin = await connectRedis(server.endpoint, true);
    const url = connectionUrl('redis', server.endpoint);
    await admin.call('DEBUG', 'POPULATE', keys, 'item');
    for (let i = 0; i < locks; i += 1) await admin.set(`lock:${i}`, crypto.randomUUID(), 'EX', 600);
    await compare(admin, url).finally(() => admin.disconnect());
    const snapshot = await inspectOnce(url);
    console.log(`--once found ${snapshot.locks.length} of ${locks} locks in ${(snapshot.time / 1e9).toFixed(1)} s.`);
  } finally {
    await server.close();
  }
}
