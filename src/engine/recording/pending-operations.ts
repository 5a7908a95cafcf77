/** What the clients of a run were asked for and have sent, until it has an outcome. No client's word is recorded unchecked. */
import type { FromClient } from '../../protocol/client-messages.ts';
import type { Recorder } from './recorder.ts';
import type { ValueOwners } from './value-owners.ts';

interface Asked {
  readonly op: number;
  readonly operation: string;
  readonly key?: string;
  readonly value?: unknown;
}

interface Open {
  readonly operation: string;
  readonly process: string;
  readonly time: number;
  readonly key?: string | undefined;
  readonly parent?: number | undefined;
  readonly value?: unknown;
}

export class PendingOperations {
  readonly #names: readonly string[];
  readonly #owners: ValueOwners;
  readonly #recorder: () => Recorder | undefined;
  /** Operations and commands without an outcome yet, by `op`. */
  readonly #open = new Map<number, Open>();
  /** Number of the next command of each client, among its own. */
  readonly #nextCommand = new Map<string, number>();
  #operations = 0;

  /** @param recorder undefined before the run and after it */
  constructor(names: readonly string[], owners: ValueOwners, recorder: () => Recorder | undefined) {
    this.#names = names;
    this.#owners = owners;
    this.#recorder = recorder;
  }

  /** A client is asked for an operation. When that begins and when it ends is for us to say, not for the client. */
  ask(process: string, operation: string, key: string | undefined, value: unknown): Asked {
    const op = this.#operations++;
    const asked = { op, operation, ...(key === undefined ? {} : { key }), ...(value === undefined ? {} : { value }) };
    this.#record((time) => {
      this.#open.set(op, { process, time, ...asked });
      return { type: 'invoke', time, process, ...asked };
    });
    return asked;
  }

  /** An operation has ended: by this client's word, at this moment, and only if it had been asked for it. */
  done(name: string, op: number, outcome: Extract<FromClient, { type: 'done' }>['outcome']): void {
    const asked = this.#open.get(op);
    if (!asked || asked.process !== name || asked.parent !== undefined) return;
    this.#open.delete(op);
    const { operation, key, time: from, value: wanted } = asked;
    this.#record((time) => {
      const { lease, ...told } = outcome;
      // A lease is as long as it was asked for, and cannot have begun before.
      const length = Number(wanted) * 1e6;
      const granted = lease && length > 0 && { ...lease, from: Math.min(time, Math.max(from, lease.from)), length };
      return { ...told, time, process: name, operation, op, key, ...(granted ? { lease: granted } : {}) };
    });
  }

  /** A command, by the client's word: for the picture and for the line that is to blame. */
  command(name: string, told: Extract<FromClient, { type: 'event' }>['event']): void {
    const op = told.type === 'watch' ? told.setBy : told.op;
    const recorder = this.#recorder();
    if (!recorder || told.parent === undefined || Math.floor(op / 1_000_000) !== this.#names.indexOf(name) + 1) return;
    // A client speaks for itself, and not of the future.
    const event = { ...told, process: name, time: Math.min(told.time, recorder.now()) };
    if (event.type === 'invoke') {
      this.#nextCommand.set(name, (event.op % 1_000_000) + 1);
      this.#open.set(event.op, event);
      this.#owners.note(name, event.value);
    } else if (event.type !== 'watch' && !this.#open.delete(event.op)) {
      return;
    }
    recorder.record(event);
  }

  /** Where a client that is started again goes on numbering its commands. */
  nextCommand(name: string): number {
    return this.#nextCommand.get(name) ?? 0;
  }

  /** What a dead client had under way may have happened or not. */
  died(name: string): void {
    for (const [op, { operation, process, key, parent }] of this.#open) {
      if (process !== name) continue;
      this.#open.delete(op);
      this.#record((time) => ({ type: 'info', time, op, operation, process, key, parent, error: `${name} ended` }));
    }
  }

  #record(event: (time: number) => Parameters<Recorder['record']>[0]): void {
    const recorder = this.#recorder();
    recorder?.record(event(recorder.now()));
  }
}
