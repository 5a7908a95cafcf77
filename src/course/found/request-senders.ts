/** Sends the requests of a found failure in one stepped run. Each request waits at a gate, so starting it is a move. */
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { FoundRequest } from '../../common/protocol/step/found-failure.ts';
import { endOf } from '../../common/run-model/operations.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { finishes } from '../../engine/search/workload/blocking.ts';
import type { Driver, RunContext, Workload } from '../../engine/search/workload/workload.ts';
import { type RunSetup, WorkloadRun } from '../../engine/search/workload/workload-run.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { type ActorControls, stepLease } from '../../engine/step/step-workload.ts';
import type { LabSearch } from '../lab-search.ts';

/** How long a lock client may stay stuck after the last move, in milliseconds. It exceeds the checker's quiet period. */
const stuckAfter = 4500;
/** The limits for recovery passes that unblock requests, and for starts of a background process that keeps failing. */
const maxRecoveries = 10;
const maxStarts = 50;
const restartDelay = 100;

export interface RequestSender {
  /** Runs at the start, and again after each restart of the process. */
  script(process: string, controls: ActorControls): Promise<void>;
  /** Lets outstanding work end, so that the history can be checked. */
  finish(): Promise<void>;
}

export const usesLocks = ({ processes }: LabSearch): boolean =>
  processes.every(({ runs }) => 'role' in runs && runs.role === 'lock');

/** Identifies a request's gate by its call, such as 'acquire' or 'pay(order-1, 25)'. */
export function gateOf({ operation, key, value }: FoundRequest): string {
  if (key !== undefined) return operation;
  const fields = typeof value === 'object' ? Object.values(value ?? {}) : [value];
  return `${operation}(${fields.filter((field) => typeof field !== 'object').join(', ')})`;
}

export class LockRequests implements RequestSender {
  readonly #stage: Stage;
  readonly #requests: readonly FoundRequest[];

  constructor(stage: Stage, requests: readonly FoundRequest[]) {
    this.#stage = stage;
    this.#requests = requests;
  }

  async script(process: string, { gate, invoke }: ActorControls): Promise<void> {
    let holds = false;
    for (const request of this.#requests) {
      const { operation, key = '', value } = request;
      const acquires = operation === 'acquire';
      if (request.process !== process || holds === acquires) continue;
      await gate(text(`Call ${operation}`, `调用 ${operation}`), gateOf(request));
      const { type } = await invoke(operation, key, acquires && value !== 0 ? stepLease : value);
      holds = acquires ? type === 'ok' : operation !== 'release';
    }
  }

  async finish(): Promise<void> {
    await finishes(this.#stage, untilAnswered(this.#stage), stuckAfter);
    // The checker measures the quiet period up to the last event.
    const [{ key = '' } = {}] = this.#requests;
    const service = runModelOf(this.#stage.history()).commands[0]?.service;
    if (service) await this.#stage.refreshKey(service, key);
  }
}

/** The search's own workload runs beside the requests. It recovers after a restart, and settles the system at the end. */
export class ServiceRequests implements RequestSender {
  readonly #stage: Stage;
  readonly #workload: Workload;
  readonly #unsent: Set<FoundRequest>;
  readonly #started = Promise.withResolvers<RunContext & { readonly driver: Driver<unknown> }>();
  readonly #movesEnded = Promise.withResolvers<void>();
  readonly #settled: Promise<void>;
  readonly #controls = new Map<string, ActorControls>();
  /** The duplicates whose original call has arrived. Delivering one earlier would break the protocol. */
  readonly #deliverable = new Set<FoundRequest>();
  #isFinishing = false;

  static async start(stage: Stage, requests: readonly FoundRequest[], setup: RunSetup): Promise<ServiceRequests> {
    const sender = new ServiceRequests(stage, requests, setup);
    await Promise.race([sender.#started.promise, sender.#settled]);
    return sender;
  }

  private constructor(stage: Stage, requests: readonly FoundRequest[], setup: RunSetup) {
    this.#stage = stage;
    this.#workload = setup.workload;
    this.#unsent = new Set(requests);
    const start: Workload['start'] = async (context) => {
      const driver = await setup.workload.start(context);
      this.#started.resolve({ ...context, driver });
      return driver;
    };
    const workload = { ...setup.workload, background: [], start };
    const run = new WorkloadRun(stage, { ...setup, workload }, { seed: 0, faults: [] });
    this.#settled = run.run(() => this.#movesEnded.promise.then(() => this.#completeRequests(run)));
    this.#settled.catch(() => {});
    stage.listen((event) => {
      if (event.type !== 'invoke' || this.#isFinishing) return;
      for (const request of this.#unsent) {
        const isSame = request.process === event.process && request.operation === event.operation;
        if (!isSame || !this.#isDuplicate(request) || this.#deliverable.has(request)) continue;
        if (isDeepStrictEqual(request.value, event.value)) void this.#offerDuplicate(request);
      }
    });
  }

  async script(process: string, controls: ActorControls): Promise<void> {
    this.#controls.set(process, controls);
    const own = [...this.#unsent].filter((request) => request.process === process);
    const running: Promise<unknown>[] = [];
    const background = this.#workload.background?.includes(process) && this.#keepRunning(process, controls);
    const { tracker } = await this.#started.promise;
    if (tracker.isDown(process)) await tracker.allUp();
    if (this.#controls.get(process) !== controls) return;
    for (const request of own) if (this.#deliverable.has(request)) void this.#offerDuplicate(request);
    for (const request of own.filter((one) => !this.#isDuplicate(one))) {
      if (!request.concurrent) await Promise.all(running);
      const call = gateOf(request);
      await controls.gate(text(`Start ${call}`, `开始 ${call}`), call);
      running.push(this.#send(request, controls));
    }
    await Promise.all([...running, background]);
  }

  finish(): Promise<void> {
    this.#isFinishing = true;
    this.#movesEnded.resolve();
    return this.#settled;
  }

  #isDuplicate({ process, operation }: FoundRequest): boolean {
    return this.#workload.redelivered?.[process]?.includes(operation) ?? false;
  }

  async #offerDuplicate(request: FoundRequest): Promise<void> {
    const controls = this.#controls.get(request.process);
    if (!controls) return;
    this.#deliverable.add(request);
    const call = gateOf(request);
    await controls.gate(text(`Start ${call} again, as a duplicate`, `开始 ${call}（重复投递）`), call);
    await this.#send(request, controls);
  }

  #send(request: FoundRequest, { ask }: ActorControls): Promise<unknown> {
    this.#unsent.delete(request);
    return ask(request.operation, request.value);
  }

  async #keepRunning(process: string, controls: ActorControls): Promise<void> {
    for (let starts = 0; starts < maxStarts && (await controls.ask('run', {})).type !== 'ok'; starts++) {
      if (this.#isFinishing) await delay(restartDelay);
      if (this.#stage.signal.aborted || this.#controls.get(process) !== controls) return;
    }
  }

  /** Recovers from whatever blocks a request. If clients may repeat requests, they retry those that met a fault. */
  async #completeRequests(run: WorkloadRun): Promise<void> {
    const answered = untilAnswered(this.#stage);
    for (let pass = 0; pass < maxRecoveries && !(await finishes(this.#stage, answered, 1000)); pass++)
      await finishes(this.#stage, run.recover(), 1000);
    const { driver } = await this.#started.promise;
    const { requests, faults } = runModelOf(this.#stage.history());
    for (const request of this.#workload.repeatable ? [...requests] : []) {
      if (!faults.some(({ from, to }) => from < endOf(request) && to > request.from)) continue;
      const retry = driver.send(request.args);
      await ('done' in retry ? retry.done : retry);
    }
  }
}

/** Resolves when no request is in progress, apart from background loops. */
function untilAnswered(stage: Stage): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const check = (): void => {
    if (runModelOf(stage.history()).requests.every(({ name, completion }) => completion || name === 'run')) resolve();
  };
  // A script sends its next request as soon as the previous one completes.
  const unlisten = stage.listen((event) => 'op' in event && event.parent === undefined && setTimeout(check, 50));
  setTimeout(check, 50);
  return promise.finally(unlisten);
}
