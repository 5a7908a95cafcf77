/** What searches of services have in common: faults between two commands of a process, and a play that goes on through them. */
import { setTimeout as delay } from 'node:timers/promises';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import type { FaultCase, FaultCasePlan } from '../../engine/search/fault-case-plan.ts';
import type { FaultRange } from '../../engine/search/fault-schedule.ts';
import type { InjectionPoint } from '../../engine/search/injection-points.ts';
import { isCompletion, type Operation, type Stage } from '../../engine/stage/stage.ts';
import { isStatement } from '../../protocol/command-classification.ts';
import type { ServerState, Unrecorded } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';

/** A process is down, or frozen, for so long, ms. */
const down = 400;

/** Longer than anybody waits for an answer, or keeps a claim for, ms. */
const long = 2500;

/** Outlasts any number of tries that somebody might think enough. */
export const outage = { tries: 20, most: long } as const;

/** How often a workload attempts an operation: more often than a schedule has faults. */
export const maxAttempts = 6;

interface Exposure {
  /** How many boundaries between commands the process passes in a run without faults. */
  readonly boundaries: number;
  /** The destinations of its links that may fail. */
  readonly links: readonly string[];
}

/** Between two commands, the process is killed and restarted, or frozen, or one of its links is severed. */
export function processFaults(process: string, { boundaries, links }: Exposure): FaultRange[] {
  const from = [{ when: 'crash-point', upTo: boundaries }] as const;
  const onProcess = { targets: selfTargets([process]), from, until: { most: down } };
  return [
    { kind: 'kill', ...onProcess, weight: 4 },
    { kind: 'freeze', ...onProcess, weight: 1 },
    ...(links.length > 0 ? [{ kind: 'sever', targets: linkTargets([process], links), from, weight: 2 } as const] : []),
  ];
}

/** Requests or replies on a link are blocked for `most` ms, which should exceed the caller's timeout. */
export function linkFaults(process: string, { boundaries, links, most }: Exposure & { most: number }): FaultRange[] {
  const from = [{ when: 'crash-point', upTo: boundaries }] as const;
  const targets = linkTargets([process], links);
  return (['cut', 'hold'] as const).map((kind) => ({ kind, targets, from, until: { most }, weight: 1 }));
}

interface FaultCaseOptions {
  /** Additional cases, tested before the default ones. */
  readonly first?: readonly FaultCase[];
  /** Whose code the learner writes: they are struck at each of their places. */
  readonly processes: readonly string[];
  /** Who asks them: only what is on its way between the two is struck. */
  readonly callers?: readonly string[];
  /** Links on which an answer may be lost. A database at the end of one may be away, too. */
  readonly answers: readonly string[];
  /** On these, so many answers in a row may be lost, too. */
  readonly again?: { readonly links: readonly string[]; readonly replies: number };
  /** Links that may fall silent, for `most` ms: longer than whoever asks waits for an answer. */
  readonly silent?: readonly string[];
  readonly most?: number;
  /** A process stands still for so long, ms, where less will do than in most labs. */
  readonly still?: number;
}

/** What is tried at each place between two commands of a service: whoever dies is there again after a while. */
export function faultCasesFor({
  first = [],
  processes,
  callers = [],
  answers,
  again = { links: [], replies: 0 },
  silent = [],
  most = 0,
  still = long,
}: FaultCaseOptions): FaultCasePlan {
  // A transaction fails as a whole, and the code has done the most by its end.
  const takesEffect = ({ process, operation, uncommitted }: InjectionPoint): boolean =>
    processes.includes(process) && isStatement(operation) && !uncommitted;
  // What breaks most comes first: a search may end before it has tried all.
  const each: FaultCase[] = [
    { id: 'hold:discard-once', targets: answers, until: { replies: 1, most: 2 * down } },
    { id: 'kill', targets: processes, until: { most: down } },
    { id: 'cut:refuse', targets: answers, until: outage, appliesAt: takesEffect },
    { id: 'hold:discard-repeatedly', targets: again.links, until: { replies: again.replies, most: 2 * long } },
    { id: 'cut:discard', targets: silent, until: { most }, appliesAt: ({ uncommitted }) => !uncommitted },
    { id: 'freeze:long', targets: processes, until: { most: still } },
    { id: 'clock-ahead', targets: processes },
    { id: 'clock-behind', targets: processes },
    { id: 'cut:short', targets: silent, until: { most } },
  ];
  return { visited: [...processes, ...callers].map((process) => ({ process })), each: [...first, ...each] };
}

export function selfTargets(processes: readonly string[]): FaultRange['targets'] {
  return processes.map((target) => ({ target, processes: [target] }));
}

export function linkTargets(processes: readonly string[], destinations: readonly string[]): FaultRange['targets'] {
  return processes.flatMap((from) => destinations.map((to) => ({ target: `${from}>${to}`, processes: [from] })));
}

/** Comes to an operation's end, however that is. Resolves with whether it has succeeded. */
export function succeeds(operation: Operation): Promise<boolean> {
  return operation.done.then(
    ({ type }) => type === 'ok',
    () => false,
  );
}

/** Keys that are open by the servers' last word, as far as they have told from now on. */
export function openKeys(stage: Stage, isOpen: (state: ServerState) => boolean): ReadonlySet<string> {
  const keys = new Set<string>();
  stage.listen((event) => {
    if (event.type !== 'state') return;
    const name = `${event.service} ${event.key}`;
    if (event.value !== null && isOpen(event as ServerState)) keys.add(name);
    else keys.delete(name);
  });
  return keys;
}

/** What is to be said of an order that was under way when the play was over: on a busy machine it may have needed more time. */
export function stillInProgress(id: string): CheckResult {
  return {
    outcome: 'unknown',
    name: 'still-under-way',
    sentence: text(
      `${id} was still under way at the end: nobody knows what would have become of it.`,
      `结束时 ${id} 还在进行中：没有人知道它最后会怎样。`,
    ),
    operations: [],
  };
}

/** So often a service that ends with an error is started again. */
const starts = 10;
/** The pause before each start is so much longer than the one before, ms: a connection that broke takes its time to come back. */
const backOff = 40;

/** Whoever takes part in a play: who has died is waited for, and so is what is under way. */
export class ProcessTracker {
  readonly #stage: Stage;
  readonly #returned: Record<string, () => unknown>;
  /** Of those that have died: when they are there again. */
  readonly #gone = new Map<string, PromiseWithResolvers<void>>();
  /** The last death of each. */
  readonly #deaths = new Map<string, Unrecorded>();
  /** Who is at each operation that has begun and is not over. */
  readonly #underWay = new Map<number, string>();

  /** @param returned by process, what it has to do first when it is there again */
  constructor(stage: Stage, returned: Readonly<Record<string, () => unknown>> = {}) {
    this.#stage = stage;
    this.#returned = { ...returned };
    stage.listen((event) => this.#onEvent(event));
  }

  /** Has a service run, as whoever operates it does: what ends with an error, or dies, is started again. Returns its first start. */
  keepRunning(process: string, begin: () => Operation): Operation {
    const run = async (first: Operation): Promise<void> => {
      for (let i = 0; i < starts; i += 1) {
        const { type } = await (i === 0 ? first : begin()).done;
        const death = this.#deaths.get(process);
        if (type === 'ok' || this.#gone.has(process)) return;
        await delay(i * backOff, undefined, { signal: this.#stage.signal });
        if (this.#deaths.get(process) !== death) return;
      }
    };
    const start = (): Operation => {
      const first = begin();
      // With the run all ends.
      run(first).catch(() => {});
      return first;
    };
    this.#returned[process] = start;
    return start();
  }

  #onEvent(event: Unrecorded): void {
    if (event.type === 'invoke' && event.service === undefined) this.#underWay.set(event.op, event.process);
    if (isCompletion(event)) this.#underWay.delete(event.op);
    if (event.type !== 'life') return;
    if (event.phase === 'exit') this.#deaths.set(event.of, event);
    if (event.phase === 'exit' && !this.#gone.has(event.of)) this.#gone.set(event.of, Promise.withResolvers());
    if (event.phase === 'ready') void this.#returns(event.of);
  }

  async #returns(process: string): Promise<void> {
    const death = this.#deaths.get(process);
    await this.#returned[process]?.();
    if (this.#deaths.get(process) !== death) return;
    this.#gone.get(process)?.resolve();
    this.#gone.delete(process);
  }

  /** Whether a process has died and is not there again. */
  isDown(process: string): boolean {
    return this.#gone.has(process);
  }

  /** Resolves when a process is there, or there again. */
  async waitUntilUp(process: string): Promise<void> {
    await this.#gone.get(process)?.promise;
  }

  /** Resolves when everybody is there, or there again. */
  async allUp(): Promise<void> {
    await Promise.all([...this.#gone.values()].map(({ promise }) => promise));
  }

  /** Begins an operation once everybody is there, and comes to its end. Resolves with whether it has succeeded. */
  async runWhenUp(begin: () => Operation): Promise<boolean> {
    await this.allUp();
    return succeeds(begin());
  }

  /** Resolves when these processes are at nothing any more, or at something that will not end; or when the run is ended. */
  async waitUntilIdle(...processes: readonly string[]): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const look = (): void => {
      if (signal.aborted || ![...this.#underWay.values()].some((process) => processes.includes(process))) resolve();
    };
    const { limit, signal } = this.#stage.bounds;
    const timer = setTimeout(resolve, limit);
    signal.addEventListener('abort', () => resolve(), { once: true });
    const unlisten = this.#stage.listen(look);
    look();
    await promise;
    clearTimeout(timer);
    unlisten();
  }
}
