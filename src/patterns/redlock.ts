/**
 * Redlock, a lock across several independent Redis masters. A client holds the lock once a majority of the masters have
 * granted it.
 *
 * Source: "Distributed Locks with Redis", https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
 *
 * Guarantees: until `validUntil`, no other client holds the same lock. The lock remains available if a minority of the
 * masters crash.
 *
 * Requirements: all clocks must run at nearly the same rate, and masters must not lose locks. A master that restarts
 * without its data must stay offline for longer than the longest lease. Otherwise, it could help a second client reach
 * a majority. The masters must be independent. Do not use replicas or nodes of the same Redis Cluster.
 *
 * Limits: a client that pauses past `validUntil` can resume and write while another client holds the lock. Only a
 * fencing token check in the store prevents such writes, but Redlock does not provide fencing tokens.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/**
 * A connection to one Redis master. An ioredis client implements this interface.
 *
 * If the client resends a successful `SET` after a lost response, the second `SET` fails and counts as a refusal. That
 * master keeps the key until the client cleans up the failed attempt or releases the lock.
 */
export interface RedlockNode {
  set(key: string, value: string, px: 'PX', milliseconds: number, nx: 'NX'): Promise<'OK' | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/** Options for {@link acquireRedlock}. */
export interface RedlockOptions {
  /** Lease duration on each master in whole milliseconds. */
  readonly ttl: number;
  /** Timeout per master in milliseconds (default: `ttl / 10`, clamped to 10–100). Keep it far below the lease. */
  readonly nodeLimit?: number;
  /** Maximum number of attempts to acquire a contended lock (default: unlimited, until the signal aborts). */
  readonly tries?: number;
  /**
   * Maximum delay between attempts in milliseconds (default: 100). Each delay is random, so that competing clients do
   * not keep splitting the vote.
   */
  readonly retry?: number;
  /** Maximum number of lease extensions (default: 10). The limit keeps a stuck client from holding the lock forever. */
  readonly extensions?: number;
  /** A signal that cancels the acquisition. */
  readonly signal?: AbortSignal;
}

/** A tally of the masters' responses to one attempt. */
export interface Votes {
  readonly granted: number;
  readonly refused: number;
  /** The number of masters that failed or did not respond in time. These masters may still have granted the lock. */
  readonly silent: number;
}

/** The vote counts for a request, and the masters that responded to it. */
interface Answers {
  readonly votes: Votes;
  readonly responded: ReadonlySet<RedlockNode>;
}

/**
 * The error thrown when a majority of the masters do not grant the lock before its lease expires. The failed attempt is
 * undone on every reachable master.
 */
export class RedlockRefused extends Error {
  readonly votes: Votes;

  constructor(key: string, votes: Votes) {
    const { granted, refused, silent } = votes;
    super(`${key} was not granted (masters: ${granted} accepted, ${refused} refused, ${silent} did not respond).`);
    this.votes = votes;
  }
}

const releaseScript = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

const extendScript = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('pexpire', KEYS[1], ARGV[2])
end
return 0`;

/** A lock acquired on a majority of the Redis masters. */
export class Redlock {
  readonly key: string;
  /** The owner token (20 random bytes in hex), which is the key's value on the masters that granted the lock. */
  readonly token: string;
  readonly votes: Votes;
  readonly #nodes: readonly RedlockNode[];
  readonly #responded: ReadonlySet<RedlockNode>;
  readonly #limit: number;
  #validUntil: number;
  #extensions: number;
  /** The number of extensions requested so far. */
  #extensionsSent = 0;

  constructor(
    nodes: readonly RedlockNode[],
    { key, token, validUntil }: Pick<Redlock, 'key' | 'token' | 'validUntil'>,
    answers: Answers,
    { nodeLimit, extensions }: { readonly nodeLimit: number; readonly extensions: number },
  ) {
    this.#nodes = nodes;
    this.#responded = answers.responded;
    this.key = key;
    this.token = token;
    this.votes = answers.votes;
    this.#validUntil = validUntil;
    this.#limit = nodeLimit;
    this.#extensions = extensions;
  }

  /** The time after which the lock must be treated as lost, in milliseconds on the `performance.now()` clock. */
  get validUntil(): number {
    return this.#validUntil;
  }

  /**
   * Resets the lease to `ttl` milliseconds from now. The lock must still be valid, and a majority of the masters must
   * still have this client's token. The call also fails once the extension limit is reached.
   * @returns whether the lease was extended. After a failure, the lock expires at its previous deadline or after `ttl`
   * milliseconds, whichever comes first.
   */
  async extend(ttl: number): Promise<boolean> {
    const sent = performance.now();
    if (sent >= this.#validUntil || this.#extensions <= 0) return false;
    this.#extensions -= 1;
    this.#extensionsSent += 1;
    const nth = this.#extensionsSent;
    const validUntil = sent + ttl - drift(ttl);
    // If the new lease is shorter, update the deadline now. The masters may apply it even if their responses are lost.
    this.#validUntil = Math.min(this.#validUntil, validUntil);
    const extend = (node: RedlockNode): Promise<boolean> =>
      node.eval(extendScript, 1, this.key, this.token, String(ttl)).then((answer) => Number(answer) === 1);
    const { votes } = await majority(this.#nodes, extend, this.#limit);
    if (votes.granted < quorum(this.#nodes) || performance.now() >= this.#validUntil) return false;
    // If `extend` calls overlap, use the deadline from the latest call, because the masters process that call last.
    if (nth === this.#extensionsSent) this.#validUntil = validUntil;
    return true;
  }

  /**
   * Releases the lock on all masters, including those that did not respond during acquisition. The call returns once a
   * majority of the masters confirm, all previously responsive masters reply, or `nodeLimit` elapses. If a master is
   * unreachable, or receives the original `SET` after the release, its key remains until the lease expires.
   * @returns whether a majority of the masters confirmed in time that they still had this client's token.
   */
  async release(): Promise<boolean> {
    return (await releaseOnAll(this.#nodes, this, this.#responded, this.#limit)) >= quorum(this.#nodes);
  }
}

/**
 * Acquires a lock on a majority of the Redis masters, retrying while another client holds it.
 *
 * Each attempt contacts all masters in parallel and ends as soon as a majority is reached or becomes impossible. A
 * failed attempt is undone on every master, because a master that did not respond may still have granted the lock.
 * @throws RedlockRefused if all `tries` attempts fail, or as soon as a majority of the masters fail to respond.
 * @throws the signal's reason if it aborts.
 */
export async function acquireRedlock(
  nodes: readonly RedlockNode[],
  key: string,
  options: RedlockOptions,
): Promise<Redlock> {
  for (const node of nodes) refuseNodeRedis(node);
  const {
    ttl,
    nodeLimit = Math.min(100, Math.max(10, ttl / 10)),
    tries = Number.POSITIVE_INFINITY,
    retry = 100,
    extensions = 10,
    signal,
  } = options;
  for (let left = tries; ; ) {
    signal?.throwIfAborted();
    const token = randomBytes(20).toString('hex');
    const sent = performance.now();
    const send = (node: RedlockNode): Promise<boolean> =>
      node.set(key, token, 'PX', ttl, 'NX').then((answer) => answer === 'OK');
    const lock = { key, token, validUntil: sent + ttl - drift(ttl) };
    const answers = await majority(nodes, send, nodeLimit, signal);
    const { votes, responded } = answers;
    if (votes.granted >= quorum(nodes) && performance.now() < lock.validUntil) {
      return new Redlock(nodes, lock, answers, { nodeLimit, extensions });
    }
    const undone = releaseOnAll(nodes, lock, responded, nodeLimit);
    // After an abort, let the cleanup finish in the background.
    signal?.throwIfAborted();
    await undone;
    signal?.throwIfAborted();
    left -= 1;
    if (left <= 0 || votes.silent >= quorum(nodes)) throw new RedlockRefused(key, votes);
    await pause(Math.random() * retry, undefined, signal ? { signal } : {}).catch(() => signal?.throwIfAborted());
  }
}

/** Returns the allowance for clock drift during a lease, which is 1% of its duration plus 2 ms. */
function drift(ttl: number): number {
  return ttl * 0.01 + 2;
}

function quorum(nodes: readonly RedlockNode[]): number {
  return Math.floor(nodes.length / 2) + 1;
}

/**
 * Sends a request to all masters in parallel and tallies the responses. Resolves as soon as the outcome is clear, the
 * timeout elapses or the signal aborts.
 */
function majority(
  nodes: readonly RedlockNode[],
  send: (node: RedlockNode) => Promise<boolean>,
  limit: number,
  signal?: AbortSignal,
): Promise<Answers> {
  const { promise, resolve } = Promise.withResolvers<Answers>();
  const responded = new Set<RedlockNode>();
  let [granted, refused, failed] = [0, 0, 0];
  const count = (): void =>
    resolve({ votes: { granted, refused, silent: nodes.length - granted - refused }, responded });
  // Use `setImmediate` so that responses that arrived during a process pause are read before the votes are counted.
  const timer = setTimeout(() => setImmediate(count), limit);
  signal?.addEventListener('abort', count);
  const checkQuorum = (): void => {
    const open = nodes.length - granted - refused - failed;
    // Before reporting a failure, wait for enough responses to distinguish contention from unreachable masters.
    const isConclusive = responded.size >= quorum(nodes) || failed > nodes.length - quorum(nodes);
    if (granted >= quorum(nodes) || (granted + open < quorum(nodes) && isConclusive)) count();
  };
  for (const node of nodes) {
    send(node).then(
      (yes) => {
        responded.add(node);
        if (yes) granted++;
        else refused++;
        checkQuorum();
      },
      () => {
        failed++;
        checkQuorum();
      },
    );
  }
  return promise.finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', count);
  });
}

/**
 * Releases the lock on all masters and returns how many deleted the key. The wait ends when a majority confirm, when
 * all masters in `responded` respond, or when the timeout elapses. If the function waited for every master, one frozen
 * master would delay each release by the full timeout.
 */
async function releaseOnAll(
  nodes: readonly RedlockNode[],
  { key, token }: Pick<Redlock, 'key' | 'token'>,
  responded: ReadonlySet<RedlockNode>,
  limit: number,
): Promise<number> {
  let released = 0;
  const { promise: enough, resolve } = Promise.withResolvers<void>();
  const releases = nodes.map((node) =>
    node.eval(releaseScript, 1, key, token).then(
      (answer) => {
        if (Number(answer) === 1) released++;
        if (released >= quorum(nodes)) resolve();
      },
      () => {},
    ),
  );
  const timer = setTimeout(resolve, limit);
  Promise.all(releases.filter((_, i) => responded.has(nodes[i] as RedlockNode))).then(() => resolve());
  await enough;
  clearTimeout(timer);
  return released;
}

/**
 * Rejects node-redis clients, which have the same method names but silently ignore positional arguments such as `NX`.
 */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
