/** Builds histories in the recorder's format without running a lab. Times are in milliseconds. */

import type { FaultKind } from '../../../src/common/faults/faults.ts';
import { migrate } from '../../../src/common/history/migration/migrate.ts';
import type {
  Completion,
  History,
  HistoryEvent,
  RunHeader,
  Unrecorded,
  Verdict,
} from '../../../src/common/protocol/history.ts';

export const lockKey = 'lock:order-42';

const ms = 1e6;

export class HistoryBuilder {
  readonly header: RunHeader;
  readonly #events: Unrecorded[] = [];
  #op = 0;
  #command = 1_000_000;
  #fault = 0;

  constructor(scene: string, client: string, processes: readonly string[], services: readonly string[] = ['redis']) {
    this.header = {
      type: 'run',
      format: 1,
      run: `2026-11-22T10-00-00-${scene}`,
      lab: 'redis-lock',
      scene,
      client,
      runtime: 'processes',
      startedAt: '2026-11-22T10:00:00.000Z',
      processes: [...processes],
      services: services.map((id) => ({ id, kind: 'redis', version: '8.4.0' })),
    };
    for (const [i, of] of processes.entries()) {
      this.life(of, 'start', 1 + i);
      this.life(of, 'ready', 60 + i * 4);
    }
  }

  life(of: string, phase: 'start' | 'ready' | 'paused' | 'resumed' | 'exit', at: number, reason?: string): void {
    this.#put(at, { type: 'life', of, phase, ...(reason === undefined ? {} : { reason }) });
  }

  /** Adds a lab operation or a command, and returns its `op`. */
  operation(
    process: string,
    operation: string,
    [from, to]: readonly [from: number, to: number | undefined],
    more: {
      parent?: number;
      args?: unknown;
      reply?: unknown;
      line?: number;
      service?: string;
      type?: Completion['type'];
    } & Partial<Pick<Completion, 'token' | 'fence' | 'lease' | 'error'>> = {},
  ): number {
    const op = more.parent === undefined ? this.#op++ : this.#command++;
    const line =
      more.line === undefined ? {} : { line: { file: `redis-lock/${this.header.client}.ts`, line: more.line } };
    const parent = more.parent === undefined ? {} : { parent: more.parent };
    const service = more.service === undefined ? {} : { service: more.service };
    const fields = { process, operation, op, key: lockKey, ...parent, ...line, ...service };
    this.#put(from, { type: 'invoke', ...fields, ...(more.args === undefined ? {} : { value: more.args }) });
    if (to === undefined) return op;
    const { token, fence, lease, error } = more;
    this.#put(to, {
      type: more.type ?? 'ok',
      ...fields,
      ...(more.reply === undefined ? {} : { value: more.reply }),
      ...(token === undefined ? {} : { token }),
      ...(fence === undefined ? {} : { fence }),
      ...(lease === undefined ? {} : { lease }),
      ...(error === undefined ? {} : { error }),
    });
    return op;
  }

  /** Adds an `acquire` operation that polls every 50 ms. Returns the operation ID. */
  acquire(process: string, requestedAt: number, acquiredAt: number | undefined, token: string, ttl: number): number {
    const won = acquiredAt === undefined ? undefined : acquiredAt + 0.4;
    const lease = acquiredAt === undefined ? {} : { token, lease: { from: acquiredAt * ms, length: ttl * ms } };
    const op = this.operation(process, 'acquire', [requestedAt, won], { args: ttl, ...lease });
    const args = [lockKey, token, 'PX', ttl, 'NX'];
    const until = acquiredAt ?? requestedAt + 3000;
    for (let at = requestedAt + 0.2; at < until - 20; at += 50.4) {
      this.operation(process, 'redis.set', [at, at + 0.3], { parent: op, args, reply: null, line: 9 });
    }
    if (acquiredAt === undefined) return op;
    this.operation(process, 'redis.set', [acquiredAt, acquiredAt + 0.3], { parent: op, args, reply: 'OK', line: 9 });
    this.state(token, process, ttl, 'set', acquiredAt + 0.5);
    return op;
  }

  /**
   * Adds a `release` operation that sends either DEL or a compare-and-delete script. Returns the command's operation
   * ID.
   * @param reply the number of keys removed
   */
  release(process: string, at: number, command: 'redis.del' | 'redis.eval', reply: number, token: string): number {
    const op = this.operation(process, 'release', [at, at + 0.6], {
      reply: command === 'redis.del' ? true : reply === 1,
    });
    const script = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
    const args = command === 'redis.del' ? [lockKey] : [script, 1, lockKey, token];
    const made = this.operation(process, command, [at + 0.1, at + 0.4], { parent: op, args, reply, line: 18 });
    if (reply === 1) this.state(null, null, undefined, 'del', at + 0.5);
    return made;
  }

  work(process: string, from: number, to: number): number {
    return this.operation(process, 'work', [from, to], { args: to - from });
  }

  state(
    value: string | null,
    owner: string | null,
    left: number | undefined,
    cause: string,
    at: number,
    service = 'redis',
  ): void {
    this.#put(at, {
      type: 'state',
      service,
      key: lockKey,
      value,
      owner,
      left: left === undefined ? null : left * ms,
      cause,
    });
  }

  /** Adds a process's ephemeral node to the lock queue. */
  znode(process: string, at: number): void {
    const node = { type: 'state', service: 'zookeeper', key: `${lockKey}/${process}`, value: '' } as const;
    this.#put(at, { ...node, owner: process, left: null, cause: 'create', session: '1' });
  }

  /** Adds a Postgres state event for the order's row. */
  row(status: string, fence: number, at: number, cause = 'update'): void {
    const value = JSON.stringify({ id: 'order-42', status, fence });
    this.#put(at, {
      type: 'state',
      service: 'postgres',
      key: 'orders/order-42',
      value,
      owner: null,
      left: null,
      cause,
    });
  }

  fault(fault: FaultKind, target: string, from: number, to?: number): void {
    const id = this.#fault++;
    this.#put(from, { type: 'fault', fault, phase: 'begin', target, id, by: 'scene' });
    if (to !== undefined) this.#put(to, { type: 'fault', fault, phase: 'end', target, id, by: 'scene' });
  }

  verdict(at: number, verdict: Omit<Unrecorded<Verdict>, 'type' | 'time'>): History {
    this.#put(at, { type: 'verdict', ...verdict });
    return this.history();
  }

  history(): History {
    const sorted = this.#events.toSorted((a, b) => a.time - b.time);
    return migrate({
      header: this.header,
      events: sorted.map((event, index) => ({ ...event, index }) as HistoryEvent),
    });
  }

  #put(at: number, event: Unrecorded extends infer E ? (E extends Unrecorded ? Omit<E, 'time'> : never) : never): void {
    this.#events.push({ ...event, time: Math.round(at * ms) } as Unrecorded);
  }
}
