/**
 * Compares lock implementations. By default, it runs every part with every lock.
 * Usage: npm run bench:locks -- [--rounds 5] [--only redis-queue-lock] [uncontended] [handover] [quorum] [zookeeper]
 *
 * Absolute times depend on the machine, so compare only ratios within one run. Waking a process on another core is
 * slower than on the same core. To use a single core, run `taskset -c 0 npm run bench:locks`.
 */
import { parseArgs } from 'node:util';
import { exitWithUsage } from '../usage.ts';
import { contenders } from './locks/contenders.ts';
import { handover } from './locks/handover.ts';
import { quorum } from './locks/quorum.ts';
import { Servers } from './locks/servers.ts';
import { uncontended } from './locks/uncontended.ts';
import { zookeeper } from './locks/zookeeper.ts';

const { values, positionals } = parseArgs({
  options: { rounds: { type: 'string', default: '5' }, only: { type: 'string', multiple: true } },
  allowPositionals: true,
});
const rounds = Number(values.rounds);
const locks = contenders.filter(({ name }) => values.only?.includes(name) ?? true);
const servers = new Servers();

const parts: Readonly<Record<string, () => Promise<void>>> = {
  uncontended: async () => {
    const [redis] = await servers.redis(1);
    if (redis) await uncontended(redis.endpoint, locks, rounds);
  },
  handover: async () => {
    const [redis] = await servers.redis(1);
    for (const waiters of [2, 8, 32]) if (redis) await handover(redis.endpoint, waiters, locks, rounds);
  },
  quorum: async () => quorum(await servers.redis(5), rounds),
  zookeeper: async () => zookeeper((await servers.zookeeper()).endpoint, rounds),
};

const wanted = positionals.length > 0 ? positionals : Object.keys(parts);
const unknown = wanted.find((name) => !(name in parts));
if (unknown !== undefined || locks.length === 0 || !Number.isInteger(rounds) || rounds < 1) {
  exitWithUsage(`bench:locks -- [--rounds <n>] [--only <lock>]… [${Object.keys(parts).join('] [')}]`);
}
try {
  for (const name of wanted) await parts[name]?.();
} finally {
  await servers.close();
}
process.exit(0);
