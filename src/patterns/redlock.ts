/**
 * RedLock: a lock on N independent Redis masters, held by whoever a majority of them has granted it.
 *
 * Source: "Distributed Locks with Redis", https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
 *
 * What it promises: until `validUntil` no two clients hold a key at once, and the death of a minority of the masters stops
 * nobody.
 *
 * Under which conditions: clocks run at nearly one speed, and no master forgets what it granted. One that restarts empty may
 * help a second majority, unless it stays away for the longest lease. The masters know nothing of one another: neither
 * replicas nor the nodes of one Redis Cluster are masters in this sense.
 *
 * Where it is not enough: a client that is frozen past its validity writes beside the next holder, which only a fencing token
 * at the store prevents, and there is none here.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/**
 * The commands of one master that the lock needs; a connection of ioredis has them. One that sends a `SET` again whose answer
 * was lost is told no, though the first was granted; then that master has the key for as long as the try takes, or the lock.
 */
export interface RedlockNode {
  set(key: string, value: string, px: 'PX', milliseconds: number, nx: 'NX'): Promise<'OK' | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

export interface RedlockOptions {
  /** Length of the lease on each master, whole ms. */
  readonly ttl: number;
  /** How long one master may take to answer, ms; far below the lease (default: a tenth of it, 10 to 100 ms). */
  readonly nodeLimit?: number;
  /** How often a lock that others hold is asked for before it is given up; default: until the signal says so. */
  readonly tries?: number;
  /** Longest pause between two tries, ms; each is random, so that rivals do not split the votes again and again. */
  readonly retry?: number;
  /** How often the lease may be made longer, so that a holder that hangs is out one day (default: 10). */
  readonly extensions?: number;
  /** Gives up the wait. */
  readonly signal?: AbortSignal;
}

/** How the masters answered. */
export interface Votes {
  readonly granted: number;
  readonly refused: number;
  /** Did not answer in time, or not at all: they may have granted it. */
  readonly silent: number;
}

/** What a majority said, and who was heard. */
interface Answers {
  readonly votes: Votes;
  readonly heard: ReadonlySet<RedlockNode>;
}

/** No majority granted the lock, or it took so long that nothing of the lease was left. Nothing of it stays on a master that can be reached. */
export class RedlockRefused extends Error {
  readonly votes: Votes;

  constructor(key: string, votes: Votes) {
    const { granted, refused, silent } = votes;
    super(`${key} was not granted: ${granted} masters for it, ${refused} against it, ${silent} silent.`);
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

/** A lock that a majority has granted. */
export class Redlock {
  readonly key: string;
  /** 20 random bytes in hex: the key's value on the masters that granted it. */
  readonly token: string;
  readonly votes: Votes;
  readonly #nodes: readonly RedlockNode[];
  readonly #heard: ReadonlySet<RedlockNode>;
  readonly #limit: number;
  #validUntil: number;
  #extensions: number;
  /** How often an extension was asked for. */
  #asked = 0;

  constructor(
    nodes: readonly RedlockNode[],
    { key, token, validUntil }: Pick<Redlock, 'key' | 'token' | 'validUntil'>,
    { votes, heard }: Answers,
    { nodeLimit, extensions }: { readonly nodeLimit: number; readonly extensions: number },
  ) {
    this.#nodes = nodes;
    this.#heard = heard;
    this.key = key;
    this.token = token;
    this.votes = votes;
    this.#validUntil = validUntil;
    this.#limit = nodeLimit;
    this.#extensions = extensions;
  }

  /** Until when it is ours at the latest, on the clock of `performance.now()`, ms. */
  get validUntil(): number {
    return this.#validUntil;
  }

  /**
   * Makes the lease `ttl` ms long again, counted from now, if a majority still has it as ours, it is still valid, and it was
   * not made longer too often.
   * @returns whether it was extended; if not, the lock is valid for as long as it was, or for `ttl` ms if that is less
   */
  async extend(ttl: number): Promise<boolean> {
    const sent = performance.now();
    if (sent >= this.#validUntil || this.#extensions <= 0) return false;
    this.#extensions -= 1;
    this.#asked += 1;
    const nth = this.#asked;
    const validUntil = sent + ttl - drift(ttl);
    // A master that hears of a shorter lease has it from then on, whatever we hear of that.
    this.#validUntil = Math.min(this.#validUntil, validUntil);
    const extend = (node: RedlockNode): Promise<boolean> =>
      node.eval(extendScript, 1, this.key, this.token, String(ttl)).then((answer) => Number(answer) === 1);
    const { votes } = await majority(this.#nodes, extend, this.#limit);
    if (votes.granted < quorum(this.#nodes) || performance.now() >= this.#validUntil) return false;
    // Of several at once, the masters go by the last.
    if (nth === this.#asked) this.#validUntil = validUntil;
    return true;
  }

  /**
   * Gives the lock up on all masters, also on those that were silent, and waits for a majority that had it, or else for all
   * that were not silent. A master that cannot be reached, or hears our `SET` only after this, lets it go with its lease.
   * @returns whether it was still ours: a majority had our token
   */
  async release(): Promise<boolean> {
    return (await releaseOnAll(this.#nodes, this, this.#heard, this.#limit)) >= quorum(this.#nodes);
  }
}

/**
 * Waits until a majority of `nodes` grants the lock `key`. All are asked at once, and nobody is waited for once there is a
 * majority or can be none; a try that fails is undone on all of them, because a silent master may have granted it. While
 * others hold the lock it is tried again; a majority that does not answer is no rival, and not waited for.
 * @throws RedlockRefused after `tries`, and when a majority is silent; the signal's reason when the wait is given up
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
    const ask = (node: RedlockNode): Promise<boolean> =>
      node.set(key, token, 'PX', ttl, 'NX').then((answer) => answer === 'OK');
    const lock = { key, token, validUntil: sent + ttl - drift(ttl) };
    const answers = await majority(nodes, ask, nodeLimit, signal);
    const { votes, heard } = answers;
    if (votes.granted >= quorum(nodes) && performance.now() < lock.validUntil) {
      return new Redlock(nodes, lock, answers, { nodeLimit, extensions });
    }
    const undone = releaseOnAll(nodes, lock, heard, nodeLimit);
    // Whoever gives up does not wait for that either.
    signal?.throwIfAborted();
    await undone;
    signal?.throwIfAborted();
    left -= 1;
    if (left <= 0 || votes.silent >= quorum(nodes)) throw new RedlockRefused(key, votes);
    await pause(Math.random() * retry, undefined, signal ? { signal } : {}).catch(() => signal?.throwIfAborted());
  }
}

/** By how much clocks may differ over a lease: 1 % of it and 2 ms. */
function drift(ttl: number): number {
  return ttl * 0.01 + 2;
}

function quorum(nodes: readonly RedlockNode[]): number {
  return Math.floor(nodes.length / 2) + 1;
}

/**
 * Asks all at once; resolves as soon as there is a majority for it, or can be none and a majority has said so, or the time of
 * the nodes is over, or the signal comes.
 */
function majority(
  nodes: readonly RedlockNode[],
  ask: (node: RedlockNode) => Promise<boolean>,
  limit: number,
  signal?: AbortSignal,
): Promise<Answers> {
  const { promise, resolve } = Promise.withResolvers<Answers>();
  const heard = new Set<RedlockNode>();
  let [granted, refused, failed] = [0, 0, 0];
  const count = (): void => resolve({ votes: { granted, refused, silent: nodes.length - granted - refused }, heard });
  // Whose own process stood still for a moment hears first what has come in the meantime.
  const timer = setTimeout(() => setImmediate(count), limit);
  signal?.addEventListener('abort', count);
  const look = (): void => {
    const open = nodes.length - granted - refused - failed;
    // Not won, and it is known whether rivals or silence are to blame.
    const told = heard.size >= quorum(nodes) || failed > nodes.length - quorum(nodes);
    if (granted >= quorum(nodes) || (granted + open < quorum(nodes) && told)) count();
  };
  for (const node of nodes) {
    ask(node).then(
      (yes) => {
        heard.add(node);
        if (yes) granted++;
        else refused++;
        look();
      },
      () => {
        failed++;
        look();
      },
    );
  }
  return promise.finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', count);
  });
}

/**
 * Tells all masters, and resolves with how many had our token, as soon as those are a majority, or all that `heard` has have
 * answered, or their time is over. The others are not waited for: a frozen master would cost each release its whole time.
 */
async function releaseOnAll(
  nodes: readonly RedlockNode[],
  { key, token }: Pick<Redlock, 'key' | 'token'>,
  heard: ReadonlySet<RedlockNode>,
  limit: number,
): Promise<number> {
  let released = 0;
  const { promise: enough, resolve } = Promise.withResolvers<void>();
  const told = nodes.map((node) =>
    node.eval(releaseScript, 1, key, token).then(
      (answer) => {
        if (Number(answer) === 1) released++;
        if (released >= quorum(nodes)) resolve();
      },
      () => {},
    ),
  );
  const timer = setTimeout(resolve, limit);
  Promise.all(told.filter((_, i) => heard.has(nodes[i] as RedlockNode))).then(() => resolve());
  await enough;
  clearTimeout(timer);
  return released;
}

/** node-redis has methods with the same names, but silently ignores positional arguments such as `NX`. */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
