/** Controls the service during one run: observes its commands, pauses and kills its processes, and skips time. */

import { type AppFault, type AppPoint, failsCommand } from '../../common/protocol/app/cases.ts';
import { wholeSystem } from '../../common/protocol/time-skips.ts';
import { isDatabase } from '../../common/servers/server-kinds.ts';
import { text } from '../../common/text/text.ts';
import { commandText } from '../../servers/instrumentation/crash-points.ts';
import type { DecodedReply } from '../../servers/instrumentation/wire/decoder.ts';
import type { Losses } from '../../servers/rabbitmq/app-data.ts';
import type { Deployment } from '../deploy/deployment.ts';
import type { ServiceProcess } from '../deploy/processes/service-process.ts';
import type { Call } from '../deploy/traffic/call.ts';
import { type AppCommand, type AppConnection, type Interceptor, isToServer } from '../deploy/traffic/gateway.ts';
import { keyFamily } from '../deploy/traffic/statements.ts';
import type { Behavior } from './behavior.ts';
import type { Attempt, Delivery, Execution, Handling } from './execution.ts';
import type { Violation } from './record/checker.ts';
import { activityOf } from './record/steps.ts';
import { Trace } from './trace.ts';
import { RunWarnings } from './warnings.ts';

export interface Injected {
  readonly fault: AppFault;
  readonly step: Execution;
}

/** Called at each injection point. The command or its reply waits for the returned promise. */
export type PointListener = (point: AppPoint, step: Execution) => Promise<void> | undefined;

/** Compares the outcome of a run with those of the serial orders. */
export interface SerialCheck {
  /** Reads the data before the requests. */
  begin(): Promise<void>;
  /** Reads the data after them. */
  end(stage: AppStage): Promise<void>;
  differenceOf(stage: AppStage, except: readonly string[]): Omit<Violation, 'invariant'> | undefined;
}

/** A key that lives longer than this is data rather than a lease. In milliseconds. */
export const longestLease = 3600e3;

/** Returns a whole number of seconds, in milliseconds, that is longer than a lease. */
export const pastLease = (ms: number): number => (Math.ceil(ms / 1000) + 1) * 1000;

export class AppStage implements Interceptor {
  readonly deployment: Deployment;
  readonly behavior: Behavior;
  readonly trace: Trace;
  readonly warnings: RunWarnings;
  readonly injected: Injected[] = [];
  /** The functions that end the current pauses, oldest first. */
  readonly pauses: (() => void)[] = [];
  /** The conditions and variables of the invariants that counted at least one call. */
  readonly matchedCalls = new Set<string>();
  /** The queues that still had messages at the end, with the TTL that these were waiting for, if any. */
  readonly unhandled = new Map<string, number | undefined>();
  /** The 5xx statuses that no injected failure explains, each with its server's error code. */
  readonly errors = new Set<string>();
  /** What a restart of the broker has lost. */
  losses: Losses | undefined;
  /** The instances that are answering a readiness request. */
  readonly probed = new Set<ServiceProcess>();
  onPoint: PointListener | undefined;
  serialOrders: SerialCheck | undefined;
  /** Returns the SQL that the server must run in place of a command. The trace has the program's own SQL. */
  rewrite: ((command: AppCommand) => string | undefined) | undefined;
  /** A message reaches its consumer when the returned promise resolves. */
  onArrival: ((handling: Handling) => Promise<void>) | undefined;
  /** Whether a spare replaced a process, so that the service's startup code did not run. */
  usedSpare = false;
  /** Whether a process has lost a connection or session, or was replaced. */
  isDamaged = false;
  /** The {@link heldCall}, until its caller gives up. */
  delayed: Execution | undefined;
  /** Until this time, in nanoseconds, a pause goes on although other requests are waiting. */
  pausedUntil = 0;
  /** The latest command of a request that waited during a pause, in a way that its own code can end. */
  lockWait: Execution | undefined;
  /** When a fault last held the requests up, in nanoseconds. Timeouts count from this moment. */
  heldAt = 0;
  readonly #mayUseSpare: boolean;
  /** The faults whose effects are still being applied. */
  #work: Promise<unknown> = Promise.resolve();
  #wake: (() => void) | undefined;

  constructor(deployment: Deployment, behavior: Behavior, mayUseSpare: boolean) {
    this.deployment = deployment;
    this.behavior = behavior;
    this.trace = new Trace(behavior, deployment.config.ignore);
    this.warnings = new RunWarnings(deployment, () => this.trace.now());
    this.#mayUseSpare = mayUseSpare;
  }

  /** Whether a fault did more than select an interleaving. A pause or a late message does so only if a call times out. */
  get isDisrupted(): boolean {
    return this.injected.some(
      ({ fault }) => (fault.fault !== 'pause' && fault.fault !== 'late-message') || this.#hasTimedOut,
    );
  }

  /** The call that a fault holds on its way or in its callee, so that the caller times out. */
  get heldCall(): Execution | undefined {
    const { fault, step } = this.injected[0] ?? {};
    return fault?.fault === 'slow-callee' ? step?.within?.call : fault?.fault === 'late-request' ? step : undefined;
  }

  /** Whether a caller is still waiting for a delayed call. It may also give up without closing the connection. */
  get awaitsTimeout(): boolean {
    const { delayed } = this;
    return delayed !== undefined && (delayed.within ?? delayed.attempt)?.response === undefined;
  }

  get #hasTimedOut(): boolean {
    return this.trace.steps.some(({ command }) => command.call?.isClosed);
  }

  /**
   * Whether a request failed in a long pause, which can outlast its driver's timeout. Its command then takes effect
   * late. A pause that only selects an interleaving excuses no failure.
   */
  get hasFailedInPause(): boolean {
    const hasFailed = ({ fault, step }: Injected): boolean =>
      !failsCommand(fault) && (step.attempt?.response?.status ?? 0) >= 500;
    return this.isDisrupted && this.injected.some(hasFailed);
  }

  /** Returns whether a fault made one of an attempt's commands fail. */
  hasFailedCommand(attempt: Attempt): boolean {
    return this.injected.some(({ fault, step }) => failsCommand(fault) && step.attempt === attempt);
  }

  async before(command: AppCommand): Promise<void> {
    const step = this.trace.stepOf(command, true);
    const sender = this.deployment.running.find(({ gateway }) => gateway === command.connection.gateway);
    step.isStartup = !sender || (this.probed.has(sender) && !step.attempt && !step.handling);
    const sql = this.rewrite?.(command);
    if (sql) command.replacement = { sql };
    if (command.call) this.#follow(step, command.call);
    if (command.arrival && step.handling) await this.onArrival?.(step.handling);
    // A paused request sends nothing, even on its other connections. A driver may have buffered a message earlier.
    if (activityOf(step)?.resumed && !command.amqp) await activityOf(step)?.resumed;
    if (step.before) await this.onPoint?.(step.before, step);
    if (command.connection.socket.destroyed || command.arrival?.state === 'lost') return;
    this.trace.sent(step);
    this.warnings.sent(command);
  }

  after(command: AppCommand, reply: DecodedReply | undefined): Promise<void> | undefined {
    const step = this.trace.stepOf(command, false);
    if (command.amqp) this.wake();
    if (command.arrival && !step.invoke) return undefined;
    if (reply) {
      this.trace.replied(step, reply);
      this.warnings.replied(command, reply);
    }
    // An uncached script fails before it can get the injected error, so the fault waits for the driver's second attempt.
    if (reply?.error?.code === 'NOSCRIPT' && this.injected.some((one) => one.step === step && one.fault.error))
      this.injected.pop();
    const held = step.after && this.onPoint?.(step.after, step);
    if (!held) this.trace.completed(step, reply);
    return held;
  }

  closed(connection: AppConnection): void {
    if (isToServer(connection)) this.warnings.closed(connection);
  }

  /** Ends the current {@link wait}. */
  wake(): void {
    this.#wake?.();
  }

  /** Waits until a request ends or a fault is injected, for at most `ms` milliseconds. */
  async wait(ms: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, Math.max(ms, 0)).unref();
    this.#wake = resolve;
    await promise;
    clearTimeout(timer);
    this.deployment.sandbox.signal.throwIfAborted();
    await this.#work;
  }

  /** Applies a fault's effect after any earlier one. The workload waits for it, and receives its error. */
  apply(effect: () => Promise<unknown>): Promise<void> {
    this.#work = this.#work.then(effect);
    this.wake();
    return this.#work.then(
      () => {},
      () => {},
    );
  }

  /** Resolves when the workload ends the pause. */
  pause(step: Execution, side: AppPoint['side']): Promise<void> {
    return this.hold(step, this.recordPause(step, side));
  }

  /** Returns the function that records the pause's end. */
  recordPause(step: Execution, side: AppPoint['side']): () => void {
    const {
      parent,
      command: { connection, operation, args },
    } = step;
    const at = { side, operation, service: connection.server, words: commandText(args).slice(0, 200), parent };
    return this.trace.fault('stop', connection.client.id, step, { at });
  }

  /** Ends the oldest pause. */
  resume(): void {
    this.heldAt = this.trace.now();
    this.pausedUntil = 0;
    this.pauses.shift()?.();
  }

  /** Holds a step's request or handler until the workload resumes it, and then calls `end`. */
  hold(step: Execution, end: () => void): Promise<void> {
    const activity = activityOf(step);
    const { promise, resolve } = Promise.withResolvers<void>();
    if (activity) activity.resumed = promise;
    this.pauses.push(() => {
      end();
      if (activity) activity.resumed = undefined;
      this.resetProgress();
      resolve();
    });
    this.wake();
    return promise;
  }

  /** Gives blocked requests time to notice that they can continue. */
  resetProgress(): void {
    for (const activity of this.trace.activities)
      Object.assign(activity, { progressAt: this.trace.now(), isSpinning: false });
  }

  /** Kills a process, and replaces it. */
  async crash(victim: ServiceProcess, step: Execution | undefined, endsLeases = true): Promise<void> {
    const end = this.trace.fault('kill', victim.name, step);
    await this.replace(victim, 'SIGKILL', endsLeases);
    end();
  }

  /** Replaces the processes that have exited on their own, as a supervisor would. */
  async supervise(): Promise<void> {
    await this.#work;
    for (const one of this.deployment.processes.filter(({ program, isStopped }) => program.ending && !isStopped)) {
      const ending = await one.program.ended;
      const error = one.program.output.split('\n').findLast((line) => /^[\w.]*(Error|Exception|panic)\b/.test(line));
      const damage = this.injected.some(({ fault }) => fault.error)
        ? text(' after a server error', '在服务器报错后')
        : text(' after losing a connection', '在连接中断后');
      const when = this.isDamaged ? damage : text('', '');
      const detail = error ? ` ${error.slice(0, 200)}` : '';
      const message = text(
        `${one.name} ${ending.en}${when.en}.${detail}`,
        `${one.name} ${when['zh-cn']}${ending['zh-cn']}。${detail}`,
      );
      // A consumer may leave reconnecting to its supervisor.
      const isCutOff = this.injected.some(({ fault }) => fault.server === 'rabbitmq' || fault.fault === 'redeliver');
      if (!(isCutOff && this.deployment.subscriptions.isConsumer(one) && (one.worker || !error)))
        this.warnings.add({ name: 'process-exited', message });
      await this.replace(one, ending.en);
    }
  }

  /** Returns the keys that can expire on any server. */
  async expiring(): Promise<Map<string, number>> {
    const all = await Promise.all([...this.deployment.sandbox.data.values()].map((server) => server.expiring?.()));
    return new Map(all.flatMap((keys) => [...(keys ?? [])]));
  }

  /** Skips to the end of the Redis leases that a fault has left behind. Returns whether there were any. */
  async expireLeases(): Promise<boolean> {
    const { leaseKeys } = this.behavior;
    const keys = (leaseKeys.size > 0 && (await this.deployment.sandbox.data.get('redis')?.expiring?.())) || [];
    const leases = [...keys].flatMap(([key, ms]) => (leaseKeys.has(keyFamily(key)) && ms <= longestLease ? ms : []));
    if (leases.length > 0) await this.skipTime(pastLease(Math.min(...leases)));
    return leases.length > 0;
  }

  /** Ages the stored data. Clocks do not change, and SQL rows are aged only if the service file sets `skipTime`. */
  async skipTime(ms: number): Promise<void> {
    const end = this.trace.fault('time-skip', wholeSystem, undefined);
    for (const [kind, server] of this.deployment.sandbox.data) {
      if (this.deployment.config.skipTime.length > 0 || !isDatabase(kind)) await server.age?.(ms);
    }
    this.warnings.skip(ms);
    end(ms * 1e6);
  }

  /** Records each delivery of a call, and the moment at which its caller gives up. */
  #follow(step: Execution, call: Call): void {
    const { trace } = this;
    void call.closed.then(() => {
      if (this.deployment.observer !== this) return;
      trace.completed(step, undefined);
      // A caller that timed out during a pause may need background work to recover.
      this.isDamaged ||= this.injected.length > 0;
    });
    call.route = async (deliver) => {
      let delivery: Delivery | undefined;
      const response = await deliver((gateway) => {
        delivery = trace.beginDelivery(step, gateway);
      });
      if (delivery) trace.endDelivery(delivery, response);
      return response;
    };
  }

  /** Stops a process, lets its leases expire and starts another in its place. */
  async replace(old: ServiceProcess, reason: string, endsLeases = true): Promise<void> {
    const { trace, deployment } = this;
    this.isDamaged = true;
    trace.record({ type: 'life', time: trace.now(), of: old.name, phase: 'exit', reason });
    await old.stop();
    if (endsLeases) await this.expireLeases();
    // The process may be unable to start without the queues that a `prepare` step has declared.
    await deployment.sandbox.broker?.redeclare();
    trace.record({ type: 'life', time: trace.now(), of: old.name, phase: 'start' });
    if (await deployment.replace(old, this.#mayUseSpare)) this.usedSpare = true;
    trace.record({ type: 'life', time: trace.now(), of: old.name, phase: 'ready' });
    if (!old.gateway.service) return;
    // The requests have been waiting for the service.
    this.heldAt = trace.now();
    this.resetProgress();
  }
}
