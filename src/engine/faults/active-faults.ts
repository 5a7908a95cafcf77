/** Tracks a run's active faults, records them in the history and heals them when the run ends. */

import { type FaultKind, faults } from '../../common/faults/faults.ts';
import type { Fault } from '../../common/protocol/history.ts';
import type { Rejection } from '../../common/servers/server-errors.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { ErrorInjector } from '../../servers/core/error-injector.ts';
import type { Link } from '../../servers/network/link.ts';
import type { Recorder } from '../recording/recorder.ts';
import { type Effect, effectOf, type FaultTargets } from './effects.ts';

interface Active extends Pick<Fault, 'fault' | 'target' | 'id' | 'by' | 'at' | 'command' | 'error'> {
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

  /** Returns whether a fault of this kind has been injected into the target and not yet healed. */
  isActive(fault: FaultKind, target: string): boolean {
    return this.#find(fault, target) !== undefined;
  }

  /** Returns whether the server is unresponsive because of an active fault. */
  isSilenced(server: string): boolean {
    return [...this.#active].some(({ fault, target }) => target === server && faults[fault].server?.silences);
  }

  /**
   * Injects a fault unless it is already active. Does nothing once {@link endAll} has been called. An aborted scene may
   * keep running briefly, and a fault injected during that time would never be healed.
   * @throws HumanError 'no-such-fault' if the target does not support the fault.
   */
  async begin(fault: FaultKind, target: string, by: Fault['by'], command = this.#waitingAt(target)): Promise<void> {
    if (this.#over || this.isActive(fault, target)) return;
    const [resolved, effect] = effectOf(fault, target, this.#targets);
    if (!effect) throw noSuchFault(fault, target);
    const active = { fault, target, by, command, id: this.#ids++, effect };
    // Decide up front which faults to end. A fault that is injected during a restart takes effect once the restart
    // finishes, so that fault must stay active.
    const over = [...this.#active].filter((other) => other.target === target && effect.ends?.includes(other.fault));
    this.#active.add(active);
    // Record a `freeze` fault only after it has taken effect. Record all other faults before injecting them.
    if (fault === 'freeze') await effect.inject();
    this.#record(active, 'begin');
    if (fault !== 'freeze') await this.#recorder.suspendTimeouts(effect.inject());
    for (const other of over) this.#end(other);
    if (faults[fault][resolved]?.duration === 'instant') this.#end(active);
  }

  /**
   * Records a fault that is already in effect, such as a client waiting at a crash point.
   * @returns A function that heals the fault. The fault is also healed when the scene ends.
   */
  recordInjected(details: Pick<Fault, 'fault' | 'target' | 'by' | 'at' | 'command'>, heal: () => void): () => void {
    const active: Active = { ...details, id: this.#ids++, effect: { inject: () => {}, heal } };
    this.#active.add(active);
    this.#record(active, 'begin');
    return () => {
      if (!this.#active.has(active)) return;
      heal();
      this.#end(active);
    };
  }

  /**
   * Injects a `reject` fault, which ends by itself after the last rejected command. Nothing is recorded if the link
   * cannot produce the error, for example because a connection is encrypted.
   */
  reject(target: string, rejection: Rejection): void {
    const { interceptor } = this.link(target);
    if (this.#over || this.isActive('reject', target)) return;
    if (!(interceptor instanceof ErrorInjector) || !interceptor.canInject(rejection)) return;
    const effect = { inject: () => {}, heal: () => interceptor.stop() };
    const [{ error }, command] = [rejection, this.#waitingAt(target)];
    const active: Active = { fault: 'reject', target, by: 'scene', command, error, id: this.#ids++, effect };
    this.#active.add(active);
    interceptor.start(rejection, () => this.#end(active));
    this.#record(active, 'begin');
  }

  /** Reserves an ID for a fault that the caller records. */
  nextId(): number {
    return this.#ids++;
  }

  /** Heals a fault. Does nothing if the fault is not active or cannot be healed. */
  async end(fault: FaultKind, target: string): Promise<void> {
    const active = this.#find(fault, target);
    if (active) await this.#heal(active);
  }

  /**
   * Returns the link with this name.
   * @throws HumanError 'no-such-fault' if the link does not exist.
   */
  link(target: string): Link {
    const link = this.#targets.links.get(target);
    if (!link) throw noSuchFault('hold', target);
    return link;
  }

  /**
   * Heals the remaining faults at the end of a scene. They are healed in parallel, because no member of an ensemble
   * becomes ready until a quorum is running.
   * @throws The first error, after all attempts have finished.
   */
  async endAll(): Promise<void> {
    this.#over = true;
    const ends = [...this.#active].filter(({ effect }) => !effect.outlastsRun).map((active) => this.#heal(active));
    for (const end of await Promise.allSettled(ends)) if (end.status === 'rejected') throw end.reason;
  }

  #find(fault: FaultKind, target: string): Active | undefined {
    return [...this.#active].find((active) => active.fault === fault && active.target === target);
  }

  /** Returns the command that waits at a crash point of a process, or that waits there to be sent over a link. */
  #waitingAt(name: string): number | undefined {
    return [...this.#active].findLast(
      ({ target, at }) => at && (target === name || (at.side === 'before' && `${target}>${at.service}` === name)),
    )?.command;
  }

  async #heal(active: Active): Promise<void> {
    if (!active.effect.heal) return;
    await this.#recorder.suspendTimeouts(active.effect.heal());
    this.#end(active);
  }

  #end(active: Active): void {
    if (this.#active.delete(active)) this.#record(active, 'end');
  }

  #record({ fault, target, id, by, at, command, error }: Active, phase: Fault['phase']): void {
    const where = {
      ...(at && { at }),
      ...(error && { error }),
      ...(phase === 'begin' && command !== undefined && { command }),
    };
    this.#recorder.record({ type: 'fault', time: this.#recorder.now(), fault, phase, target, id, by, ...where });
  }
}

function noSuchFault(fault: FaultKind, target: string): HumanError {
  return new HumanError(
    'no-such-fault',
    text(
      `The fault '${fault}' cannot be injected into '${target}' in this scene.`,
      `当前场景无法向 '${target}' 注入故障 '${fault}'。`,
    ),
  );
}
