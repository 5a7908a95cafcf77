/** The fault injector that carries out a schedule. */

import { setTimeout as delay } from 'node:timers/promises';
import { faults as entries } from '../../common/faults/faults.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { Invoke, Unrecorded } from '../../common/protocol/history.ts';
import { isCompletion } from '../stage/operation.ts';
import type { Stage } from '../stage/stage.ts';
import type { PlannedFault } from './fault-schedule.ts';
import { boundaryOf, isCommandOf } from './injection-points.ts';
import { serverKey, type Trigger, watchFor } from './triggers.ts';
import { finishes, untilQuiet } from './workload/blocking.ts';
import type { Activity, Requests } from './workload/script.ts';

/** The rest of the system, which keeps working during a fault. */
export interface Bystanders extends Requests {
  /** Resolves when each activity is done or, unless `patient` is set, blocked. */
  perform(activities: readonly Activity[], patient?: boolean): Promise<void>;
  /** Fires the code's timers early, at most `steps` times, until the promise resolves. */
  fastForward(until: Promise<unknown>, steps: number): Promise<void>;
}

/** The maximum number of timers that fire early during one fault. */
const fastForwardSteps = 200;

/** Watches a run and injects each fault when its trigger fires. */
export class ScheduleInjector {
  /** The number of faults injected so far. */
  injected = 0;
  readonly #faults: readonly PlannedFault[];
  readonly #bystanders: Bystanders;
  /** Injections in progress, and faults that will heal. */
  readonly #active = new Set<Promise<unknown>>();
  readonly #stage: Stage;
  readonly #supervised: readonly string[];
  readonly #watching = new Set<(event: Unrecorded) => void>();
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #owners = new Map<string, string | null>();
  readonly #dead = new Set<string>();
  readonly #restarts: Promise<unknown>[] = [];
  /** Faults whose injection point has not been reached yet. */
  readonly #waiting = new Set<PlannedFault>();
  /** For each target, a promise that resolves when its latest fault is healed. */
  readonly #healed = new Map<string, Promise<void>>();
  /** Links that will be severed when their fault ends. */
  readonly #losses: { readonly link: string; readonly healed: Promise<void> }[] = [];
  /** When each patient fault and its repeats must end, as a `performance.now()` timestamp. */
  readonly #deadlines = new Map<Trigger, number>();
  readonly #unlisten: () => void;

  #deferred: PlannedFault[] = [];
  #over = false;
  #hadOutage = false;

  /** @param supervised Processes that are restarted if they crash after a fault on one of their links. */
  constructor(stage: Stage, faults: readonly PlannedFault[], supervised: readonly string[], bystanders: Bystanders) {
    this.#faults = faults;
    this.#bystanders = bystanders;
    this.#stage = stage;
    this.#supervised = supervised;
    for (const fault of faults) {
      this.#once(watchFor(fault.from), (event) => {
        // Inject synchronously, because the affected message may already be in flight.
        if (!this.#dead.has(fault.target)) void this.#inject(fault, event);
      });
    }
    this.#unlisten = stage.listen((event) => {
      if (event.type === 'life' && event.phase === 'exit') this.#dead.add(event.of);
      if (event.type === 'life' && event.phase === 'ready') this.#rearm(event.of);
      for (const watch of [...this.#watching]) watch(event);
      if (event.type === 'state') this.#owners.set(serverKey(event), event.owner);
    });
  }

  /**
   * Resolves once the initial faults are injected and the crash points are armed.
   * @param defersPoints Whether the faults at injection points wait for {@link armPoints}.
   */
  async start(defersPoints = false): Promise<void> {
    for (const { failover } of this.#faults) if (failover) await this.#stage.fault('cut', failover);
    const ready = this.#faults.filter(({ follows }, i) => !follows || !this.#faults[i - 1]?.from.at);
    this.#deferred = ready.filter(({ from }) => defersPoints && from.at);
    await Promise.all(ready.filter((fault) => !this.#deferred.includes(fault)).map((fault) => this.#arm(fault)));
  }

  async armPoints(): Promise<void> {
    await Promise.all(this.#deferred.splice(0).map((fault) => this.#arm(fault)));
  }

  /** Returns whether an outage with a late recovery has begun since the last call. */
  takeOutage(): boolean {
    const had = this.#hadOutage;
    this.#hadOutage = false;
    return had;
  }

  get isActive(): boolean {
    return this.#active.size > 0;
  }

  /** Resolves when every fault that has an end has healed. */
  async healed(): Promise<void> {
    while (this.isActive) await unlessAborted(this.#stage.signal, Promise.all(this.#active));
  }

  #track(work: Promise<unknown>): void {
    const done: Promise<unknown> = work.catch(() => {}).then(() => this.#active.delete(done));
    this.#active.add(done);
  }

  /** Stops injecting faults. Resolves when all server restarts have finished. */
  async stop(): Promise<void> {
    this.#over = true;
    this.#unlisten();
    for (const timer of this.#timers) clearTimeout(timer);
    await Promise.all(this.#restarts);
  }

  /** Sets a process's crash points again, because restarting the process clears them. */
  #rearm(process: string): void {
    this.#dead.delete(process);
    for (const fault of this.#waiting) if (fault.from.process === process) void this.#arm(fault);
  }

  /**
   * Prepares a fault. For a 'start' trigger, injects the fault immediately. For a 'crash-point' trigger, sets a crash
   * point that pauses the process until the fault has been injected.
   */
  async #arm(fault: PlannedFault): Promise<void> {
    const { when, process, nth, at } = fault.from;
    if (when === 'start') await this.#inject(fault);
    if (when !== 'crash-point') return;
    if (at) this.#waiting.add(fault);
    const point = await this.#stage.crashPoint(process, { ...(at ? boundaryOf(at) : {}), nth });
    void point.hit.then(() => this.#track(this.#reached(fault).finally(() => point.release())));
  }

  /** Injects a fault while its process waits at the crash point. */
  async #reached(fault: PlannedFault): Promise<void> {
    const { kind, target, crowd = 0, from } = fault;
    this.#waiting.delete(fault);
    // Wait until the previous fault on this target has been healed. Otherwise, healing it would also end the new fault.
    await this.#healed.get(target);
    if (this.#over || this.#dead.has(target)) return;
    for (let i = 0; from.at && i < crowd; i++) {
      const { hit } = await this.#stage.crashPoint(from.process, boundaryOf(from.at));
      if (!(await finishes(this.#stage, Promise.race([hit, this.#bystanders.send('ordinary')])))) break;
    }
    if (fault.unsent) await untilQuiet(this.#stage);
    await this.#inject(fault);
    if (fault.failover) await this.#stage.fault('promote', fault.failover);
    if (fault.meanwhile && kind !== 'kill') await this.#healed.get(target);
    const next = this.#faults[this.#faults.indexOf(fault) + 1];
    if (next?.follows) await this.#arm(next);
    const isOverdue = performance.now() >= (this.#deadlines.get(from) ?? Number.POSITIVE_INFINITY);
    if (fault.repeats && !this.#over && !isOverdue) await this.#arm({ ...fault, repeats: fault.repeats - 1 });
  }

  /** Resolves when the fault is injected. */
  #inject(fault: PlannedFault, at?: Unrecorded): Promise<unknown> {
    const { kind, target, until, error, meanwhile } = fault;
    this.injected += 1;
    this.#hadOutage ||= until?.lateRecovery === true;
    for (const process of this.#supervised) {
      if (targetsOf(fault).some((one) => one.startsWith(`${process}>`)))
        this.#stage.tolerateCrash(process, () => this.#restart(process, fault));
    }
    const rejection = error && { error, command: fault.from.at?.command ?? '', times: until?.tries };
    const injected = Promise.all(targetsOf(fault).map((one) => this.#stage.fault(kind, one, rejection)));
    // Injection can fail if the target has exited or does not support the fault. The run then continues without the
    // fault.
    const settled = injected.catch(() => {});
    if (entries[fault.kind].server?.duration === 'instant') this.#restarts.push(settled);
    this.#track(settled);
    if (!until) return settled;
    const owners = new Map(this.#owners);
    if (at?.type === 'state') owners.set(serverKey(at), at.owner);
    const isTime = until.moment ? watchFor(until.moment, owners) : () => false;
    const { promise: healed, resolve } = Promise.withResolvers<void>();
    this.#healed.set(target, healed);
    this.#track(healed);
    if (until.sever || error) this.#losses.push(...targetsOf(fault).map((link) => ({ link, healed })));
    const over = (): void => {
      if (!this.#watching.delete(watch)) return;
      clearTimeout(timer);
      clearTimeout(idleTimer);
      injected.then(() => this.#heal(fault)).then(resolve, () => resolve());
    };
    const watch = (event: Unrecorded): void => {
      if (isTime(event)) over();
      else if (isRequest(event, target)) idleTimer?.refresh();
    };
    this.#watching.add(watch);
    const lasts = (): boolean => !this.#over && this.#watching.has(watch);
    if (until.replies) void this.#discardReplies(fault, until.replies, lasts).then(over);
    if (until.tries) void (error ? this.#rejected(fault) : this.#refuse(fault, until.tries, lasts)).then(over);
    if (until.fastForward) this.#track(this.#bystanders.fastForward(healed, fastForwardSteps));
    if (meanwhile) this.#track(injected.then(() => this.#bystanders.perform(meanwhile, until.patient)).finally(over));
    const deadline = this.#deadlines.get(fault.from) ?? performance.now() + until.most;
    if (until.patient) this.#deadlines.set(fault.from, deadline);
    const timer = this.#after(until.patient ? Math.max(0, deadline - performance.now()) : until.most, over);
    const idleTimer = until.idle ? this.#after(until.idle, over) : undefined;
    return settled;
  }

  #after(ms: number, action: () => void): NodeJS.Timeout {
    const timer = setTimeout(action, ms);
    this.#timers.add(timer);
    return timer;
  }

  /** Treats a crash caused by a fault as a kill with an immediate restart. */
  #restart(target: string, { from }: PlannedFault): void {
    if (!this.#over) void this.#inject({ kind: 'kill', target, from, until: { most: 0 } });
  }

  /**
   * Holds back the given number of consecutive responses. Every response except the last is discarded by severing the
   * connection. Resolves when the last response is being held back.
   */
  async #discardReplies(
    { target: link, from: { at } }: PlannedFault,
    replies: number,
    lasts: () => boolean,
  ): Promise<void> {
    // The process may have other commands in flight whose responses arrive first.
    const first = at && (await this.#sent((one) => isCommandOf(at, one)));
    const givenUp = this.#next((event) => isCompletion(event) && event.op === first?.parent).then(() => true);
    await (first ? this.#stage.answered(first) : this.#stage.held(link));
    for (let lost = 1; lost < replies && lasts(); lost++) {
      // Wait for the code to retry its command. Drivers reconnect automatically, so the next response could otherwise
      // be part of a handshake. The code would not notice losing that response.
      const retried = this.#sent(({ process, service }) => `${process}>${service}` === link);
      await this.#stage.fault('sever', link);
      if ((await Promise.race([retried, givenUp])) === true) return;
      await this.#stage.held(link);
    }
  }

  /**
   * Makes up to `tries` consecutive requests fail. The promise resolves once the link has blocked the last request. If
   * the operation ends first, the promise resolves early so that the next operation does not spend its retries on the
   * same fault.
   */
  async #refuse({ target: link, from: { at } }: PlannedFault, tries: number, lasts: () => boolean): Promise<void> {
    const { parent } = await this.#sent((one) => !at || isCommandOf(at, one));
    const givenUp = this.#next((event) => isCompletion(event) && event.op === parent);
    for (let tried = 1; ; tried++) {
      if ((await Promise.race([givenUp, this.#stage.held(link, 'requests')])) || tried === tries || !lasts()) return;
      await this.#stage.fault('sever', link);
    }
  }

  /** Resolves when the server has returned its last error, or when the affected operation has stopped retrying. */
  async #rejected({ target, from: { at } }: PlannedFault): Promise<void> {
    const ended = this.#next((event) => event.type === 'fault' && event.phase === 'end' && event.target === target);
    const { parent } = await this.#sent((one) => !at || isCommandOf(at, one));
    await Promise.race([ended, this.#next((event) => isCompletion(event) && event.op === parent)]);
  }

  /** Resolves with the next matching command that is sent. */
  #sent(matches: (command: Unrecorded<Invoke>) => boolean): Promise<Unrecorded<Invoke>> {
    return this.#next((event) => event.type === 'invoke' && matches(event)) as Promise<Unrecorded<Invoke>>;
  }

  #next(matches: (event: Unrecorded) => boolean): Promise<Unrecorded> {
    return new Promise((resolve) => this.#once(matches, resolve));
  }

  #once(matches: (event: Unrecorded) => boolean, listener: (event: Unrecorded) => void): void {
    const watch = (event: Unrecorded): void => {
      if (!matches(event)) return;
      this.#watching.delete(watch);
      listener(event);
    };
    this.#watching.add(watch);
  }

  async #heal(fault: PlannedFault): Promise<void> {
    const { kind, target, until } = fault;
    if (until?.sever) await Promise.all(targetsOf(fault).map((link) => this.#stage.fault('sever', link)));
    // Before restarting a killed process, wait until its links have been severed and healed. Losing a connection during
    // startup would prevent the process from starting, and the verdict would blame its code for the unfinished work.
    for (const { link, healed } of this.#losses) if (kind === 'kill' && link.startsWith(`${target}>`)) await healed;
    await Promise.all(
      targetsOf(fault).map(async (one, i) => {
        if (until?.stagger) await delay(i * until.stagger, undefined, { signal: this.#stage.signal });
        await this.#stage.heal(kind, one);
      }),
    );
  }
}

/** Returns whether the event is a request to any process, or a command on this link. */
function isRequest(event: Unrecorded, link: string): boolean {
  return event.type === 'invoke' && (event.service === undefined || `${event.process}>${event.service}` === link);
}

/** Returns the targets to act on. A 'stop' fault has none, because it only keeps an operation at its crash point. */
function targetsOf({ kind, target, also = [] }: PlannedFault): string[] {
  return kind === 'stop' ? [] : [target, ...also];
}
