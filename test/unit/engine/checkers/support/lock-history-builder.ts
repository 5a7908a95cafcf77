/** Builds lock histories for tests. Times are in milliseconds, and the remaining event fields get defaults. */

import type { FaultKind } from '../../../../../src/common/faults/faults.ts';
import type { Completion, HistoryEvent, ServerState, Unrecorded } from '../../../../../src/common/protocol/history.ts';

export const key = 'lock:order-42';

export class Script {
  readonly events: HistoryEvent[] = [];
  #ops = 0;

  /** Starts an operation, or a command within the operation `parent`. */
  invoke(
    ms: number,
    process: string,
    operation: string,
    more: { parent?: number; line?: number; key?: string } = {},
  ): number {
    const op = this.#ops++;
    const line = more.line === undefined ? {} : { line: { file: 'redis-lock/naive.ts', line: more.line } };
    const parent = more.parent === undefined ? {} : { parent: more.parent };
    this.#add({ type: 'invoke', time: ms * 1e6, process, operation, op, key: more.key ?? key, ...parent, ...line });
    return op;
  }

  /** Completes an operation. `more` adds fields such as the response or the lease. */
  end(ms: number, op: number, type: Completion['type'], more: Partial<Completion> = {}): void {
    const began = this.events.find((event) => event.type === 'invoke' && event.op === op);
    if (began?.type !== 'invoke') throw new Error(`no operation ${op}`);
    this.#add({ ...began, ...more, type, time: ms * 1e6 });
  }

  /** Records an operation or command that succeeds after 1 ms. */
  did(
    ms: number,
    process: string,
    operation: string,
    value: unknown,
    more: { parent?: number; line?: number } = {},
  ): number {
    const op = this.invoke(ms, process, operation, more);
    this.end(ms + 1, op, 'ok', { value });
    return op;
  }

  /**
   * Records an `acquire` call that succeeds immediately. Returns the operation ID of its SET command.
   * @param lease the lease duration in milliseconds
   */
  acquire(ms: number, process: string, lease?: number): number {
    const op = this.invoke(ms, process, 'acquire');
    const command = this.did(ms, process, 'redis.set', 'OK', { parent: op, line: 9 });
    this.state(ms + 1, process, lease === undefined ? null : lease);
    this.end(ms + 1, op, 'ok', lease === undefined ? {} : { lease: { from: ms * 1e6, length: lease * 1e6 } });
    return command;
  }

  state(ms: number, owner: string | null, left: number | null, cause = owner === null ? 'del' : 'set'): void {
    const seen: Unrecorded<ServerState> = {
      type: 'state',
      time: ms * 1e6,
      service: 'redis',
      key,
      value: owner,
      owner,
      left: left === null ? null : left * 1e6,
      cause,
    };
    this.#add(seen);
  }

  /**
   * Records the creation of a znode in the lock queue. If `owner` is null, records the znode's deletion instead.
   * @param first the process that holds the lock after the change
   */
  znode(
    ms: number,
    name: string,
    owner: string | null,
    first: string | null,
    cause = owner ? 'create' : 'delete',
  ): void {
    const path = `${key}/${name}`;
    const was = this.events.findLast((event) => event.type === 'state' && event.key === path && event.owner !== null);
    const of = (process: string | null): Pick<ServerState, 'owner' | 'session'> => ({
      owner: process,
      session: process && `0x${process}`,
    });
    const session = `0x${owner ?? (was?.type === 'state' ? was.owner : '')}`;
    const seen = { type: 'state', time: ms * 1e6, service: 'zookeeper', left: null, cause } as const;
    this.#add({ ...seen, key: path, value: owner && '', owner, session, queue: key });
    const ahead = this.events.findLast((event) => event.type === 'state' && event.key === key);
    if (ahead?.type === 'state' && ahead.owner === first) return;
    this.#add({ ...seen, key, value: first && `${key}/${first}-node`, ...of(first) });
  }

  fault(ms: number, fault: FaultKind, target: string, phase: 'begin' | 'end' = 'begin'): void {
    this.#add({ type: 'fault', time: ms * 1e6, fault, phase, target, id: 0, by: 'scene' });
  }

  /** Extends the run to the given time by adding a dummy log event. */
  log(ms: number): void {
    this.#add({ type: 'log', time: ms * 1e6, of: 'redis', text: 'ready' });
  }

  #add(event: Unrecorded): void {
    this.events.push({ ...event, index: this.events.length });
  }
}
