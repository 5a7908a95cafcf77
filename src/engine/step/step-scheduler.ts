/** Holds the actors' commands, lists the possible moves, and carries them out. */
import { setTimeout as delay } from 'node:timers/promises';
import { formatMove, type Move, type MoveKind } from '../../common/protocol/step/moves.ts';
import type { ActorState, NextStep, PlayedMove, Position } from '../../common/protocol/step/step-state.ts';
import { effectOf, isPreparation, reconnectsEagerly } from '../../common/run-model/command-classification.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { text } from '../../common/text/text.ts';
import type { Stage, Stepping } from '../stage/stage.ts';
import { Activities, type Held, type Open } from './activities.ts';
import { ActorScripts } from './actor-scripts.ts';
import { DisturbedRun, Settler } from './settler.ts';
import type { Actor, StepWorkload } from './step-workload.ts';

/** Keys that expire within this many milliseconds of each other expire in one move, so that none is left about to. */
const sameExpiry = 5000;
/** How long a client may take to reconnect, and a server to notice a broken connection, in milliseconds. */
const afterSever = { reconnect: 5000, notice: 25 };
/** An automatic command that repeats more often than this in one move is held, because its process is polling. */
const automaticRepeats = 8;

type Details = Pick<PlayedMove, 'command' | 'label' | 'line'>;

export interface Option extends Move {
  readonly move: string;
  readonly actor: Actor | undefined;
  readonly details: Details;
  /** Set if the move only lets time pass. */
  readonly waits?: true;
  /** The ID that a script gave to the gate that the move opens. */
  readonly gate?: string | undefined;
  act(): unknown;
}

type Traits = Pick<Option, 'waits' | 'gate'>;
type Offer = (kind: MoveKind, target: string, act: Option['act'], details?: Details, traits?: Traits) => string[];

export class StepScheduler {
  readonly scripts: ActorScripts;
  readonly #stage: Stage;
  readonly #parts: Stepping;
  readonly #workload: StepWorkload;
  readonly #activities = new Activities();
  readonly #settler: Settler;
  readonly #restarted = new Set<string>();
  /** How often each automatic command has been requested in this move. */
  readonly #repeats = new Map<string, number>();
  /** Counts everything that must not happen between moves. */
  #changes = 0;

  constructor(stage: Stage, parts: Stepping, workload: StepWorkload) {
    this.#stage = stage;
    this.#parts = parts;
    this.#workload = workload;
    this.#settler = new Settler(stage, parts, this.#activities);
    this.scripts = new ActorScripts(stage, parts);
    stage.listen((event) => {
      this.#activities.record(event);
      if ('process' in event) this.#settler.touch(event.process);
      if (event.type !== 'log') this.#changes++;
    });
    parts.group.onHeld = (process, command, send) => this.#hold({ ...command, process, send });
  }

  async start(): Promise<void> {
    const { actors, before } = this.#workload;
    await before?.(this.#stage);
    await this.#control(actors.map(({ process }) => process));
    for (const actor of actors) this.scripts.start(actor, actor.script);
    await this.settle();
  }

  /** Stops holding commands, gates and timers. */
  async release(): Promise<void> {
    await this.#control([]);
    for (const held of this.#activities.held) this.#send([held]);
    this.scripts.openAllGates();
  }

  /**
   * Stops the clock until `next` resolves.
   * @throws DisturbedRun if anything happened meanwhile, such as a timeout on a server.
   */
  async pause<T>(next: () => Promise<T>): Promise<T> {
    const changes = this.#changes;
    const [, result] = await Promise.all([this.#parts.clock.stop(), next()]);
    await this.#parts.clock.resume();
    if (changes !== this.#changes || this.#activities.watchingKeys.size > 0) throw new DisturbedRun();
    this.#settler.hasPaused = true;
    return result;
  }

  async settle(): Promise<void> {
    await this.#settler.settle();
    const { group, clock } = this.#parts;
    // A restarted process does not know when the earlier pauses were, so it cannot adjust a server's timestamps.
    const readsClock = group.clocks.uses.some(({ process, service }) => service && this.#restarted.has(process));
    if (this.#settler.hasPaused && (readsClock || !clock.canStop)) throw new DisturbedRun();
  }

  /** Adds the move to `played` first, so that it is listed even if the code fails during it. */
  async play(option: Option, played: PlayedMove[] = []): Promise<void> {
    played.push({ move: option.move, time: this.#parts.recorder.now(), ...option.details });
    this.#repeats.clear();
    await option.act();
    await this.settle();
  }

  /** Returns what each actor would do next, and all possible moves except `finish`. */
  survey(): Omit<Position, 'played'> & { readonly options: readonly Option[] } {
    const options: Option[] = [];
    const offerFor =
      (actor?: Actor): Offer =>
      (kind, target, act, details = {}, traits = {}) => {
        if (kind !== 'run' && actor && !actor.faults?.some((fault) => fault === kind)) return [];
        const nth = 1 + options.filter((other) => other.kind === kind && other.target === target).length;
        const move = formatMove({ kind, target, nth });
        options.push({ kind, target, nth, move, actor, details, act, ...traits });
        return [move];
      };
    const actors = this.#workload.actors.map((actor) => this.#stateOf(actor, offerFor(actor)));
    return { actors, moves: this.#expirations(offerFor()), options };
  }

  #control(processes: readonly string[]): Promise<void> {
    this.#parts.clock.controlled = processes;
    return this.#parts.clock.advance(0);
  }

  #hold(held: Held): void {
    const { process, command } = held;
    const isSame = (other: Held): boolean => other.process === process && other.id === held.id;
    if (held.abandoned) return this.#send([...this.#activities.held].filter(isSame));
    const isAutomatic =
      isPreparation(command.operation) ||
      effectOf(command.operation, String([command.args].flat()[0])) === 'none' ||
      (this.#workload.actors.find((actor) => actor.process === process)?.isAutomatic?.(command) &&
        this.#countRepeat(held) <= automaticRepeats);
    this.#changes++;
    this.#settler.touch(process);
    const isFree = !this.#parts.clock.controlled.includes(process);
    if (isFree || (isAutomatic && this.#pipelineOf(held).length === 0)) held.send();
    else this.#activities.held.add(held);
  }

  #countRepeat({ process, command }: Held): number {
    const identity = JSON.stringify([process, command]);
    const count = (this.#repeats.get(identity) ?? 0) + 1;
    this.#repeats.set(identity, count);
    return count;
  }

  /** Commands that an operation issues together on one connection are a single step. */
  #pipelineOf(held: Held): Held[] {
    const isSame = ({ parent, command, inOrder }: Held): boolean =>
      inOrder && parent === held.parent && command.service === held.command.service;
    return [...this.#activities.held].filter((other) => other === held || isSame(other));
  }

  #send(commands: readonly Held[]): void {
    for (const held of commands) if (this.#activities.held.delete(held)) held.send();
  }

  #stateOf(actor: Actor, offer: Offer): ActorState {
    const { process } = actor;
    const isCrashed = this.#parts.faults.isActive('kill', process);
    const steps = isCrashed ? [] : this.#stepsOf(process, offer);
    if (isCrashed && actor.restarted) {
      const label = text('Restart', '重启');
      steps.push({ status: 'ready', label, moves: offer('run', process, () => this.#restart(actor), { label }) });
    }
    const status = isCrashed ? 'crashed' : steps.length > 0 ? 'active' : actor.script ? 'done' : 'idle';
    const crash = (): Promise<void> => {
      this.scripts.abandon(actor);
      return this.#stage.fault('kill', process);
    };
    const moves = isCrashed || status === 'done' ? [] : offer('crash', process, crash);
    const nodes = [...this.#activities.states.values()].filter(({ owner, session }) => session && owner === process);
    for (const service of new Set(nodes.map((node) => node.service)))
      moves.push(...offer('expire-session', `${process}>${service}`, () => this.#expireSession(process, service)));
    return { process, status, steps, moves };
  }

  #stepsOf(process: string, offer: Offer): NextStep[] {
    const own = <T extends { readonly process: string }>(all: Iterable<T>): T[] =>
      [...all].filter((one) => one.process === process);
    const leaves = own(this.#activities.leaves());
    const blocked = leaves.filter((leaf) => leaf.service !== undefined || this.#activities.waitOf(leaf));
    const steps = blocked.map((leaf) => this.#blockedStep(leaf, offer));
    // Concurrent requests keep their order, so that `#2` stays with one request and finishing does not interleave them.
    const started: (number | undefined)[] = [...this.#activities.open.keys()];
    for (const held of own(this.#activities.held).sort((a, b) => started.indexOf(a.parent) - started.indexOf(b.parent)))
      if (this.#pipelineOf(held)[0] === held) steps.push(this.#readyStep(held, offer));
    for (const { label, id, open } of own(this.scripts.gates))
      steps.push({ status: 'ready', label, moves: offer('run', process, open, { label }, { gate: id }) });
    if (blocked.length < leaves.length || (steps.length === 0 && this.#settler.isSleeping(process)))
      steps.push(this.#waitingStep(process, offer));
    return steps;
  }

  #readyStep(held: Held, offer: Offer): NextStep {
    const { process, command, line, parent } = held;
    const link = `${process}>${command.service}`;
    const details = { command, line };
    const send = (): void => this.#send(this.#pipelineOf(held));
    const failing = (fault: 'hold' | 'cut', direction: 'replies' | 'requests') => async (): Promise<void> => {
      await this.#parts.faults.begin(fault, link, 'scene', held.op);
      send();
      const isStopped = (): boolean => this.#parts.faults.link(link).waiting(direction) > 0;
      await this.#settler.settle((leaf) => `${leaf.process}>${leaf.service}` === link && isStopped());
      await this.#sever(process, command.service, reconnectsEagerly(command.operation), fault);
    };
    const moves = [
      ...offer('run', link, send, details),
      ...offer('drop', link, failing('hold', 'replies'), details),
      ...offer('lose', link, failing('cut', 'requests'), details),
    ];
    return { status: 'ready', ...details, during: this.#activities.nameOf(parent), moves };
  }

  #blockedStep(leaf: Open, offer: Offer): NextStep {
    const { process, operation, service = '', value: args, line, parent } = this.#activities.watchOf(leaf) ?? leaf;
    const details = { command: { operation, service, args }, line };
    const isCall = this.#parts.group.clients.has(service);
    const giveUp = (): Promise<void> => this.#sever(process, service, false);
    const moves = isCall ? offer('drop', `${process}>${service}`, giveUp, details) : [];
    const during = this.#activities.nameOf(parent);
    return { status: 'blocked', ...details, during, ...this.#activities.waitOf(leaf), moves };
  }

  #waitingStep(process: string, offer: Offer): NextStep {
    const left = this.#settler.timers.get(process);
    const length = formatDuration((left ?? 0) * 1e6);
    const label =
      left === undefined
        ? text('Wait for its next command', '等待它的下一条命令')
        : text(`Wait ${length} for its timer`, `等待 ${length}，直到它的定时器触发`);
    const wait = (): Promise<void> => {
      this.#settler.touch(process);
      return this.#parts.clock.advance(left ?? 0, [process]);
    };
    return { status: 'ready', label, moves: offer('run', process, wait, { label }, { waits: true }) };
  }

  #expirations(offer: Offer): string[] {
    const { clock, recorder } = this.#parts;
    const leases = [...this.#activities.states.values()]
      .flatMap(({ key, owner, time, left }) => (left === null ? [] : { key, owner, end: (time + left) / 1e6 }))
      .sort((a, b) => a.end - b.end);
    // A program's clock does not jump, so it would go on to report a lease that has expired.
    const acquiring = [...this.#activities.open.values()].filter(({ operation }) => operation === 'acquire');
    const isUnfair = !clock.canStop && leases.some(({ owner }) => acquiring.some(({ process }) => process === owner));
    if (!clock.canAdvance || isUnfair) return [];
    const expire = (from: number) => (): Promise<void> => {
      const until = leases.reduce((last, { end }) => (end > last && end < last + sameExpiry ? end : last), from);
      for (const process of clock.controlled) this.#settler.touch(process);
      return clock.advance(Math.ceil(until - recorder.now() / 1e6) + 100, clock.controlled);
    };
    return [...new Map(leases.map(({ key, end }) => [key, end]))]
      .filter(([key]) => this.#workload.expiring?.some((prefix) => key.startsWith(prefix)))
      .flatMap(([key, end]) => offer('expire', key, expire(end)));
  }

  /** Breaks a connection. If the client reconnects by itself, the next move must not overtake that. */
  async #sever(process: string, service: string, reconnects: boolean, healed?: 'hold' | 'cut'): Promise<void> {
    const { group, faults } = this.#parts;
    const link = `${process}>${service}`;
    const connected = reconnects && !faults.isActive('kill', process) && group.connects(process, service);
    const inFlight = this.#activities.leaves().filter((leaf) => `${leaf.process}>${leaf.service}` === link);
    await this.#stage.fault('sever', link);
    if (healed) await this.#stage.heal(healed, link);
    if (connected) await Promise.race([connected, delay(afterSever.reconnect, undefined, { ref: false })]);
    else {
      do await delay(afterSever.notice, undefined, { signal: this.#stage.signal });
      while (inFlight.some(({ op }) => this.#activities.open.has(op)));
    }
  }

  async #expireSession(process: string, service: string): Promise<void> {
    await this.#stage.fault('cut', `${process}>${service}`);
    // Held commands belong to this session, so they must fail with it instead of reaching the next one.
    this.#send(
      [...this.#activities.held].filter((held) => held.process === process && held.command.service === service),
    );
    await this.#parts.group.clocks.probe(process);
    await this.#stage.fault('expire-session', `${process}>${service}`);
    await this.#stage.refreshState();
    this.#activities.forgetWatches(process);
    await this.#sever(process, service, true, 'cut');
  }

  async #restart(actor: Actor): Promise<void> {
    await this.#stage.heal('kill', actor.process);
    this.#restarted.add(actor.process);
    await this.#parts.clock.advance(0);
    this.scripts.start(actor, actor.restarted);
  }
}
