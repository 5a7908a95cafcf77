/** Resets and ages an application's Redis data, in every database. Cached scripts and subscriptions are kept. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import type { Endpoint } from '../core/admin.ts';
import type { AppData } from '../core/app-data.ts';
import { connectRedis } from './connection.ts';
import { age } from './time-skip.ts';

/** Wraps Lua code so that it runs in each database that has keys, and can add its results to `found`. */
const inEachDatabase = (code: string): string => `
local found = {}
for db in string.gmatch(redis.call('info', 'keyspace'), 'db(%d+):') do
  redis.call('select', db);
  (function() ${code} end)()
end
return found`;

const forEachKey = (code: string): string =>
  inEachDatabase(`for _, key in ipairs(redis.call('keys', '*')) do local ttl = redis.call('pttl', key) ${code} end`);

const dump = forEachKey(`found[#found + 1] = {db, key, math.max(ttl, 0), redis.call('dump', key)}`);
const listExpiring = forEachKey('if ttl > 0 then found[#found + 1] = {key, ttl} end');

type SavedKey = [database: Buffer, key: Buffer, ttl: number, value: Buffer];

export class RedisData implements AppData {
  readonly #endpoint: Endpoint;
  #client: Promise<Redis> | undefined;
  #saved: SavedKey[] = [];
  #scenario: SavedKey[] | undefined;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  async save(): Promise<void> {
    this.#saved = (await (await this.#connect()).callBuffer('eval', dump, 0)) as SavedKey[];
  }

  async saveScenario(): Promise<boolean> {
    this.#scenario = (await (await this.#connect()).callBuffer('eval', dump, 0)) as SavedKey[];
    return true;
  }

  dropScenario(): void {
    this.#scenario = undefined;
  }

  async restore(): Promise<void> {
    const redis = await this.#connect();
    const saved = this.#scenario ?? this.#saved;
    if (saved.length === 0) return void (await redis.flushall('ASYNC'));
    // In a transaction, a consumer that is blocked on a stream never sees the stream disappear.
    const transaction = redis.multi().flushall('ASYNC');
    for (const [database, key, ttl, value] of saved) transaction.select(String(database)).restore(key, ttl, value);
    const error = (await transaction.exec())?.find(([failure]) => failure)?.[0];
    if (error) throw error;
  }

  async expiring(): Promise<Map<string, number>> {
    return new Map((await (await this.#connect()).eval(listExpiring, 0)) as [string, number][]);
  }

  async age(ms: number): Promise<void> {
    await (await this.#connect()).eval(inEachDatabase(age), 0, ms);
    // The keys that are due have 1 ms left. Reading them afterward makes Redis expire them.
    await delay(3);
    await this.expiring();
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#client?.then((redis) => redis.disconnect())]);
  }

  #connect(): Promise<Redis> {
    this.#client ??= connectRedis(this.#endpoint, true);
    return this.#client;
  }
}
