/** Builds service histories for tests. Times are in milliseconds, and the remaining event fields get defaults. */

import type { FaultKind } from '../../../../../src/common/faults/faults.ts';
import { migrateEvents } from '../../../../../src/common/history/migration/migrate.ts';
import type { Completion, HistoryEvent, Unrecorded } from '../../../../../src/common/protocol/history.ts';

interface Row {
  /** The process that wrote the row. */
  readonly by?: string;
  readonly cause?: string;
  readonly transaction?: string;
  /** Time at which the state began, in milliseconds. */
  readonly since?: number;
}

export class ServicesScript {
  readonly #events: Unrecorded[] = [];
  #ops = 0;

  /** The events sorted by time, as a checker receives them. */
  get events(): HistoryEvent[] {
    const events = this.#events
      .toSorted((a, b) => a.time - b.time)
      .map((event, index) => ({ ...event, index }) as HistoryEvent);
    return [...migrateEvents(events)];
  }

  /** Records a client operation. If `to` is undefined, the operation never completes. */
  operation(
    [from, to]: readonly [number, number?],
    process: string,
    operation: string,
    value: unknown,
    end: { type?: Completion['type']; reply?: unknown } = {},
  ): number {
    return this.#add([from, to], { process, operation }, value, end);
  }

  /** Records a command that an operation sends to a service. */
  command(
    [from, to]: readonly [number, number?],
    parent: number,
    to_: { process: string; service: string; operation?: string; line?: number },
    value: readonly unknown[],
    end: { type?: Completion['type']; reply?: unknown } = {},
  ): number {
    const { process, service, operation = 'postgres.query', line } = to_;
    const location = line === undefined ? {} : { line: { file: 'saga/mine.ts', line } };
    return this.#add([from, to], { process, operation, parent, service, ...location }, value, end);
  }

  /** Records the state of a key on a server. */
  state(ms: number, service: string, key: string, value: unknown, row: Row = {}): void {
    const { by, cause = 'update', transaction, since } = row;
    this.#events.push({
      type: 'state',
      time: ms * 1e6,
      service,
      key,
      value: value === null || typeof value === 'string' ? value : JSON.stringify(value),
      owner: null,
      left: null,
      cause,
      ...(by === undefined ? {} : { by }),
      ...(transaction === undefined ? {} : { transaction }),
      ...(since === undefined ? {} : { since: since * 1e6 }),
    });
  }

  fault(ms: number, fault: FaultKind, target: string, phase: 'begin' | 'end' = 'begin'): void {
    this.#events.push({ type: 'fault', time: ms * 1e6, fault, phase, target, id: 0, by: 'scene' });
  }

  exit(ms: number, of: string): void {
    this.#events.push({ type: 'life', time: ms * 1e6, of, phase: 'exit', reason: 'SIGKILL' });
  }

  /** Extends the run to the given time by adding a dummy log event. */
  log(ms: number): void {
    this.#events.push({ type: 'log', time: ms * 1e6, of: 'orders', text: 'ready' });
  }

  #add(
    [from, to]: readonly [number, number?],
    fields: { process: string; operation: string; parent?: number; service?: string },
    value: unknown,
    { type = 'ok', reply }: { type?: Completion['type']; reply?: unknown },
  ): number {
    const op = this.#ops++;
    this.#events.push({ type: 'invoke', time: from * 1e6, op, ...fields, value });
    if (to !== undefined) this.#events.push({ type, time: to * 1e6, op, ...fields, value: reply });
    return op;
  }
}
