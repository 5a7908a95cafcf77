/** Tracks what the processes of a stepped run are doing, and explains what they are waiting for. */
import { hasTrait } from '../../common/commands/traits.ts';
import type { HeldCommand } from '../../common/protocol/client-messages.ts';
import type { Invoke, ServerState, Unrecorded } from '../../common/protocol/history.ts';
import type { NextStep } from '../../common/protocol/step/step-state.ts';
import { isBlockingCommand, isZnodeCommand } from '../../common/run-model/command-classification.ts';
import { isStatement } from '../../common/sql/analyze.ts';
import { isCompletion } from '../stage/operation.ts';

export type Open = Unrecorded<Invoke>;
export type Wait = Pick<NextStep, 'blockers' | 'resource'>;

export interface Held extends HeldCommand {
  readonly process: string;
  send(): void;
}

interface LockWait {
  readonly pid: number;
  readonly for: string;
  readonly blockedBy: readonly { readonly pid?: number; readonly name?: string; readonly prepared?: string }[];
}

export class Activities {
  readonly held = new Set<Held>();
  /** The operations and commands in progress. */
  readonly open = new Map<number, Open>();
  /** The latest state of each existing key. */
  readonly states = new Map<string, Unrecorded<ServerState>>();
  /** The processes between WATCH and EXEC. Adjusting a watched key's TTL would abort their transactions. */
  readonly watchingKeys = new Set<string>();
  readonly #names = new Map<number, string>();
  /** For each operation, its latest command if that command set a watch that has not fired. */
  readonly #watches = new Map<number | undefined, Open>();

  record(event: Unrecorded): void {
    if (event.type === 'invoke') {
      this.open.set(event.op, event);
      this.#names.set(event.op, event.operation);
      if (event.operation.endsWith('.watch')) this.watchingKeys.add(event.process);
      const setsWatch = isZnodeCommand(event.operation) && [event.value].flat().includes('watch');
      if (setsWatch) this.#watches.set(event.parent, event);
      else this.#watches.delete(event.parent);
    } else if (isCompletion(event)) {
      this.open.delete(event.op);
      if (hasTrait(event.operation, 'endsTransaction') || event.operation.endsWith('.unwatch'))
        this.watchingKeys.delete(event.process);
      if (event.type !== 'ok') this.#watches.delete(event.parent);
    } else if (event.type === 'watch' && this.#watches.get(event.parent)?.key === event.key) {
      this.#watches.delete(event.parent);
    } else if (event.type === 'state') {
      if (event.value === null) this.states.delete(`${event.service} ${event.key}`);
      else this.states.set(`${event.service} ${event.key}`, event);
    } else if (event.type === 'life' && event.phase === 'exit') {
      for (const held of this.held) if (held.process === event.of) this.held.delete(held);
    }
  }

  /** Forgets the watches of a process whose session has ended. */
  forgetWatches(process: string): void {
    for (const [op, watch] of this.#watches) if (watch.process === process) this.#watches.delete(op);
  }

  nameOf(op: number | undefined): string | undefined {
    return op === undefined ? undefined : this.#names.get(op);
  }

  /** Returns the commands in flight, and the operations that have no command in flight or held. */
  leaves(): Open[] {
    const parents = new Set([...this.held, ...this.open.values()].map(({ parent }) => parent));
    return [...this.open.values()].filter(({ op, service }) => service !== undefined || !parents.has(op));
  }

  /** Returns the command whose watch an operation is waiting for. */
  watchOf({ op }: Open): Open | undefined {
    return this.#watches.get(op);
  }

  /** Returns what a leaf is waiting for, according to the latest server state. */
  waitOf(leaf: Open): Wait | undefined {
    const { op, process, service, operation, value, key } = leaf;
    if (service === undefined) {
      const watch = this.watchOf(leaf);
      const node = watch && this.states.get(`${watch.service} ${watch.key}`);
      return node && { resource: node.key, blockers: node.owner ? [node.owner] : [] };
    }
    const open = [...this.open.values()];
    if (open.some(({ parent }) => parent === op)) return { blockers: [service] };
    if (isBlockingCommand(operation, [value].flat())) return { resource: key };
    if (!isStatement(operation)) return undefined;
    const sent = open.filter((other) => other.process === process && other.service === service);
    const wait = this.#lockWaits(service, process)[sent.indexOf(leaf)];
    return wait && { resource: wait.for, blockers: wait.blockedBy.flatMap((one) => one.prepared || one.name || []) };
  }

  /** Whether sessions wait for each other on one server, which will soon abort one of them. */
  get isDeadlocked(): boolean {
    return [...new Set([...this.states.values()].map(({ service }) => service))].some((service) => {
      let waits = this.#lockWaits(service);
      for (let rounds = waits.length; rounds > 0; rounds--) {
        const waiting = new Set<number | undefined>(waits.map(({ pid }) => pid));
        waits = waits.filter(({ blockedBy }) => blockedBy.some(({ pid }) => waiting.has(pid)));
      }
      return waits.length > 0;
    });
  }

  #lockWaits(server: string, process?: string): LockWait[] {
    return [...this.states.values()]
      .filter(({ service, key }) => service === server && key.startsWith('waiting/'))
      .filter(({ key }) => process === undefined || key === `waiting/${process}`)
      .flatMap(({ value }) => JSON.parse(value ?? '[]') as LockWait[]);
  }
}
