/**
 * Idempotency keys stored in Redis. A request claims its key with `SET key NX PX`, runs its effect (the business
 * operation), and then replaces the claim with the response. This is fast and keeps duplicate requests away from the
 * database, but some failures can still cause a duplicate effect.
 *
 * Sources: `SET` with NX, https://redis.io/docs/latest/commands/set/. The status codes follow "The Idempotency-Key HTTP
 * Header Field", https://datatracker.ietf.org/doc/draft-ietf-httpapi-idempotency-key-header/
 *
 * Guarantees: each key takes effect at most once, whichever instances receive the request, and retries get the first
 * response. An effect that throws may still have been applied, for example if the response to COMMIT was lost, so
 * retries are rejected until `resolve` is called.
 *
 * Requirements: Redis keeps the key, no instance crashes, and no instance stays frozen or disconnected from Redis long
 * enough for its lease to expire. A slow effect is safe, because its claim is renewed while it runs. Retries arrive
 * within `keep`.
 *
 * Limits: the key and the effect are in different systems. If an instance crashes after the effect, a retry that
 * arrives after the lease expires runs the effect again. So does a retry after Redis has lost the key in a restart, an
 * eviction or a failover. If that is unacceptable, use a unique key in the database (`idempotency-key.ts`).
 *
 * Upgrades: an early version (70e1d91) stored entries under the request's raw key. See the `legacyKeys` option.
 */
import { createHash, randomUUID } from 'node:crypto';

/**
 * The Redis commands that {@link RedisIdempotencyKeys} needs. An ioredis `Redis` or `Cluster` client implements this
 * interface.
 */
export interface RedisCommands {
  set(key: string, value: string, px: 'PX', milliseconds: number, nx: 'NX'): Promise<'OK' | null>;
  get(key: string): Promise<string | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/** An HTTP-style response with a status code and a JSON-serializable body. */
export interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/** Options for {@link RedisIdempotencyKeys}. */
export interface RedisIdempotencyKeyOptions {
  /**
   * Lease duration of a claim in milliseconds (default: 30,000). The claim is renewed while the effect runs, for at
   * most `keep` milliseconds.
   */
  readonly lease?: number;
  /** Retention period for responses in milliseconds (default: one day). It must exceed the clients' retry window. */
  readonly keep?: number;
  /** Prefix for Redis key names, which keeps requests from accessing unrelated keys (default: 'idempotency:'). */
  readonly prefix?: string;
  /**
   * How to treat entries under the request's raw key. They have no scope, so calls with an `account` or a custom `prefix` never
   * use them.
   * - 'read' (default) honors them and never changes them.
   * - 'write' also stores new entries there if the name is free. Use it only while instances of the early version still serve
   *   requests, because it lets clients choose key names in Redis.
   * - 'ignore' saves one command. Use it in a new service, or `keep` ms after the last early instance has stopped.
   */
  readonly legacyKeys?: 'read' | 'write' | 'ignore';
  /**
   * Returns true if an error from the effect proves that nothing changed, which frees the key for a retry. A timeout or a lost
   * connection does not prove that. By default, every error leaves the outcome unknown.
   */
  readonly hadNoEffect?: (error: unknown) => boolean | Promise<boolean>;
}

/** Per-request options for {@link RedisIdempotencyKeys}. */
export interface AnswerOptions {
  /**
   * The caller's account, which scopes the key so that two accounts can use the same key. Take it from authentication,
   * not from a value that the request supplies.
   */
  readonly account?: string;
  /** A signal that stops the wait. An effect that has already started keeps running, and its response is stored. */
  readonly signal?: AbortSignal;
}

/** The value stored under a key, which holds either a claim or a response. */
interface Entry {
  readonly fingerprint: string;
  readonly claim?: string;
  readonly answer?: Answer;
}

/** Maximum length of an idempotency key. */
const longest = 255;

const defaultPrefix = 'idempotency:';

const unknownCode = 'outcome-unknown';

/** Renews the caller's claim or replaces it with the response, unless another request owns the key. Idempotent. */
const replaceClaim = `
local value = redis.call('get', KEYS[1])
if not value or value == ARGV[1] or value == ARGV[2] then
  return redis.call('set', KEYS[1], ARGV[2], 'PX', ARGV[3])
end
return false`;

/**
 * Reads a raw key if it has a TTL and its value looks like an entry. If given arguments, the script first tries to
 * claim the key.
 */
const legacyLookup = `
if ARGV[1] then redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) end
if redis.call('type', KEYS[1]).ok == 'string' and redis.call('pttl', KEYS[1]) >= 0
  and redis.call('getrange', KEYS[1], 0, 15) == '{"fingerprint":"' then
  return redis.call('get', KEYS[1])
end
return false`;

/** Deletes the key only if it still holds the caller's claim. */
const takeBack = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

/**
 * A handler that processes a request and returns its response. If it throws, retries are rejected unless `hadNoEffect`
 * returns true for the error.
 */
export type Effect<Request> = (request: Request) => Promise<Answer>;

/** The error thrown when an effect finishes after another request has taken over its expired claim. */
export class ClaimLost extends Error {
  override readonly name = 'ClaimLost';
  /** The result of this run of the effect. Retries get the other request's result. */
  readonly answer: Answer;

  constructor(answer: Answer) {
    super('Another request took over the idempotency key, so the effect may have run twice. Check for a duplicate.');
    this.answer = answer;
  }
}

/** Deduplicates requests by storing their idempotency keys and responses in Redis. */
export class RedisIdempotencyKeys<Request> {
  readonly #redis: RedisCommands;
  readonly #effect: Effect<Request>;
  readonly #lease: number;
  readonly #keep: number;
  readonly #prefix: string;
  readonly #legacyKeys: RedisIdempotencyKeyOptions['legacyKeys'];
  readonly #hadNoEffect: (error: unknown) => Promise<boolean>;

  constructor(
    redis: RedisCommands,
    effect: Effect<Request>,
    {
      lease = 30_000,
      keep = 86_400_000,
      prefix = defaultPrefix,
      legacyKeys = 'read',
      hadNoEffect,
    }: RedisIdempotencyKeyOptions = {},
  ) {
    refuseNodeRedis(redis);
    this.#redis = redis;
    this.#effect = effect;
    this.#lease = lease;
    this.#keep = keep;
    this.#prefix = prefix;
    this.#legacyKeys = prefix === defaultPrefix ? legacyKeys : 'ignore';
    this.#hadNoEffect = async (error) => (await hadNoEffect?.(error)) === true;
  }

  /**
   * Runs the effect for a new key, or returns the stored response for a retry. It can also return these statuses:
   * - 400: the key is missing or too long.
   * - 409: a request with this key is in progress. Retry later.
   * - 422: the key was used for a different request.
   * - 500 with `code: 'outcome-unknown'`: the effect threw in an earlier attempt. See {@link resolve}.
   * @throws the effect's error, a Redis error or the signal's reason. The request can be retried with the same key.
   * @throws ClaimLost if another request took over the key while the effect was running.
   */
  async answer(
    key: string | undefined,
    request: Request,
    { account = '', signal }: AnswerOptions = {},
  ): Promise<Answer> {
    if (typeof key !== 'string' || key === '' || key.length > longest) {
      return refusal(400, `The request needs an idempotency key of 1 to ${longest} characters.`);
    }
    signal?.throwIfAborted();
    const { name, raw } = this.#namesOf(key, account);
    return unlessAborted(signal, this.#answer(name, raw, request, signal));
  }

  /**
   * Records the real outcome of a request whose effect threw.
   * @param outcome the response for retries, or 'no-effect' to let a retry run the effect. Before passing 'no-effect', make
   *   sure that the failed attempt has ended: a COMMIT can still be running after its connection is lost
   * @returns false if the key has no unknown outcome. Running and completed requests are never changed
   */
  async resolve(
    key: string,
    outcome: Answer | 'no-effect',
    { account = '', signal }: AnswerOptions = {},
  ): Promise<boolean> {
    if (outcome !== 'no-effect' && typeof outcome?.status !== 'number') {
      throw new TypeError("The outcome must be a response or 'no-effect'.");
    }
    signal?.throwIfAborted();
    const { name, raw } = this.#namesOf(key, account);
    return unlessAborted(signal, this.#resolve(name, raw, outcome));
  }

  #namesOf(key: string, account: string): { name: string; raw: string | undefined } {
    const hasLegacy = this.#legacyKeys !== 'ignore' && account === '' && !key.includes(`${defaultPrefix}["`);
    // JSON keeps the account and the key apart, whatever characters they contain.
    return { name: `${this.#prefix}${JSON.stringify([account, key])}`, raw: hasLegacy ? key : undefined };
  }

  async #resolve(name: string, raw: string | undefined, outcome: Answer | 'no-effect'): Promise<boolean> {
    const stored = await this.#redis.get(name);
    if (stored === null) return false;
    const { fingerprint, answer } = JSON.parse(stored) as Entry;
    if ((answer?.body as { code?: unknown } | undefined)?.code !== unknownCode) return false;
    const settle = async (one: string): Promise<boolean> =>
      outcome === 'no-effect'
        ? Number(await this.#redis.eval(takeBack, 1, one, stored)) === 1
        : this.#replace([one], stored, JSON.stringify({ fingerprint, answer: outcome }), this.#keep);
    // Update the copy under the raw key first, so that an interrupted call can be retried.
    if (raw && JSON.stringify(await this.#legacyEntry(raw, fingerprint)) === stored) await settle(raw);
    return settle(name);
  }

  async #answer(name: string, raw: string | undefined, request: Request, signal?: AbortSignal): Promise<Answer> {
    const fingerprint = fingerprintOf(request);
    const id = randomUUID();
    const claim = JSON.stringify({ fingerprint, claim: id } satisfies Entry);
    const writesRaw = raw !== undefined && this.#legacyKeys === 'write' && !looksScoped(raw);
    let names = writesRaw ? [name, raw] : [name];
    const release = (): Promise<unknown> =>
      Promise.allSettled(names.map((one) => this.#redis.eval(takeBack, 1, one, claim)));
    try {
      const sent = performance.now();
      const claiming = this.#claim(name, claim);
      // This takes two commands, because the keys are in different cluster slots. Only the request that claimed the
      // scoped key may claim the raw key.
      const rawClaim = writesRaw && (await claiming) === claim ? claim : undefined;
      const [there, legacy] = await Promise.all([claiming, this.#legacyEntry(raw, fingerprint, rawClaim)]);
      if (legacy?.claim !== id) names = [name];
      const others = legacy && legacy.claim !== id ? [legacy] : [];
      if (there !== claim) return replay(there === null ? others : [JSON.parse(there), ...others], fingerprint);
      // If the response was slow, the claim may already have expired.
      const late = performance.now() - sent > this.#lease / 3;
      if (others.length > 0 || (late && !(await this.#replace(names, claim, claim, this.#lease)))) {
        await release();
        return replay(others, fingerprint);
      }
      signal?.throwIfAborted();
    } catch (error) {
      // The effect has not started, so release the claim. The release is queued behind any claim still in flight.
      void release();
      throw error;
    }
    const store = (answer: Answer): Promise<boolean> =>
      this.#store(names, claim, JSON.stringify({ fingerprint, answer } satisfies Entry));
    const stopRenewing = this.#repeat(() => this.#replace(names, claim, claim, this.#lease));
    let answer: Answer | undefined;
    let storing: Promise<boolean>;
    try {
      answer = await this.#effect(request);
      // Throws synchronously if JSON cannot represent the response.
      storing = store(answer);
    } catch (error) {
      const retryable = !answer && (await this.#hadNoEffect(error).catch(() => false));
      stopRenewing();
      await (retryable ? release() : store(unknownOutcome(id))).catch(() => {});
      throw error;
    }
    stopRenewing();
    if (!(await storing)) throw new ClaimLost(answer);
    return answer;
  }

  /** Replaces the claim with a response. After an error it keeps trying, because an expired claim allows a second effect. */
  #store(names: readonly string[], claim: string, entry: string): Promise<boolean> {
    const write = (): Promise<boolean> => this.#replace(names, claim, entry, this.#keep);
    return write().catch((error) => {
      const stop: () => void = this.#repeat(() => write().then(stop));
      throw error;
    });
  }

  /**
   * Calls `send` three times per lease period for at most `keep` milliseconds, ignoring errors.
   * @returns a function that stops the calls.
   */
  #repeat(send: () => Promise<unknown>): () => void {
    const deadline = performance.now() + this.#keep;
    const stop = (): void => clearInterval(timer);
    const tick = (): unknown => (performance.now() < deadline ? send().catch(() => {}) : stop());
    const timer = setInterval(tick, Math.min(this.#lease / 3, 2 ** 31 - 1)).unref();
    return stop;
  }

  /** Replaces the claim with `value` under each name. Returns false if another request owns any of the names. */
  async #replace(names: readonly string[], claim: string, value: string, ttl: number): Promise<boolean> {
    const replies = names.map((name) => this.#redis.eval(replaceClaim, 1, name, claim, value, String(ttl)));
    return (await Promise.all(replies)).every(Boolean);
  }

  /** Returns the entry under a raw key. The client chooses that key, so it may hold unrelated data. */
  async #legacyEntry(raw: string | undefined, fingerprint: string, claim?: string): Promise<Entry | undefined> {
    if (raw === undefined) return undefined;
    const args = claim ? [claim, String(this.#lease)] : [];
    const value = await this.#redis.eval(legacyLookup, 1, raw, ...args).catch((error) => {
      // The early version could not write a key that this user may not access.
      if (!(error instanceof Error && /^NOPERM.*key/.test(error.message))) throw error;
    });
    const entry = parseLegacy(value);
    if (!entry || !looksScoped(raw)) return entry;
    // The entry may belong to an account under another prefix, so do not reveal its response or repeat its effect.
    return entry.fingerprint === fingerprint ? { fingerprint } : undefined;
  }

  /**
   * Claims the key if it is free, and returns the key's current value. A failed SET can still mean that the claim
   * succeeded, because the client may have resent the command after a lost response.
   */
  async #claim(name: string, claim: string): Promise<string | null> {
    if ((await this.#redis.set(name, claim, 'PX', this.#lease, 'NX')) === 'OK') return claim;
    return this.#redis.get(name);
  }
}

/**
 * Returns the response for a key that another request has claimed. If there are no entries, the claim has just expired
 * and a retry can take the key.
 */
function replay(entries: readonly Entry[], fingerprint: string): Answer {
  const same = entries.filter((entry) => entry.fingerprint === fingerprint);
  if (entries.length > 0 && same.length === 0)
    return refusal(422, 'This idempotency key was used for another request.');
  const inProgress = refusal(409, 'A request with this idempotency key is in progress.');
  return same.find((entry) => entry.answer)?.answer ?? inProgress;
}

/** Returns whether a raw key ends in `["account","key"]`, as scoped keys do. */
function looksScoped(raw: string): boolean {
  return /\[".*",".*"\]$/s.test(raw);
}

/** Accepts only the exact format that the early version wrote. */
function parseLegacy(value: unknown): Entry | undefined {
  const format = /^\{"fingerprint":"[0-9a-f]{64}",("claim":"[0-9a-f-]{36}"|"answer":\{.*\})\}$/s;
  if (typeof value !== 'string' || !format.test(value)) return undefined;
  try {
    const entry = JSON.parse(value) as Entry;
    return Object.keys(entry).length === 2 && (entry.claim || typeof entry.answer?.status === 'number')
      ? entry
      : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Builds the response for an unknown outcome. It has the usual format, so earlier versions can replay it too. `attempt`
 * keeps a delayed `resolve` from matching a later failure.
 */
function unknownOutcome(attempt: string): Answer {
  const error =
    'An earlier request with this idempotency key failed and may have taken effect. Check its outcome before using a new key.';
  return { status: 500, body: { error, code: unknownCode, attempt } };
}

function refusal(status: number, error: string): Answer {
  return { status, body: { error } };
}

/** Returns a hash of the request that does not depend on the order of its fields. */
function fingerprintOf(request: unknown): string {
  const canonical = JSON.stringify(request, (_, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
  return createHash('sha256')
    .update(canonical ?? '')
    .digest('hex');
}

/**
 * Waits for `work`, unless the signal aborts first.
 * @throws the signal's reason if it aborts.
 */
function unlessAborted<T>(signal: AbortSignal | undefined, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal.reason);
    if (signal.aborted) giveUp();
    else signal.addEventListener('abort', giveUp);
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', giveUp));
  });
}

/**
 * Rejects node-redis clients, which have the same method names but silently ignore positional arguments such as `NX`.
 */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
