/**
 * Simulates Redis and naive lock clients, with network delays, lost responses and late state observations. The
 * simulation records the ground truth alongside the history, so that tests can verify a checker's conclusions.
 */
import fc from 'fast-check';
import type { HistoryEvent, Unrecorded } from '../../../../../src/common/protocol/history.ts';

export const key = 'lock:order-42';

/** The ground truth for one change to the key, including the process and command responsible. */
export interface Change {
  readonly what: 'set' | 'del' | 'expired';
  readonly process: string;
  /**
   * The IDs of the command and its parent operation. For an expiration, the command is the SET that created the key.
   */
  readonly command: number;
  readonly operation: number;
}

export interface Simulation {
  readonly events: readonly HistoryEvent[];
  readonly truth: readonly Change[];
}

/**
 * Maximum delay before the observer reports a change. This value is also the minimum delay between a client's `acquire`
 * calls.
 */
const maxObservationDelay = 12;
const session = fc.record({
  process: fc.constantFrom('A', 'B', 'C', 'D'),
  before: fc.integer({ min: maxObservationDelay, max: 30 }),
  work: fc.nat({ max: 60 }),
  /**
   * Whether the client reports its lease. A client that reports no lease considers itself the holder until it releases
   * the lock.
   */
  knowsLease: fc.boolean(),
  /** If true, the client checks the key's owner after a rejected SET, in case it already holds the lock. */
  checksOwner: fc.boolean(),
  tries: fc.integer({ min: 1, max: 12 }),
  releasesAnyway: fc.boolean(),
});
type Session = typeof session extends fc.Arbitrary<infer S> ? S : never;

function mostly<T>(often: fc.Arbitrary<T>, rarely: fc.Arbitrary<T>): fc.Arbitrary<T> {
  return fc.oneof({ weight: 9, arbitrary: often }, { weight: 1, arbitrary: rarely });
}

const network = fc.record({
  request: fc.infiniteStream(mostly(fc.nat({ max: 4 }), fc.integer({ min: 5, max: 30 }))),
  reply: fc.infiniteStream(mostly(fc.nat({ max: 4 }), fc.integer({ min: 5, max: 30 }))),
  /** Time from sending a command until the connection drops, or undefined if the connection stays up. */
  broken: fc.infiniteStream(mostly(fc.constant<number | undefined>(undefined), fc.integer({ min: 1, max: 8 }))),
  observationDelay: fc.infiniteStream(fc.nat({ max: maxObservationDelay })),
});
type Network = typeof network extends fc.Arbitrary<infer N> ? N : never;

const lease = 40;
const pause = 5;

export const simulation: fc.Arbitrary<Simulation> = fc
  .tuple(fc.array(session, { minLength: 2, maxLength: 8, size: 'max' }), network)
  .map(([sessions, net]) => new World(net).run(sessions));

class World {
  readonly #net: Network;
  readonly #events: Unrecorded[] = [];
  readonly #truth: Change[] = [];
  /** Scheduled actions, sorted by time. Simultaneous actions run in the order they were scheduled. */
  readonly #plans: { at: number; act: () => void }[] = [];
  #now = 0;
  #ops = 0;
  #owner: (Change & { readonly until: number }) | undefined;
  #receivedAt = 0;

  constructor(net: Network) {
    this.#net = net;
  }

  run(sessions: readonly Session[]): Simulation {
    const queues = Map.groupBy(sessions, ({ process }) => process);
    for (const queue of queues.values()) this.#next(queue);
    for (let plan = this.#plans.shift(); plan !== undefined; plan = this.#plans.shift()) {
      this.#expire(plan.at);
      this.#now = plan.at;
      plan.act();
    }
    const sorted = this.#events.toSorted((a, b) => a.time - b.time);
    return { events: sorted.map((event, index) => ({ ...event, index })), truth: this.#truth };
  }

  #after(delay: number, act: () => void): void {
    const at = this.#now + delay;
    const position = this.#plans.findLastIndex((plan) => plan.at <= at) + 1;
    this.#plans.splice(position, 0, { at, act });
  }

  #next(queue: Session[]): void {
    const current = queue.shift();
    if (current !== undefined) this.#after(current.before, () => this.#acquire(current, () => this.#next(queue)));
  }

  #acquire(current: Session, done: () => void): void {
    const { process, work, knowsLease, checksOwner, releasesAnyway } = current;
    const op = this.#begin(process, 'acquire');
    let tries = current.tries;
    const attempt = (): void => {
      const sent = this.#now;
      this.#command(process, 'set', op, (reply) => {
        if (reply === 'OK' || (reply === null && checksOwner && this.#owner?.operation === op)) {
          const from = reply === 'OK' ? sent : Math.max(0, (this.#owner?.until ?? lease) - lease - 8);
          this.#end(op, process, 'acquire', 'ok', knowsLease ? { lease: { from, length: lease } } : {});
          this.#after(work, () => this.#release(process, done));
        } else if (--tries > 0) {
          this.#after(pause, attempt);
        } else {
          this.#end(op, process, 'acquire', 'fail', {});
          if (releasesAnyway) this.#release(process, done);
          else done();
        }
      });
    };
    attempt();
  }

  #release(process: string, done: () => void): void {
    const op = this.#begin(process, 'release');
    this.#command(process, 'del', op, (reply) => {
      this.#end(op, process, 'release', reply === undefined ? 'info' : 'ok', {});
      done();
    });
  }

  /** @param replied receives the response, or undefined if the response was lost */
  #command(process: string, name: 'set' | 'del', parent: number, replied: (reply: unknown) => void): void {
    const op = this.#begin(process, `redis.${name}`, parent);
    let waiting = true;
    const end = (reply: unknown): void => {
      if (!waiting) return;
      waiting = false;
      const lost = reply === undefined;
      this.#end(op, process, `redis.${name}`, lost ? 'info' : 'ok', lost ? {} : { value: reply }, parent);
      replied(reply);
    };
    const broken = this.#net.broken.next().value;
    if (broken !== undefined) this.#after(broken, () => end(undefined));
    this.#after(this.#net.request.next().value, () => {
      const reply = name === 'set' ? this.#set(process, op, parent) : this.#del(process, op, parent);
      this.#after(this.#net.reply.next().value, () => end(reply));
    });
  }

  #set(process: string, command: number, operation: number): 'OK' | null {
    if (this.#owner !== undefined) return null;
    this.#owner = { what: 'set', process, command, operation, until: this.#now + lease };
    this.#change({ what: 'set', process, command, operation });
    return 'OK';
  }

  #del(process: string, command: number, operation: number): number {
    if (this.#owner === undefined) return 0;
    this.#owner = undefined;
    this.#change({ what: 'del', process, command, operation });
    return 1;
  }

  #expire(now: number): void {
    if (this.#owner === undefined || this.#owner.until > now) return;
    const { process, command, operation, until } = this.#owner;
    this.#now = until;
    this.#owner = undefined;
    this.#change({ what: 'expired', process, command, operation });
  }

  #change(change: Change): void {
    this.#truth.push(change);
    // The observer reports changes after a delay, but never out of order.
    this.#receivedAt = Math.max(this.#receivedAt, this.#now + this.#net.observationDelay.next().value);
    const owner = change.what === 'set' ? change.process : null;
    const left = owner === null ? null : Math.max(0, lease - (this.#receivedAt - this.#now));
    const seen = { service: 'redis', key, value: owner, owner, left, cause: change.what };
    this.#events.push({ type: 'state', time: this.#receivedAt, ...seen });
  }

  #begin(process: string, operation: string, parent?: number): number {
    const op = this.#ops++;
    const within = parent === undefined ? {} : { parent };
    const value = operation === 'redis.set' ? { value: [key, process, 'PX', lease, 'NX'] } : {};
    this.#events.push({ type: 'invoke', time: this.#now, process, operation, op, key, ...within, ...value });
    return op;
  }

  #end(
    op: number,
    process: string,
    operation: string,
    type: 'ok' | 'fail' | 'info',
    more: object,
    parent?: number,
  ): void {
    const within = parent === undefined ? {} : { parent };
    this.#events.push({ type, time: this.#now, process, operation, op, key, ...within, ...more });
  }
}
