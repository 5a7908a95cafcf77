/** Compares throughput through the sandbox proxy with a plain Node TCP relay, and with Toxiproxy if it is on the PATH. */
import { execFile, fork, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePort } from '../../../src/common/platform/free-port.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { exitWithUsage } from '../../usage.ts';
import { median } from '../statistics.ts';
import type { Listening } from './throughput-relay.ts';

interface Contender {
  readonly name: string;
  readonly port: number;
  /**
   * Whether to add an extra first run to each round and report it separately. The sandbox proxy behaves differently in
   * that run, because it fully decodes the first burst of commands after an idle period.
   */
  readonly hasBurst?: boolean;
  cpuMicroseconds?(): Promise<number>;
  stop(): void;
}

interface Workload {
  readonly name: string;
  run(endpoint: Endpoint): Promise<{ readonly perSecond: number; readonly count: number }>;
}

const execute = promisify(execFile);
const timeout = 120_000;

function redisWorkload(test: string, pipeline: number, count: number): Workload {
  const options = `-t ${test} -P ${pipeline}`;
  return {
    name: `redis-benchmark ${options}`,
    async run({ host, port, password = '' }) {
      const args = `-h ${host} -p ${port} -n ${count} -r 10000 --csv ${options}`.split(' ');
      const { stdout } = await execute('redis-benchmark', [...args, '-a', password], { timeout }).catch(
        (error: Error) => {
          throw new Error(error.message.replaceAll(password, '***'));
        },
      );
      return { perSecond: Number(/,"([\d.]+)"/.exec(stdout)?.[1]), count };
    },
  };
}

async function pgbench({ host, port, user, password, database }: Endpoint, options: string): Promise<string> {
  // Disable synchronous commit, because disk latency would mask the proxy's overhead.
  const env = {
    ...process.env,
    PGUSER: user,
    PGPASSWORD: password,
    PGDATABASE: database,
    PGOPTIONS: '-c synchronous_commit=off',
  };
  return (await execute('pgbench', `-h ${host} -p ${port} ${options}`.split(' '), { env, timeout })).stdout;
}

function postgresWorkload(options: string): Workload {
  return {
    name: `pgbench ${options}`,
    async run(endpoint) {
      const output = await pgbench(endpoint, `-n -c 8 -T 3 ${options}`);
      return {
        perSecond: Number(/tps = ([\d.]+)/.exec(output)?.[1]),
        count: Number(/processed: (\d+)/.exec(output)?.[1]),
      };
    },
  };
}

const workloads = {
  redis: [redisWorkload('set', 1, 40_000), redisWorkload('set', 16, 400_000), redisWorkload('get', 16, 400_000)],
  postgres: [postgresWorkload('-b tpcb-like'), postgresWorkload('-S -M prepared')],
};

async function nodeContender(name: string, mode: string, ...args: string[]): Promise<Contender & Listening> {
  const child = fork(join(import.meta.dirname, 'throughput-relay.ts'), [mode, ...args]);
  const receive = async <T>(): Promise<T> =>
    (await once(child, 'message', { signal: AbortSignal.timeout(timeout) }))[0];
  return {
    name,
    hasBurst: mode !== 'plain',
    ...(await receive<Listening>()),
    async cpuMicroseconds() {
      child.send('cpu');
      const { user, system } = await receive<NodeJS.CpuUsage>();
      return user + system;
    },
    stop: () => child.connected && child.disconnect(),
  };
}

async function toxiproxy({ host, port }: Endpoint): Promise<Contender> {
  const apiPort = await freePort();
  const child = spawn('toxiproxy-server', ['-host', host, '-port', String(apiPort)], { stdio: 'ignore' });
  const body = JSON.stringify({ name: 'benchmark', listen: `${host}:0`, upstream: `${host}:${port}` });
  for (let attempt = 0; attempt < 100; attempt++) {
    await sleep(100);
    const response = await fetch(`http://${host}:${apiPort}/proxies`, { method: 'POST', body }).catch(() => undefined);
    if (!response?.ok) continue;
    const { listen } = (await response.json()) as { listen: string };
    return { name: 'Toxiproxy', port: Number(listen.split(':').at(-1)), stop: () => child.kill() };
  }
  child.kill();
  throw new Error('Toxiproxy did not start within 10 seconds.');
}

/**
 * Compares each proxy with the first contender, which is the baseline. Proxies written in Node get a warm-up run. The
 * order of the contenders rotates between rounds.
 */
async function compare(
  workload: Workload,
  endpoint: Endpoint,
  contenders: readonly Contender[],
  rounds: number,
): Promise<void> {
  const results = contenders.map((contender) => ({
    ...contender,
    rates: [] as number[],
    burstRates: [] as number[],
    costs: [] as number[],
  }));
  for (const { port, cpuMicroseconds } of results) if (cpuMicroseconds) await workload.run({ ...endpoint, port });
  for (let round = 0; round < rounds; round++) {
    const first = round % results.length;
    for (const { port, hasBurst, cpuMicroseconds, rates, burstRates, costs } of [
      ...results.slice(first),
      ...results.slice(0, first),
    ]) {
      if (hasBurst) burstRates.push((await workload.run({ ...endpoint, port })).perSecond);
      const before = (await cpuMicroseconds?.()) ?? 0;
      const { perSecond, count } = await workload.run({ ...endpoint, port });
      rates.push(perSecond);
      if (cpuMicroseconds) costs.push(((await cpuMicroseconds()) - before) / count);
    }
  }
  const printRow = (name: string, rates: readonly number[], costs: readonly number[]): void => {
    const ratios = rates.map((rate, round) => rate / Number(results[0]?.rates[round]));
    const ratio = `${median(ratios).toFixed(2)} (${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})`;
    const cost = costs.length > 0 ? median(costs).toFixed(2) : '';
    console.log(`| ${workload.name} | ${name} | ${Math.round(median(rates))} | ${ratio} | ${cost} |`);
  };
  for (const { name, hasBurst, rates, burstRates, costs } of results) {
    if (hasBurst) printRow(`${name}, first run after a pause`, burstRates, []);
    printRow(hasBurst ? `${name}, sustained` : name, rates, costs);
  }
}

/** @param filter selects the workloads whose names contain this text */
export async function run(filter = '', rounds = 3): Promise<void> {
  const isChosen = ({ name }: Workload): boolean => name.includes(filter);
  const all = Object.values(workloads).flat();
  if (!all.some(isChosen))
    exitWithUsage(
      `bench:inspector -- throughput=<part of a name>\nWorkloads: ${all.map(({ name }) => name).join(', ')}`,
    );
  const hasToxiproxy = spawnSync('toxiproxy-server', ['-version']).status === 0;
  if (!hasToxiproxy) console.log('toxiproxy-server is not on the PATH, so Toxiproxy is not measured.');
  console.log(`Medians of ${rounds} interleaved rounds. The sandbox proxy's target is a ratio of 0.70.\n`);
  console.log('| Workload | Through | Per second | Ratio to plain relay (range) | Relay CPU per operation, µs |');
  console.log('| --- | --- | --- | --- | --- |');
  for (const kind of ['redis', 'postgres'] as const) {
    const chosen = workloads[kind].filter(isChosen);
    if (chosen.length === 0) continue;
    const sandbox = await nodeContender('sandbox proxy', kind);
    const { server } = sandbox;
    const contenders: Contender[] = [sandbox];
    try {
      if (kind === 'postgres') await pgbench(server, '-i -q -s 4');
      contenders.unshift(await nodeContender('plain relay', 'plain', String(server.port)));
      if (hasToxiproxy) contenders.push(await toxiproxy(server));
      for (const workload of chosen) await compare(workload, server, contenders, rounds);
    } finally {
      for (const contender of contenders) contender.stop();
    }
  }
}
