/** The ZooKeeper that a client's code is handed: one session after the other, whose end is known by our own clock. */
import type { NodeMode, NodeStat, SessionState, Watch, ZooKeeper } from '../../../learner-api/api.ts';
import type { Driver, Library } from './driver.ts';
import { ZooKeeperError } from './errors.ts';
import { SessionClock } from './session-clock.ts';

/** So long a server is asked to end a session that we leave, ms. */
const closing = 500;

type Listener = (state: SessionState) => void;

export class ZooKeeperClient implements ZooKeeper {
  readonly #library: Library;
  readonly #address: string;
  readonly #listeners = new Set<Listener>();
  /** Ends of the requests under way. */
  readonly #underWay = new Set<(code: string) => void>();
  #driver: Driver;
  #timeout: number;
  /** undefined: no request of the present session was answered yet. */
  #clock: SessionClock | undefined;
  /** The connection is up, and a request was answered on it. */
  #linked = false;
  #asking = false;
  #triedAt = 0;
  #session = '';
  #state: SessionState = 'lost';
  #reported: SessionState = 'lost';
  #timer: NodeJS.Timeout | undefined;
  /** When the timer ends. */
  #looksAt = Number.POSITIVE_INFINITY;
  #closed = false;

  /**
   * Begins to connect.
   * @param address host:port
   * @param sessionTimeout what is asked for, ms; the server may grant another
   */
  constructor(library: Library, address: string, sessionTimeout: number) {
    this.#library = library;
    this.#address = address;
    this.#timeout = sessionTimeout;
    this.#driver = this.#begin();
    this.#look();
  }

  get library(): Library['name'] {
    return this.#library.name;
  }

  get state(): SessionState {
    this.#look();
    return this.#state;
  }

  get session(): string {
    return this.#session;
  }

  get sessionTimeout(): number {
    return this.#timeout;
  }

  get validUntil(): number {
    return this.#clock?.validUntil ?? 0;
  }

  onState(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  create(path: string, data: string, mode: NodeMode): Promise<string> {
    return this.#request(path, (driver) => driver.create(path, data, mode));
  }

  delete(path: string, version = -1): Promise<void> {
    return this.#request(path, (driver) => driver.delete(path, version));
  }

  exists(path: string, watch?: Watch): Promise<NodeStat | undefined> {
    return this.#request(path, (driver) => driver.exists(path, this.#watch(driver, watch)));
  }

  get(path: string, watch?: Watch): Promise<{ readonly data: string; readonly stat: NodeStat }> {
    return this.#request(path, (driver) => driver.get(path, this.#watch(driver, watch)));
  }

  set(path: string, data: string, version = -1): Promise<NodeStat> {
    return this.#request(path, (driver) => driver.set(path, data, version));
  }

  children(path: string, watch?: Watch): Promise<string[]> {
    return this.#request(path, (driver) => driver.children(path, this.#watch(driver, watch)));
  }

  sync(path: string): Promise<void> {
    return this.#request(path, (driver) => driver.sync(path));
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    const { promise: gone, resolve } = Promise.withResolvers<void>();
    this.#lose((driver) => resolve(driver.close(closing)));
    await gone;
  }

  #begin(): Driver {
    this.#clock = undefined;
    this.#linked = false;
    this.#triedAt = performance.now();
    const driver: Driver = this.#library.open(this.#address, this.#timeout, {
      connected: () => {
        if (driver !== this.#driver) return;
        // A connection counts from the first answer on, whatever became of questions on the one before.
        this.#asking = false;
        void this.#ask();
      },
      disconnected: () => {
        if (driver !== this.#driver) return;
        this.#linked = false;
        this.#look();
      },
      expired: () => {
        if (driver === this.#driver) this.#lose();
      },
    });
    return driver;
  }

  async #request<T>(path: string, send: (driver: Driver) => Promise<T>): Promise<T> {
    this.#look();
    if (this.#state === 'lost') throw new ZooKeeperError('SessionExpired', path, false);
    if (this.#state === 'suspended') throw new ZooKeeperError('ConnectionLoss', path, false);
    return this.#send(path, send);
  }

  /** Sends a request, and learns from its answer that the session is alive. */
  #send<T>(path: string, send: (driver: Driver) => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const driver = this.#driver;
    const sent = performance.now();
    const giveUp = (code: string): void => reject(new ZooKeeperError(code, path));
    this.#underWay.add(giveUp);
    send(driver).then(
      (value) => {
        // An answer to a session that is over by now is none: the request was given up when that was noticed.
        this.#answered(driver, sent);
        resolve(value);
        this.#underWay.delete(giveUp);
      },
      (error: ZooKeeperError) => {
        if (error.answered) this.#answered(driver, sent);
        reject(error);
        this.#underWay.delete(giveUp);
      },
    );
    return promise;
  }

  #answered(driver: Driver, sent: number): void {
    if (driver !== this.#driver) return;
    if (this.#clock) {
      this.#clock.recordResponse(sent);
    } else {
      this.#timeout = driver.timeout;
      this.#session = driver.session;
      this.#clock = new SessionClock(this.#timeout, sent);
    }
    this.#linked = true;
    this.#look();
  }

  /** Asks for a sign of life. */
  async #ask(): Promise<void> {
    this.#asking = true;
    const driver = this.#driver;
    await this.#send('/', () => driver.exists('/')).catch(() => {});
    if (driver === this.#driver) this.#asking = false;
    this.#look();
  }

  /** Hands an event on after the answer to the request that set the watch, as ZooKeeper promises. */
  #watch(driver: Driver, watch: Watch | undefined): Watch | undefined {
    return (
      watch &&
      ((event) => {
        this.#look();
        if (driver === this.#driver) setImmediate(watch, event);
      })
    );
  }

  /** Brings the state up to this moment, does what is due, and tells of a change. */
  #look(): void {
    if (this.#closed) return;
    const now = performance.now();
    const byClock = this.#clock?.at(now);
    if (byClock === 'lost') return this.#lose();
    if (byClock) this.#state = byClock === 'connected' && this.#linked ? 'connected' : 'suspended';
    if (this.#state === 'connected') {
      if (!this.#asking && now >= (this.#clock?.pingAt ?? 0)) void this.#ask();
    } else {
      this.#giveUp('ConnectionLoss');
      this.#tryAgain(now);
    }
    this.#lookAgainBy(this.#nextChange(), now);
    this.#report();
  }

  /** Each answer puts the next change off. The timer is not set anew for that: ending early, it looks once for nothing. */
  #lookAgainBy(change: number, now: number): void {
    if (this.#looksAt <= change) return;
    clearTimeout(this.#timer);
    const delay = Math.max(1, Math.ceil(change - now));
    this.#looksAt = now + delay;
    this.#timer = setTimeout(() => {
      this.#looksAt = Number.POSITIVE_INFINITY;
      this.#look();
    }, delay);
  }

  /** A connection that is silent is given up for another, and so is an attempt that comes to nothing. */
  #tryAgain(now: number): void {
    const silent = this.#linked;
    if (!silent && now < this.#triedAt + this.#timeout / 3) return;
    this.#linked = false;
    this.#triedAt = now;
    this.#driver.reconnect();
  }

  #nextChange(): number {
    if (!this.#clock || this.#state !== 'connected') {
      return Math.min(this.#clock?.validUntil ?? Number.POSITIVE_INFINITY, this.#triedAt + this.#timeout / 3);
    }
    return this.#asking ? this.#clock.suspectAt : Math.min(this.#clock.pingAt, this.#clock.suspectAt);
  }

  /** The session is over. What the server still has of it goes with it, now or when the server notices. */
  #lose(leave: (driver: Driver) => void = (driver) => void driver.close(closing)): void {
    const driver = this.#driver;
    clearTimeout(this.#timer);
    this.#looksAt = Number.POSITIVE_INFINITY;
    this.#state = 'lost';
    this.#giveUp('SessionExpired');
    if (!this.#closed) this.#driver = this.#begin();
    leave(driver);
    this.#report();
    this.#look();
  }

  #giveUp(code: string): void {
    for (const end of this.#underWay) end(code);
    this.#underWay.clear();
  }

  #report(): void {
    if (this.#reported === this.#state) return;
    this.#reported = this.#state;
    for (const listener of [...this.#listeners]) listener(this.#state);
  }
}
