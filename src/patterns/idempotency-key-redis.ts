/**
 * Idempotency keys stored in Redis. A request claims its key with `SET key NX PX`, runs its effect (the business
 * operation), and then replaces the claim with the response. This approach is fast and keeps duplicate requests away
 * from the database, but some failures can still cause a duplicate effect.
 *
 * Sources: `SET` with NX, https://redis.io/docs/latest/commands/set/. The status codes follow "The Idempotency-Key HTTP
 * Header Field", https://datatracker.ietf.org/doc/draft-ietf-httpapi-idempotency-key-header/
 *
 * Guarantees: the effect runs at most once per key, even across instances, and retries get the original response. An
 * effect that throws may still have been applied, for example if the response to COMMIT was lost. Retries are then
 * rejected until `resolve` is called.
 *
 * Requirements: Redis must not lose the key, and instances must not crash. An instance must not stay frozen or
 * disconnected from Redis until its lease expires. A slow effect is safe, because its claim is renewed while it runs.
 * Retries must arrive within `keep` milliseconds. Instances that store keys without an account must stop before
 * instances that pass one start. A retry of their requests then gets status 409, and does not run again.
 *
 * Limits: the key and the effect are in different systems. If an instance crashes after the effect, a retry that
 * arrives after the lease expires runs the effect again. The same happens if Redis loses the key in a restart, eviction
 * or failover. If duplicates are unacceptable, use a unique key in the database (`idempotency-key.ts`).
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
   * Whether to spend one more command per request on rejecting retries whose entries still need `redis-migration.ts`
   * (default: 'read'). Use 'ignore' in a new service, or after the migration. A custom `prefix` implies it.
   */
  readonly legacyKeys?: 'read' | 'ignore';
  /**
   * Returns true if an error proves that the effect changed nothing. The key is then released for a retry. Return false
   * for timeouts and lost connections. By default, the outcome is treated as unknown after any error.
   */
  readonly hadNoEffect?: (error: unknown) => boolean | Promise<boolean>;
}

/** Per-request options for {@link RedisIdempotencyKeys}. */
export interface AnswerOptions {
  /**
   * The authenticated caller's account, never an unverified value from the request. Keys are scoped by account, so two
   * accounts can use the same key. Pass null only if every caller may see every response.
   */
  readonly account: string | number | null;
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

/** Renews a claim or stores the response. The script is idempotent, and never overwrites another request's entry. */
const replaceClaim = `
local value = redis.call('get', KEYS[1])
if not value or value == ARGV[1] or value == ARGV[2] then
  return redis.call('set', KEYS[1], ARGV[2], 'PX', ARGV[3])
end
return false`;

/** Returns whether a key's value starts with ARGV[1]. Clients choose unprefixed keys, so the key can have any type. */
const startsWithScript = `
return redis.call('type', KEYS[1]).ok == 'string' and redis.call('getrange', KEYS[1], 0, #ARGV[1] - 1) == ARGV[1]`;

/** Deletes the key only if it still holds the caller's claim. */
const releaseScript = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

/**
 * A handler that processes a request and returns its response. If the handler throws, retries are rejected by default.
 * Use the `hadNoEffect` option to allow retries after specific errors.
 */
export type Effect<Request> = (request: Request) => Promise<Answer>;

/** The error thrown when an effect finishes after another request has taken over its expired claim. */
export class ClaimLost extends Error {
  override readonly name = 'ClaimLost';
  /** This request's response. Retries receive the response from the request that took over the key. */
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
  readonly #checksUnprefixed: boolean;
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
    if (legacyKeys !== 'read' && legacyKeys !== 'ignore') {
      throw new TypeError("legacyKeys must be 'read' or 'ignore'. To upgrade from 0.3.0, call migrateRedisKeys.");
    }
    this.#redis = redis;
    this.#effect = effect;
    this.#lease = lease;
    this.#keep = keep;
    this.#prefix = prefix;
    this.#checksUnprefixed = prefix === defaultPrefix && legacyKeys === 'read';
    this.#hadNoEffect = async (error) => (await hadNoEffect?.(error)) === true;
  }

  /**
   * Runs the effect for a new key, or returns the stored response for a retry. It can also return these statuses:
   * - 400: the key is missing or too long.
   * - 409: a request with this key is in progress. Retry later.
   * - 409 with `code: 'owner-unknown'`: the same key and request were stored without an account, or still need
   *   `redis-migration.ts`.
   * - 422: the key was used for a different request.
   * - 500 with `code: 'outcome-unknown'`: the effect threw in an earlier attempt. See {@link resolve}.
   * @throws the effect's error, a Redis error or the signal's reason. The request can be retried with the same key.
   * @throws ClaimLost if another request took over the key while the effect was running.
   * @throws TypeError if `account` is missing or invalid.
   */
  async answer(key: string | undefined, request: Request, options: AnswerOptions): Promise<Answer> {
    checkAccount(options?.account);
    if (typeof key !== 'string' || key === '' || key.length > longest) {
      return refusal(400, `The request needs an idempotency key of 1 to ${longest} characters.`);
    }
    options.signal?.throwIfAborted();
    return unlessAborted(options.signal, this.#answer(key, request, options));
  }

  /**
   * Records the actual outcome of a request whose effect threw an error.
   * @param outcome the response to return to retries, or 'no-effect' to let a retry run the effect. Before passing
   * 'no-effect', make sure that the failed attempt has ended. A COMMIT can keep running after its connection is lost.
   * @returns false if the key is not marked as 'outcome-unknown'. Running and completed requests are never changed.
   */
  async resolve(key: string, outcome: Answer | 'no-effect', options: AnswerOptions): Promise<boolean> {
    checkAccount(options?.account);
    if (outcome !== 'no-effect' && typeof outcome?.status !== 'number') {
      throw new TypeError("The outcome must be a response or 'no-effect'.");
    }
    options.signal?.throwIfAborted();
    return unlessAborted(options.signal, this.#resolve(this.#nameOf(key, options.account), outcome));
  }

  #nameOf(key: string, account: AnswerOptions['account']): string {
    // JSON encoding gives each account and key pair a distinct name, even if they contain special characters.
    return `${this.#prefix}${JSON.stringify([account ?? '', key])}`;
  }

  async #resolve(name: string, outcome: Answer | 'no-effect'): Promise<boolean> {
    const stored = await this.#redis.get(name);
    if (stored === null) return false;
    const { fingerprint, answer } = JSON.parse(stored) as Entry;
    if ((answer?.body as { code?: unknown } | undefined)?.code !== unknownCode) return false;
    if (outcome === 'no-effect') return Number(await this.#redis.eval(releaseScript, 1, name, stored)) === 1;
    return this.#replace(name, stored, JSON.stringify({ fingerprint, answer: outcome }), this.#keep);
  }

  async #answer(key: string, request: Request, { account, signal }: AnswerOptions): Promise<Answer> {
    const name = this.#nameOf(key, account);
    const fingerprint = fingerprintOf(request);
    const id = randomUUID();
    const claim = JSON.stringify({ fingerprint, claim: id } satisfies Entry);
    const release = (): Promise<unknown> => this.#redis.eval(releaseScript, 1, name, claim).catch(() => {});
    try {
      const sent = performance.now();
      const [there, isUnscoped, isUnprefixed] = await Promise.all([
        this.#claim(name, claim),
        account !== null && this.#hasUnscoped(key, fingerprint),
        this.#hasUnprefixed(key, fingerprint),
      ]);
      if (there !== claim) return replay(there, fingerprint);
      if (isUnscoped || isUnprefixed) return release().then(noOwner);
      // If the response was slow, the claim may already have expired.
      const late = performance.now() - sent > this.#lease / 3;
      if (late && !(await this.#replace(name, claim, claim, this.#lease))) return replay(null, fingerprint);
      signal?.throwIfAborted();
    } catch (error) {
      // The effect has not started, so release the claim. Redis runs the release after any pending claim command.
      void release();
      throw error;
    }
    const store = (answer: Answer): Promise<boolean> =>
      this.#store(name, claim, JSON.stringify({ fingerprint, answer } satisfies Entry));
    const stopRenewing = this.#repeat(() => this.#replace(name, claim, claim, this.#lease));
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

  /** Stores the response. Failed writes are retried, because the effect could run again if the claim expired. */
  #store(name: string, claim: string, entry: string): Promise<boolean> {
    const write = (): Promise<boolean> => this.#replace(name, claim, entry, this.#keep);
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

  /** Replaces the claim with `value`. Returns false if the key belongs to another request. */
  async #replace(name: string, claim: string, value: string, ttl: number): Promise<boolean> {
    return Boolean(await this.#redis.eval(replaceClaim, 1, name, claim, value, String(ttl)));
  }

  /** Returns whether the same key and request were stored without an account. */
  async #hasUnscoped(key: string, fingerprint: string): Promise<boolean> {
    const stored = await this.#redis.get(this.#nameOf(key, null));
    return stored !== null && (JSON.parse(stored) as Entry).fingerprint === fingerprint;
  }

  /** Returns whether the same request is stored under the key itself, as release 0.3.0 first stored it. */
  async #hasUnprefixed(key: string, fingerprint: string): Promise<boolean> {
    // A key that imitates a stored name must not reveal what another account has requested.
    if (!this.#checksUnprefixed || key.includes(`${defaultPrefix}["`)) return false;
    const start = `{"fingerprint":"${fingerprint}"`;
    const found = await this.#redis.eval(startsWithScript, 1, key, start).catch((error) => {
      // A user who cannot read the key could not have written it either.
      if (!(error instanceof Error && /^NOPERM.*key/.test(error.message))) throw error;
    });
    return Number(found) === 1;
  }

  /**
   * Claims the key if it is free, and returns the key's current value. The claim may have succeeded even if SET returns
   * null, because the Redis client may have resent the command after a lost response.
   */
  async #claim(name: string, claim: string): Promise<string | null> {
    if ((await this.#redis.set(name, claim, 'PX', this.#lease, 'NX')) === 'OK') return claim;
    return this.#redis.get(name);
  }
}

/**
 * Returns the response for a key that another request has claimed. If nothing is stored, the claim has just expired and
 * a retry can claim the key.
 */
function replay(stored: string | null, fingerprint: string): Answer {
  const entry: Entry = stored === null ? { fingerprint } : JSON.parse(stored);
  if (entry.fingerprint !== fingerprint) return refusal(422, 'This idempotency key was used for another request.');
  return entry.answer ?? refusal(409, 'A request with this idempotency key is in progress.');
}

/**
 * Builds the response for an unknown outcome. The `attempt` ID prevents a delayed `resolve` call from overwriting the
 * record of a later failure.
 */
function unknownOutcome(attempt: string): Answer {
  const error =
    'An earlier request with this idempotency key failed and may have taken effect. Check its outcome before using a new key.';
  return { status: 500, body: { error, code: unknownCode, attempt } };
}

/** The earlier request may be this customer's or another's, so it is neither repeated nor replayed. */
function noOwner(): Answer {
  const error =
    'An earlier request with this idempotency key has no account. Check its outcome before using a new key.';
  return { status: 409, body: { error, code: 'owner-unknown' } };
}

/** Rejects a missing account, and any value that several customers could have in common by mistake. */
function checkAccount(account: unknown): void {
  if (account === null || Number.isSafeInteger(account) || (typeof account === 'string' && account !== '')) return;
  throw new TypeError(
    "An idempotency key needs an account, or one customer could get another's response. Pass { account } with the authenticated caller's ID as a nonempty string or an integer, or null if every caller may see every response.",
  );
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
