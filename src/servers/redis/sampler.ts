/**
 * Samples the tracked keys on a Redis server, and runs two scans to discover new locks. The first scan looks for key
 * names that suggest a lock. The second scan looks for hashes, because Redisson stores locks as hashes with arbitrary
 * names. The scans advance independently, so a large number of hashes does not slow down the first scan.
 */
import { isUtf8 } from 'node:buffer';
import type { Redis } from 'ioredis';
import { text } from '../../common/text/text.ts';
import type { RedisEntry, RedisSample } from '../core/sample-types.ts';
import { inBatches, type Limitation, type Sampler, type SamplerOptions } from '../core/sampler.ts';
import type { SecureEndpoint } from '../core/tls-socket.ts';
import { isOlder } from '../core/versions.ts';
import { aclCommand, ReadCommands } from './sampler-commands.ts';
import { readEntry } from './sampler-entry.ts';
import { ServerLoad } from './sampler-load.ts';
import { deploymentOf, logIn } from './sampler-login.ts';
import { KeyScan, unthrottledKeys } from './sampler-scan.ts';
import { serverVersion } from './version.ts';

/**
 * The maximum number of keys in a small database. In attach mode, the second scan searches a small database for strings
 * as well as hashes.
 */
const smallDatabaseKeys = 500;
/**
 * Limits the scan load in the sandbox, which is sampled frequently. For example, if a scan finds twice this many
 * candidate keys, the next two samples skip the scan.
 */
const sandboxCandidatesPerSample = 50;
/**
 * The pause between the steps of a one-time scan. The sampler measures server load during the pause, so it pauses even
 * when the server is idle.
 */
const scanPauseMs = { idle: 50, busy: 170 } as const;

interface Database {
  readonly byName: KeyScan;
  readonly byType: KeyScan;
  /** The raw bytes of key names that are not UTF-8, such as those produced by Java serialization. */
  readonly binaryNames: Map<string, Buffer>;
  found: readonly Buffer[];
  samplesToSkip: number;
}

class RedisSampler implements Sampler {
  version = '';
  deployment: Sampler['deployment'];
  readonly #redis: Redis;
  readonly #commands: ReadCommands;
  readonly #endpoint: SecureEndpoint;
  readonly #options: SamplerOptions;
  readonly #databases = new Map<number, Database>();
  readonly #load = new ServerLoad();
  /** The number of keys in each database. */
  #sizes = new Map<number, number>();
  /** The state of a replica's link to its primary: 'up' or 'down'. */
  #replica: string | undefined;

  constructor(redis: Redis, endpoint: SecureEndpoint, options: SamplerOptions) {
    this.#redis = redis;
    this.#commands = new ReadCommands(redis);
    this.#endpoint = endpoint;
    this.#options = options;
  }

  get inFirstPass(): boolean {
    return [...this.#databases.values()].some(({ byName, byType }) => byName.inFirstPass || byType.inFirstPass);
  }

  get scanPauseMs(): number {
    return Math.max(scanPauseMs.idle, scanPauseMs.busy * (1 - this.#load.idleness));
  }

  async prepare(): Promise<void> {
    const commands = this.#commands;
    await this.#load.endPause(commands);
    if (!this.version) {
      const server = String((await commands.attempt('info', 'server')) ?? '');
      this.version = serverVersion(server);
      this.deployment = deploymentOf(server);
    }
    const replication = this.#options.mode === 'attach' ? await commands.attempt('info', 'replication') : '';
    if (this.deployment === 'sentinel') return;
    this.#replica = /^master_link_status:(\w+)/m.exec(String(replication))?.[1];
    const keyspace = await commands.attempt<Buffer>('info', 'keyspace');
    const lines = [...String(keyspace ?? '').matchAll(/^db(\d+):keys=(\d+)/gm)];
    this.#sizes = new Map(lines.map(([, index, keys]) => [Number(index), Number(keys)]));
    const indexes = this.#options.mode === 'sandbox' ? [...this.#sizes.keys()] : [Number(this.#endpoint.database ?? 0)];
    for (const index of this.#databases.keys()) if (!indexes.includes(index)) this.#databases.delete(index);
    for (const index of indexes) {
      await commands.select(index);
      if (!keyspace) this.#sizes.set(index, (await commands.attempt<number>('dbsize')) ?? 0);
      const database = this.#databases.get(index) ?? this.#newDatabase();
      this.#databases.set(index, database);
      database.found = await this.#scan(database, this.#sizes.get(index) ?? 0);
    }
  }

  async read(): Promise<RedisSample> {
    const tracked = Map.groupBy(this.#options.scope.tracked(), ({ database }) => database);
    const known: RedisEntry[] = [];
    const candidates: RedisEntry[] = [];
    for (const index of new Set([...tracked.keys(), ...this.#databases.keys()])) {
      const names = new Set(tracked.get(index)?.map(({ key }) => key));
      for (const entry of await this.#readDatabase(index, names)) {
        if (names.has(entry.key)) known.push(entry);
        else if (entry.type !== 'none') candidates.push(entry);
      }
    }
    const isLarge = [...this.#databases.keys()].some((index) => (this.#sizes.get(index) ?? 0) > unthrottledKeys);
    if (isLarge && this.#options.mode === 'attach') await this.#load.beginPause(this.#commands);
    return { kind: 'redis', entries: [...known, ...candidates] };
  }

  limitations(): Limitation[] {
    const limitations: Limitation[] = [];
    const add = (code: string, en: string, zhCn: string): void => void limitations.push({ code, text: text(en, zhCn) });
    const missing = this.#commands.missingRules;
    if (missing.length > 0) {
      const grant = aclCommand(this.#endpoint.user, missing);
      add(
        'partial-privileges',
        `Redis refused some reads, so locks or their details may be missing. Ask an administrator to run: ${grant}`,
        `Redis 拒绝了部分读取，锁或其详情可能不完整。请让管理员执行：${grant}`,
      );
    }
    // Slow scans do not matter in the sandbox, because the proxy reports new locks immediately.
    if (this.#options.mode === 'sandbox') return limitations;
    for (const [index, { byName, byType }] of this.#databases) {
      const size = this.#sizes.get(index) ?? 0;
      // Round to one significant digit so that the message does not change with every sample.
      const [names = 0, hashes = 0] = [byName, byType].map((scan) =>
        Math.max(1, Math.ceil(Number((scan.passMs(size) / 1000).toPrecision(1)))),
      );
      if (Math.max(names, hashes) > 2) {
        add(
          'slow-scan',
          `This database is scanned gradually to keep the load low. One pass takes about ${names} s for keys named like locks and ${hashes} s for other Redisson locks. A lock held for less time may be missed.`,
          `为降低负载，该数据库采用渐进式扫描：名称像锁的键扫描一轮约需 ${names} 秒，其他 Redisson 锁约需 ${hashes} 秒。持有时间更短的锁可能被漏掉。`,
        );
      }
      const others = [...this.#sizes.keys()].filter((other) => other !== index);
      if (others.length > 0) {
        add(
          'other-databases',
          `Only database ${index} is inspected. Other databases with keys: ${others.join(', ')}. To inspect one, end the URL with its number, such as /${others[0]}.`,
          `当前只检查 ${index} 号数据库。其他含有键的数据库：${others.join('、')}。如需检查，请在 URL 末尾写上编号，例如 /${others[0]}。`,
        );
      }
    }
    if (this.#replica) {
      add(
        'replica',
        `This server is a replica${this.#replica === 'down' ? ' that has lost its primary, so its locks may be out of date' : ''}. Waiters that subscribe on the primary are not shown.`,
        `该服务器是从库${this.#replica === 'down' ? '，且已与主库断开，锁的状态可能已过时' : ''}。看不到在主库上订阅的等待者。`,
      );
    }
    if (this.deployment === 'cluster' || this.#commands.wasRedirected) {
      add(
        'cluster-node',
        'This Redis Cluster node shows only the keys of its own shard. Inspect every primary to see all locks.',
        '该 Redis Cluster 节点只显示所在分片的键。要查看全部锁，请检查每个主节点。',
      );
    }
    return limitations;
  }

  async close(): Promise<void> {
    this.#redis.disconnect();
  }

  async #scan(database: Database, size: number): Promise<Buffer[]> {
    if (database.samplesToSkip > 0) {
      database.samplesToSkip -= 1;
      return [];
    }
    const attached = this.#options.mode === 'attach';
    // SCAN has no TYPE option before Redis 6.
    const filter = (attached && size <= smallDatabaseKeys) || isOlder(this.version, '6') ? [] : ['TYPE', 'hash'];
    const { idleness } = this.#load;
    const found = (
      await Promise.all([
        database.byName.step(this.#commands, idleness),
        database.byType.step(this.#commands, idleness, filter),
      ])
    ).flat();
    if (!attached) database.samplesToSkip = Math.floor(found.length / sandboxCandidatesPerSample);
    return found;
  }

  #newDatabase(): Database {
    const { scope, intervalMs } = this.#options;
    return {
      byName: new KeyScan((key) => ['declared', 'likely'].includes(scope.priority(key)), intervalMs),
      byType: new KeyScan((key) => scope.priority(key) === 'possible', intervalMs),
      binaryNames: new Map(),
      found: [],
      samplesToSkip: 0,
    };
  }

  async #readDatabase(database: number, tracked: ReadonlySet<string>): Promise<RedisEntry[]> {
    const { found = [], binaryNames = new Map<string, Buffer>() } = this.#databases.get(database) ?? {};
    for (const name of binaryNames.keys()) if (!tracked.has(name)) binaryNames.delete(name);
    for (const bytes of found) if (!isUtf8(bytes)) binaryNames.set(String(bytes), Buffer.from(bytes));
    // Skip a key with a binary name until the scan has returned the name's raw bytes. A lookup by the decoded name
    // would wrongly report the key as absent.
    const readable = [...tracked].filter((key) => !key.includes('\ufffd') || binaryNames.has(key));
    const keys = [...new Set([...readable, ...found.map(String)])];
    if (keys.length > 0) await this.#commands.select(database);
    const isSharded = this.deployment === 'cluster' && !isOlder(this.version, '7');
    return inBatches(keys, async (key) => {
      const probable = tracked.has(key) || this.#options.scope.priority(key) !== 'possible';
      const bytes = binaryNames.get(key) ?? Buffer.from(key);
      return { database, key, ...(await readEntry(this.#commands, bytes, probable, isSharded)) };
    });
  }
}

export async function openRedisSampler(endpoint: SecureEndpoint, options: SamplerOptions): Promise<Sampler> {
  return new RedisSampler(await logIn(endpoint), endpoint, options);
}
