/** A scene made of a lab's workload and a schedule of faults. */

import { faults as entries } from '../../protocol/faults.ts';
import type { Invoke, Unrecorded } from '../../protocol/history.ts';
import { brokenScene } from '../../protocol/search.ts';
import type { Scene } from '../lab.ts';
import { isCompletion } from '../operation.ts';
import { namesOf } from '../participants.ts';
import type { Stage } from '../stage.ts';
import { failIfAlwaysThrows } from './always-throws.ts';
import { placeOf, watchFor } from './moment.ts';
import { playInOrder } from './ordering.ts';
import { boundaryOf, isCommandOf } from './place.ts';
import { randomFrom } from './random.ts';
import { faultOf, isLoss, type PlannedFault, type Schedule } from './schedule.ts';
import type { Workload } from './workload.ts';

/** The workload, with the schedule's faults placed when their moments come. */
export function scheduledScene(workload: Workload, schedule: Schedule): Scene {
  const { processes, sharing, watch } = workload;
  return {
    id: brokenScene,
    processes,
    ...(sharing === undefined ? {} : { sharing }),
    watch,
    // The lab claims that right code holds, whoever's it is.
    expect: {},
    async play(stage) {
      if (schedule.situation) return schedule.situation.play(stage);
      if (workload.race && schedule.order) return playInOrder(stage, workload.race, schedule.order);
      const placing = await Placing.begin(stage, schedule.faults, workload.supervised);
      try {
        const play = (): Promise<void> => workload.play(stage, randomFrom(schedule.seed), schedule.faults);
        await (schedule.faults.length === 0 ? failIfAlwaysThrows(stage, play) : play());
      } finally {
        await placing.end();
      }
    },
    judge(events) {
      const judgement = workload.judge(events);
      const more = judgement.outcome === 'violated' ? undefined : schedule.situation?.judge?.(events);
      return more?.outcome === 'violated' ? more : judgement;
    },
  };
}

/**
 * The same where nobody watches, and so nobody places faults by hand: the lab's own parts that nothing is going to strike share one
 * process. A situation may strike anybody.
 */
export function frugalScene(workload: Workload, schedule: Schedule): Scene {
  const scene = scheduledScene(workload, schedule);
  if (schedule.situation) return scene;
  const struck = [...(workload.struck ?? []), ...schedule.faults.map(({ target }) => target)];
  const spared = workload.processes.filter(({ name, file }) => file !== undefined && !struck.includes(name));
  return { ...scene, sharing: [namesOf(spared)] };
}

/** Watches a run and places faults; with the run all of them end. */
class Placing {
  readonly #stage: Stage;
  readonly #supervised: readonly string[];
  readonly #watching: Set<(event: Unrecorded) => void>;
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #owners = new Map<string, string | null>();
  readonly #dead = new Set<string>();
  readonly #restarts: Promise<void>[] = [];
  /** Faults that wait for their process to come to a place. */
  readonly #waiting = new Set<PlannedFault>();
  /** By target, when the last fault on it is behind it. */
  readonly #healed = new Map<string, Promise<void>>();
  /** Links that are going to be severed, and when that is behind them. */
  readonly #losses: { readonly link: string; readonly healed: Promise<void> }[] = [];
  readonly #unlisten: () => void;

  #over = false;

  /** Places faults as their moments come, from now on; resolves once those of the start are there and the processes know where to stand. */
  static async begin(
    stage: Stage,
    faults: readonly PlannedFault[],
    supervised: readonly string[] = [],
  ): Promise<Placing> {
    const placing = new Placing(stage, faults, supervised);
    await Promise.all(faults.map((fault) => placing.#standing(fault)));
    return placing;
  }

  private constructor(stage: Stage, faults: readonly PlannedFault[], supervised: readonly string[]) {
    this.#stage = stage;
    this.#supervised = supervised;
    this.#watching = new Set(faults.map((fault) => this.#awaiting(fault)));
    this.#unlisten = stage.listen((event) => {
      if (event.type === 'life' && event.phase === 'exit') this.#dead.add(event.of);
      if (event.type === 'life' && event.phase === 'ready') this.#returned(event.of);
      for (const watch of [...this.#watching]) watch(event);
      if (event.type === 'state') this.#owners.set(placeOf(event), event.owner);
    });
  }

  /** Places nothing more; resolves when no service is on its way down or up. What else is placed is undone with the scene. */
  async end(): Promise<void> {
    this.#over = true;
    this.#unlisten();
    for (const timer of this.#timers) clearTimeout(timer);
    await Promise.all(this.#restarts);
  }

  /** A process that is started again knows of no place to stand at. */
  #returned(process: string): void {
    this.#dead.delete(process);
    for (const fault of this.#waiting) if (fault.from.process === process) void this.#standing(fault);
  }

  /** A fault between two commands strikes while the process stands there; then it goes on, where it still can. */
  async #standing(fault: PlannedFault): Promise<void> {
    const { when, process, nth, at } = fault.from;
    if (when === 'start') await this.#place(fault);
    if (when !== 'stands') return;
    if (at) this.#waiting.add(fault);
    const point = await this.#stage.crashPoint(process, { ...(at ? boundaryOf(at) : {}), nth });
    void point.there.then(async () => {
      this.#waiting.delete(fault);
      // The end of the one before would end it, too.
      await this.#healed.get(fault.target);
      if (!this.#over && !this.#dead.has(fault.target)) await this.#place(fault);
      point.letGo();
    });
  }

  #awaiting(fault: PlannedFault): (event: Unrecorded) => void {
    const isTime = watchFor(fault.from);
    const watch = (event: Unrecorded): void => {
      if (!isTime(event)) return;
      this.#watching.delete(watch);
      // In the same turn: what is to be struck may be on its way already.
      if (!this.#dead.has(fault.target)) this.#place(fault, event);
    };
    return watch;
  }

  /** Resolves when it has struck. */
  #place(fault: PlannedFault, at?: Unrecorded): Promise<void> {
    const { target, until } = fault;
    const process = this.#supervised.find((one) => target.startsWith(`${one}>`));
    if (process) this.#stage.excuseCrash(process, () => this.#startAgain(process, fault));
    const placed = this.#stage.fault(faultOf(fault.kind), target);
    // A target may die in the meantime, and some servers cannot be struck: the run goes on without this fault.
    const settled = placed.catch(() => {});
    if (entries[faultOf(fault.kind)].server?.course === 'instant') this.#restarts.push(settled);
    if (!until) return settled;
    const owners = new Map(this.#owners);
    if (at?.type === 'state') owners.set(placeOf(at), at.owner);
    const isTime = until.moment ? watchFor(until.moment, owners) : () => false;
    const { promise: healed, resolve } = Promise.withResolvers<void>();
    this.#healed.set(target, healed);
    if (isLoss(fault.kind)) this.#losses.push({ link: target, healed });
    const over = (): void => {
      if (!this.#watching.delete(watch)) return;
      clearTimeout(timer);
      this.#timers.delete(timer);
      placed.then(() => this.#heal(fault)).then(resolve, () => resolve());
    };
    const watch = (event: Unrecorded): void => {
      if (isTime(event)) over();
    };
    this.#watching.add(watch);
    const lasts = (): boolean => !this.#over && this.#watching.has(watch);
    if (until.replies) void this.#lose(fault, until.replies, lasts).then(over);
    if (until.tries) void this.#refuse(fault, until.tries, lasts).then(over);
    const timer = setTimeout(over, until.most);
    this.#timers.add(timer);
    return settled;
  }

  /** A crash in the wake of a fault is a death like any other. */
  #startAgain(target: string, { from }: PlannedFault): void {
    if (!this.#over) void this.#place({ kind: 'kill', target, from, until: { most: 0 } });
  }

  /** Resolves when the last of so many replies is held; each before it has gone with its connection. */
  async #lose({ target: link, from: { at } }: PlannedFault, replies: number, lasts: () => boolean): Promise<void> {
    // The process may be at other work, too, whose replies come first.
    await (at ? this.#stage.answered(await this.#sent((one) => isCommandOf(at, one))) : this.#stage.held(link));
    for (let lost = 1; lost < replies && lasts(); lost++) {
      // A client connects again by itself. Were the server's greeting lost before the code asks again, the code would not notice.
      const askedAgain = this.#sent(({ process, service }) => `${process}>${service}` === link);
      await this.#stage.fault('sever', link);
      await askedAgain;
      await this.#stage.held(link);
    }
  }

  /** Resolves when the last of so many tries is held, or their operation is over: whoever asks next is not to run out of tries. */
  async #refuse({ target: link, from: { at } }: PlannedFault, tries: number, lasts: () => boolean): Promise<void> {
    const { parent } = await this.#sent((one) => !at || isCommandOf(at, one));
    const givenUp = this.#next((event) => isCompletion(event) && event.op === parent);
    for (let tried = 1; ; tried++) {
      if ((await Promise.race([givenUp, this.#stage.held(link, 'requests')])) || tried === tries || !lasts()) return;
      await this.#stage.fault('sever', link);
    }
  }

  /** Resolves with the next such command that is sent. */
  #sent(isIt: (command: Unrecorded<Invoke>) => boolean): Promise<Unrecorded<Invoke>> {
    return this.#next((event) => event.type === 'invoke' && isIt(event)) as Promise<Unrecorded<Invoke>>;
  }

  #next(isIt: (event: Unrecorded) => boolean): Promise<Unrecorded> {
    return new Promise((resolve) => {
      const watch = (event: Unrecorded): void => {
        if (!isIt(event)) return;
        this.#watching.delete(watch);
        resolve(event);
      };
      this.#watching.add(watch);
    });
  }

  async #heal({ kind, target }: PlannedFault): Promise<void> {
    if (isLoss(kind)) await this.#stage.fault('sever', target);
    // A process connects as it starts. Were that severed it would stay dead, and its code be blamed for what is left undone.
    for (const { link, healed } of this.#losses) if (kind === 'kill' && link.startsWith(`${target}>`)) await healed;
    await this.#stage.heal(faultOf(kind), target);
  }
}
