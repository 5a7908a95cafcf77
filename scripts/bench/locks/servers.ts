/** Runs the servers for the lock benchmarks as local processes. */
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServerExecutable } from '../../../src/servers/core/executable.ts';
import { servers } from '../../../src/servers/registry.ts';
import { ProcessRuntime } from '../../../src/servers/runtimes/processes/process-runtime.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { connect } from './contenders.ts';

const options = { signal: new AbortController().signal, progress: () => {}, log: () => {} };

/**
 * Runs ZooKeeper with its default settings. By default, ZooKeeper syncs writes to disk before responding and uses full
 * JIT compilation. The labs disable both features.
 */
const durableZooKeeper: ServerExecutable = {
  ...servers.zookeeper.executable,
  async prepare(folder, ...how) {
    const launch = await servers.zookeeper.executable.prepare(folder, ...how);
    // The last occurrence of a setting takes precedence.
    await appendFile(join(folder, 'zoo.cfg'), 'forceSync=yes\n');
    return { ...launch, args: launch.args.filter((flag) => !flag.startsWith('-XX:TieredStopAtLevel')) };
  },
};

export class Servers {
  readonly #runtime = new ProcessRuntime({ zookeeper: durableZooKeeper });

  /** Starts `count` Redis servers without persistence, so the benchmark measures round trips rather than the disk. */
  async redis(count: number): Promise<ServerNode[]> {
    const nodes = await Promise.all(
      Array.from({ length: count }, (_, i) => this.#runtime.start(`bench-redis-${count}-${i}`, 'redis', options)),
    );
    for (const { endpoint } of nodes) {
      const redis = await connect(endpoint);
      await redis.config('SET', 'appendonly', 'no');
      redis.disconnect();
    }
    return nodes;
  }

  zookeeper(): Promise<ServerNode> {
    return this.#runtime.start('bench-zookeeper', 'zookeeper', options);
  }

  close(): Promise<void> {
    return this.#runtime.close();
  }
}
