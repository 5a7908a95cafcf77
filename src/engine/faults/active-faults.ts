/** The faults of a run: all are on the history, and all are undone. */
import type { Link } from '../../network/link.ts';
import { HumanError } from '../../protocol/errors.ts';
import { type FaultKind, faults } from '../../protocol/faults.ts';
import type { Fault } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import type { Recorder } from '../recording/recorder.ts';
import { type Effect, effectOf, type FaultTargets } from './effects.ts';

interface Active extends Pick<Fault, 'fault' | 'target' | 'id' | 'by' | 'at'> {
  readonly effect: Effect;
}

export class ActiveFaults {
  readonly #targets: FaultTargets;
  readonly #recorder: Recorder;
  readonly #active = new Set<Active>();
  #ids = 0;
  #over = false;

  constructor(targets: FaultTargets, recorder: Recorder) {
    this.#targets = targets;
    this.#recorder = recorder;
  }

  /** Whether a fault of this kind was placed on the target in this run and is not undone. */
  isActive(fault: FaultKind, target: string): boolean {
    return this.#find(fault, target) !== undefined;
  }

  /** Whether a fault keeps this server from answering. */
  isSilenced(server: string): boolean {
    return [...this.#active].some(({ fault, target }) => target === server && faults[fault].server?.silences);
  }

  /**
   * Places a fault; nothing happens when it is there already, or after {@link endAll}: a scene that was ended may play on for a
   * moment, and nobody would undo it.
   * @throws HumanError 'no-such-fault' when the target cannot be struck so
   */
  async begin(fault: FaultKind, target: string, by: Fault['by']): Promise<void> {
    if (this.#over || this.isActive(fault, target)) return;
    const [resolved, effect] = effectOf(fault, target, this.#targets);
    if (!effect) throw noSuchFault(fault, target);
    const active = { fault, target, by, id: this.#ids++, effect };
    // A fault injected during a restart takes effect after it, so the restart does not end it.
    const over = [...this.#active].filter((other) => other.target === target && effect.ends?.includes(other.fault));
    this.#active.add(active);
    // A freeze is on record from when it holds, all else from before it strikes.
    if (fault === 'freeze') await effect.inject();
    this.#record(active, 'begin');
    if (fault !== 'freeze') await this.#recorder.suspendTimeouts(effect.inject());
    for (const other of over) this.#end(other);
    if (faults[fault][resolved]?.duration === 'instant') this.#end(active);
  }

  /**
   * Takes note of a fault that has struck by itself: a client stands where it was told to stand.
   * @returns what undoes it; that is so, too, once the scene is over
   */
  recordInjected(
    { fault, target, by, at }: Pick<Fault, 'fault' | 'target' | 'by' | 'at'>,
    heal: () => void,
  ): () => void {
    const active: Active = { fault, target, by, at, id: this.#ids++, effect: { inject: () => {}, heal } };
    this.#active.add(active);
    this.#record(active, 'begin');
    return () => {
      if (!this.#active.has(active)) return;
      heal();
      this.#end(active);
    };
  }

  /** Undoes a fault; nothing happens when it is not there or cannot be undone. */
  async end(fault: FaultKind, target: string): Promise<void> {
    const active = this.#find(fault, target);
    if (active) await this.#heal(active);
  }

  /** The link of this name. @throws HumanError 'no-such-fault' */
  link(target: string): Link {
    const link = this.#targets.links.get(target);
    if (!link) throw noSuchFault('hold', target);
    return link;
  }

  /**
   * Undoes all; a fault ends with its scene. Side by side: of an ensemble no server is back before most of them are.
   * @throws what went wrong first, once all are tried
   */
  async endAll(): Promise<void> {
    this.#over = true;
    const ends = [...this.#active].filter(({ effect }) => !effect.outlastsRun).map((active) => this.#heal(active));
    for (const end of await Promise.allSettled(ends)) if (end.status === 'rejected') throw end.reason;
  }

  #find(fault: FaultKind, target: string): Active | undefined {
    return [...this.#active].find((active) => active.fault === fault && active.target === target);
  }

  async #heal(active: Active): Promise<void> {
    if (!active.effect.heal) return;
    await this.#recorder.suspendTimeouts(active.effect.heal());
    this.#end(active);
  }

  #end(active: Active): void {
    if (this.#active.delete(active)) this.#record(active, 'end');
  }

  #record({ fault, target, id, by, at }: Active, phase: Fault['phase']): void {
    const where = at ? { at } : {};
    this.#recorder.record({ type: 'fault', time: this.#recorder.now(), fault, phase, target, id, by, ...where });
  }
}

function noSuchFault(fault: FaultKind, target: string): HumanError {
  return new HumanError(
    'no-such-fault',
    text(`'${fault}' cannot be done to '${target}' here.`, `这里不能对 '${target}' 执行 '${fault}'。`),
  );
}
