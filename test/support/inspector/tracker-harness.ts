/** Drives a lock tracker with scripted traffic and a manual clock. */

import type { KeyPatterns } from '../../../src/common/protocol/inspector/controls.ts';
import type { LockRecord } from '../../../src/common/protocol/inspector/records.ts';
import type { Finding, Tracker, TrackerContext } from '../../../src/inspector/tracker.ts';
import type { Command, Connection } from '../../../src/inspector/traffic.ts';
import type { Sample } from '../../../src/servers/core/sample-types.ts';

export class TrackerHarness {
  now = 0;
  patterns: KeyPatterns = { lockKeys: [], ignoreKeys: [] };
  readonly locks = new Map<string, LockRecord>();
  readonly causes: string[] = [];
  readonly findings: Finding[] = [];
  readonly tracker: Tracker;
  readonly #kind: Connection['kind'];
  readonly #connections = new Map<string, Connection>();

  constructor(
    kind: Connection['kind'],
    type: new (context: TrackerContext) => Tracker,
    mode: TrackerContext['mode'] = 'sandbox',
  ) {
    this.#kind = kind;
    this.tracker = new type({
      server: kind,
      mode,
      now: () => this.now,
      patterns: () => this.patterns,
      putLock: (lock, cause) => {
        this.locks.set(lock.id, lock);
        this.causes.push(cause);
      },
      removeLock: (id, cause) => {
        this.locks.delete(id);
        this.causes.push(cause);
      },
      warn: (finding) => void this.findings.push(finding),
    });
  }

  /**
   * Returns the named connection, opening it if needed. For example, the names 'a' and 'a/2' identify two connections
   * from client 'a'. A client has no PID if it uses ZooKeeper or if its name starts with 'unknown'.
   */
  connection(name: string): Connection {
    const known = this.#connections.get(name);
    if (known) return known;
    const [id = ''] = name.split('/');
    const kind = this.#kind;
    const connection = {
      server: kind,
      kind,
      client: { id, pid: kind === 'redis' && !id.startsWith('unknown') ? process.pid : undefined },
      clientPort: 1,
      ...(kind === 'zookeeper' && { session: `0x${id}` }),
    };
    this.#connections.set(name, connection);
    this.tracker.opened?.(connection);
    return connection;
  }

  /** Returns a function that delivers the reply. An Error is delivered as an error reply with its message as the code. */
  send(from: string, words: string | readonly unknown[], origin: Command['origin'] = {}): (value: unknown) => void {
    const [name, ...args] = typeof words === 'string' ? words.split(' ') : words;
    const key = args[String(name).startsWith('eval') ? 2 : 0] as string | undefined;
    const command = {
      connection: this.connection(from),
      time: ++this.now,
      operation: `${this.#kind}.${name}`,
      key,
      args,
      origin,
    };
    this.tracker.command?.(command);
    return (value) =>
      this.tracker.reply?.(command, {
        time: ++this.now,
        ...(value instanceof Error ? { error: { code: value.message, message: '' } } : { value }),
      });
  }

  sample(sample: Sample, from = ++this.now): void {
    this.tracker.sample(sample, { from, to: ++this.now });
  }

  advance(ms: number): void {
    this.now += ms * 1e6;
    this.tracker.tick(this.now);
  }

  get first(): LockRecord | undefined {
    return [...this.locks.values()][0];
  }

  /** Each lock's name, holders and waiters, such as 'lock:x a < b c'. */
  get state(): string {
    const names = (parties: readonly { client?: string | undefined }[]): string =>
      parties.map(({ client = '?' }) => client).join(' ');
    return [...this.locks.values()]
      .map(
        ({ name, holders, waiters }) => `${name} ${names(holders)}${waiters.length > 0 ? ` < ${names(waiters)}` : ''}`,
      )
      .join('; ');
  }

  get warnings(): string[] {
    return this.findings.map(({ name }) => name);
  }
}
