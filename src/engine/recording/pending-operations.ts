/** Tracks operations and commands until they complete, and validates client reports before recording them. */
import type { FromClient } from '../../common/protocol/client-messages.ts';
import type { Invoke } from '../../common/protocol/history.ts';
import type { Recorder } from './recorder.ts';
import type { ValueOwners } from './value-owners.ts';

interface Invocation {
  readonly op: number;
  readonly operation: string;
  readonly key?: string;
  readonly value?: unknown;
}

type Open = Omit<Invoke, 'type' | 'index'>;

export class PendingOperations {
  readonly #names: readonly string[];
  readonly #owners: ValueOwners;
  readonly #recorder: () => Recorder | undefined;
  /** Pending operations and commands, keyed by `op`. */
  readonly #open = new Map<number, Open>();
  /** Each client's next command number. */
  readonly #nextCommand = new Map<string, number>();
  #operations = 0;

  /** @param recorder Returns the run's recorder, or undefined if the run is not in progress. */
  constructor(names: readonly string[], owners: ValueOwners, recorder: () => Recorder | undefined) {
    this.#names = names;
    this.#owners = owners;
    this.#recorder = recorder;
  }

  /** Records the invocation of an operation. Start and end times are set by the engine, never by the client. */
  ask(process: string, operation: string, key: string | undefined, value: unknown): Invocation {
    const op = this.#operations++;
    const invocation = {
      op,
      operation,
      ...(key === undefined ? {} : { key }),
      ...(value === undefined ? {} : { value }),
    };
    this.#record((time) => {
      this.#open.set(op, { process, time, ...invocation });
      return { type: 'invoke', time, process, ...invocation };
    });
    return invocation;
  }

  /** Records an operation's completion at the current time. Ignores operations that were not invoked on this client. */
  done(name: string, op: number, outcome: Extract<FromClient, { type: 'done' }>['outcome']): void {
    const invocation = this.#open.get(op);
    if (!invocation || invocation.process !== name || invocation.parent !== undefined) return;
    this.#open.delete(op);
    const { operation, key, time: from, value: wanted } = invocation;
    this.#record((time) => {
      const { lease, ...reported } = outcome;
      // Do not rely on the lease times that the client reported. Use the requested duration, and make sure that the
      // lease starts no earlier than the request.
      const length = Number(wanted) * 1e6;
      const granted = lease && length > 0 && { ...lease, from: Math.min(time, Math.max(from, lease.from)), length };
      return { ...reported, time, process: name, operation, op, key, ...(granted ? { lease: granted } : {}) };
    });
  }

  /** Records a command reported by a client. Commands are used for the timeline and to locate the faulty line. */
  command(name: string, reported: Extract<FromClient, { type: 'event' }>['event']): void {
    const op = reported.type === 'watch' ? reported.setBy : reported.op;
    const recorder = this.#recorder();
    if (!recorder || reported.parent === undefined || Math.floor(op / 1_000_000) !== this.#names.indexOf(name) + 1)
      return;
    // A client cannot report events for another client or with a future timestamp.
    const event = { ...reported, process: name, time: Math.min(reported.time, recorder.now()) };
    if (event.type === 'invoke') {
      this.reserve(name, event.op);
      this.#open.set(event.op, event);
      this.#owners.note(name, event.value);
    } else if (event.type !== 'watch' && !this.#open.delete(event.op)) {
      return;
    }
    recorder.record(event);
  }

  /** Keeps a restarted client from using a command's number again. A fault can name a command that is never sent. */
  reserve(name: string, op: number): void {
    this.#nextCommand.set(name, Math.max(this.nextCommand(name), (op % 1_000_000) + 1));
  }

  /** Returns the next command number for a client, so that numbering can continue after a restart. */
  nextCommand(name: string): number {
    return this.#nextCommand.get(name) ?? 0;
  }

  /** Records an unknown outcome for every operation and command that was pending when the client exited. */
  died(name: string): void {
    for (const [op, { operation, process, key, parent, request, connection, transaction }] of this.#open) {
      if (process !== name) continue;
      this.#open.delete(op);
      const fields = { op, operation, process, key, parent, request, connection, transaction };
      this.#record((time) => ({ type: 'info', time, ...fields, error: `${name} ended` }));
    }
  }

  #record(event: (time: number) => Parameters<Recorder['record']>[0]): void {
    const recorder = this.#recorder();
    recorder?.record(event(recorder.now()));
  }
}
