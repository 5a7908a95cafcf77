/**
 * The ZooKeeper client for the code under test. It detects session expiration with a local clock and then opens a new
 * session.
 */
import type { NodeMode, NodeStat, SessionState, Watch, ZooKeeper } from '../../../common/learner-api/api.ts';
import type { Driver, Library } from './driver.ts';
import { ZooKeeperError } from './errors.ts';
import { SessionClock } from './session-clock.ts';

/** Milliseconds to wait for the server to close a session. */
const closeTimeoutMs = 500;

type Listener = (state: SessionState) => void;

export class ZooKeeperClient implements ZooKeeper {
  readonly #library: Library;
  readonly #address: string;
  readonly #listeners = new Set<Listener>();
  /** Callbacks that reject the in-flight requests. */
  readonly #inFlight = new Set<(code: string) => void>();
  #driver: Driver;
  #timeout: number;
  /** Undefined until the current session receives its first response. */
  #clock: SessionClock | undefined;
  /** True if the connection is open and has received a response. */
  #linked = false;
  #pinging = false;
  #triedAt = 0;
  #session = '';
  #state: SessionState = 'lost';
  #reported: SessionState = 'lost';
  #timer: NodeJS.Timeout | undefined;
  /** The time at which the timer will fire. */
  #updateAt = Number.POSITIVE_INFINITY;
  #closed = false;

  /**
   * Starts connecting.
   * @param address The server's 'host:port'.
   * @param sessionTimeout Requested timeout in milliseconds. The server may grant a different value.
   */
  constructor(library: Library, address: string, sessionTimeout: number) {
    this.#library = library;
    this.#address = address;
    this.#timeout = sessionTimeout;
    this.#driver = this.#begin();
    this.#update();
  }

  get library(): Library['name'] {
    return this.#library.name;
  }

  get state(): SessionState {
    this.#update();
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
    this.#lose((driver) => resolve(driver.close(closeTimeoutMs)));
    await gone;
  }

  #begin(): Driver {
    this.#clock = undefined;
    this.#linked = false;
    this.#triedAt = performance.now();
    const driver: Driver = this.#library.open(this.#address, this.#timeout, {
      connected: () => {
        if (driver !== this.#driver) return;
        // The new connection is not considered usable until it receives a response. Send a new ping, even if a ping is
        // still pending on the previous connection.
        this.#pinging = false;
        void this.#ping();
      },
      disconnected: () => {
        if (driver !== this.#driver) return;
        this.#linked = false;
        this.#update();
      },
      expired: () => {
        if (driver === this.#driver) this.#lose();
      },
    });
    return driver;
  }

  async #request<T>(path: string, send: (driver: Driver) => Promise<T>): Promise<T> {
    this.#update();
    if (this.#state === 'lost') throw new ZooKeeperError('SessionExpired', path, false);
    if (this.#state === 'suspended') throw new ZooKeeperError('ConnectionLoss', path, false);
    return this.#send(path, send);
  }

  /** Sends a request, and treats its response as proof that the session is alive. */
  #send<T>(path: string, send: (driver: Driver) => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const driver = this.#driver;
    const sent = performance.now();
    const giveUp = (code: string): void => reject(new ZooKeeperError(code, path));
    this.#inFlight.add(giveUp);
    send(driver).then(
      (value) => {
        // If the session has expired in the meantime, the request has already been rejected and this response is
        // ignored.
        this.#onResponse(driver, sent);
        resolve(value);
        this.#inFlight.delete(giveUp);
      },
      (error: ZooKeeperError) => {
        if (error.answered) this.#onResponse(driver, sent);
        reject(error);
        this.#inFlight.delete(giveUp);
      },
    );
    return promise;
  }

  #onResponse(driver: Driver, sent: number): void {
    if (driver !== this.#driver) return;
    if (this.#clock) {
      this.#clock.recordResponse(sent);
    } else {
      this.#timeout = driver.timeout;
      this.#session = driver.session;
      this.#clock = new SessionClock(this.#timeout, sent);
    }
    this.#linked = true;
    this.#update();
  }

  /** Sends a heartbeat request. */
  async #ping(): Promise<void> {
    this.#pinging = true;
    const driver = this.#driver;
    await this.#send('/', () => driver.exists('/')).catch(() => {});
    if (driver === this.#driver) this.#pinging = false;
    this.#update();
  }

  /**
   * Wraps a watch to defer its events. ZooKeeper guarantees that the request that sets a watch completes before the
   * watch fires, and the delay preserves that order.
   */
  #watch(driver: Driver, watch: Watch | undefined): Watch | undefined {
    return (
      watch &&
      ((event) => {
        this.#update();
        if (driver === this.#driver) setImmediate(watch, event);
      })
    );
  }

  /** Updates the session state, pings or reconnects if necessary, and notifies listeners of any change. */
  #update(): void {
    if (this.#closed) return;
    const now = performance.now();
    const byClock = this.#clock?.at(now);
    if (byClock === 'lost') return this.#lose();
    if (byClock) this.#state = byClock === 'connected' && this.#linked ? 'connected' : 'suspended';
    if (this.#state === 'connected') {
      if (!this.#pinging && now >= (this.#clock?.pingAt ?? 0)) void this.#ping();
    } else {
      this.#rejectInFlight('ConnectionLoss');
      this.#reconnectIfDue(now);
    }
    this.#scheduleUpdate(this.#nextChange(), now);
    this.#report();
  }

  /**
   * Schedules the next state update. The timer is not reset when a response extends the session's deadlines. The timer
   * may therefore fire early, but an extra update is harmless.
   */
  #scheduleUpdate(change: number, now: number): void {
    if (this.#updateAt <= change) return;
    clearTimeout(this.#timer);
    const delay = Math.max(1, Math.ceil(change - now));
    this.#updateAt = now + delay;
    this.#timer = setTimeout(() => {
      this.#updateAt = Number.POSITIVE_INFINITY;
      this.#update();
    }, delay);
  }

  /** Reconnects if the connection is unresponsive or a connection attempt has timed out. */
  #reconnectIfDue(now: number): void {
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
    return this.#pinging ? this.#clock.suspectAt : Math.min(this.#clock.pingAt, this.#clock.suspectAt);
  }

  /**
   * Abandons the session. The server discards the session's state when it receives the close request or expires the
   * session.
   */
  #lose(leave: (driver: Driver) => void = (driver) => void driver.close(closeTimeoutMs)): void {
    const driver = this.#driver;
    clearTimeout(this.#timer);
    this.#updateAt = Number.POSITIVE_INFINITY;
    this.#state = 'lost';
    this.#rejectInFlight('SessionExpired');
    if (!this.#closed) this.#driver = this.#begin();
    leave(driver);
    this.#report();
    this.#update();
  }

  #rejectInFlight(code: string): void {
    for (const end of this.#inFlight) end(code);
    this.#inFlight.clear();
  }

  #report(): void {
    if (this.#reported === this.#state) return;
    this.#reported = this.#state;
    for (const listener of [...this.#listeners]) listener(this.#state);
  }
}
