/** Runs the actors' scripts, and holds them at their gates. */
import type { Completion } from '../../common/protocol/history.ts';
import type { Text } from '../../common/text/text.ts';
import { isCompletion, type Stage, type Stepping } from '../stage/stage.ts';
import type { Actor, ActorControls, ActorScript } from './step-workload.ts';

export interface Gate {
  readonly process: string;
  readonly label: Text;
  readonly id: string | undefined;
  open(): void;
}

export class ActorScripts {
  readonly gates = new Set<Gate>();
  readonly #running = new Map<Actor, ActorControls>();
  readonly #waiting = new Map<number, (completion: Completion) => void>();
  readonly #failure = Promise.withResolvers<never>();
  readonly #group: Stepping['group'];
  #isFree = false;

  constructor(stage: Stage, { group }: Stepping) {
    this.#group = group;
    this.#failure.promise.catch(() => {});
    stage.listen((event) => isCompletion(event) && this.#waiting.get(event.op)?.(event as Completion));
  }

  /** Rejects if a script throws. */
  get failure(): Promise<never> {
    return this.#failure.promise;
  }

  /** The processes whose scripts should end, but have not ended yet. */
  get unfinished(): string[] {
    return [...this.#running.keys()].flatMap(({ process, endless }) => (endless ? [] : process));
  }

  start(actor: Actor, script: ActorScript | undefined): void {
    if (!script) return;
    const { process } = actor;
    const isCurrent = (): boolean => this.#running.get(actor) === controls;
    const invoke = (operation: string, key: string | undefined, value: unknown): Promise<Completion> =>
      new Promise((resolve) => {
        this.#waiting.set(this.#group.invoke(process, operation, key, value), (end) => isCurrent() && resolve(end));
      });
    const controls: ActorControls = {
      invoke,
      ask: (operation, request) => invoke(operation, undefined, request),
      gate: (label, id) =>
        new Promise((resolve) => {
          const gate: Gate = { process, label, id, open: () => this.gates.delete(gate) && resolve() };
          this.gates.add(gate);
          if (this.#isFree) gate.open();
        }),
    };
    this.#running.set(actor, controls);
    script(controls).then(() => isCurrent() && this.#running.delete(actor), this.#failure.reject);
  }

  /** Abandons the script of a process that is about to crash. */
  abandon(actor: Actor): void {
    this.#running.delete(actor);
    for (const gate of this.gates) if (gate.process === actor.process) this.gates.delete(gate);
  }

  openAllGates(): void {
    this.#isFree = true;
    for (const gate of this.gates) gate.open();
  }
}
