/** The running processes: instances A and B, the workers, the spares and the named services. They outlive runs. */

import { until } from '../../common/platform/timeouts.ts';
import { errorMessage } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type AppConfig, type Command, entryOf, type Scenario, selfName } from '../setup/service-file/config.ts';
import { DataReset } from './data/data-reset.ts';
import { requireConnections } from './processes/connection-check.ts';
import { NamedServices } from './processes/named-services.ts';
import { ServiceProcess } from './processes/service-process.ts';
import { mayFollow, StartupGate } from './processes/startup-gate.ts';
import { StartupLog } from './processes/startup-log.ts';
import { Subscriptions } from './processes/subscriptions.ts';
import type { AppSandbox } from './sandbox.ts';
import type { AppCommand, Interceptor } from './traffic/gateway.ts';

export const instanceNames = ['A', 'B'] as const;
const spareName = 'spare';
/** How long a process may keep a command or transaction open after a run, in milliseconds. */
const busyLimit = 2000;
/** An instance that starts faster than this is simply waited for. In milliseconds. */
const slowStart = 3000;
/** An instance has finished seeding when it has written nothing for this long, in milliseconds. */
const seedingGap = 500;
const maxScripts = 256;

export class Deployment {
  readonly sandbox: AppSandbox;
  readonly config: AppConfig;
  readonly data: DataReset;
  /** Receives the traffic of the current run. */
  observer: Interceptor | undefined;
  /** The Lua scripts that the service has sent. Later runs refer to them only by digest. */
  readonly scripts = new Set<string>();
  /** The calls whose callers did not time out by themselves. */
  readonly patientCalls = new Set<string>();
  readonly startup = new StartupLog();
  readonly subscriptions = new Subscriptions();
  /** How long instance A took to start, in milliseconds. */
  startupTime = 0;
  /** The `performance.now()` of the latest write. */
  wroteAt = 0;
  /** The same for the latest call to a service that was not started here, such as a test double. */
  calledOutAt = 0;
  readonly #gate = new StartupGate();
  /** Resolves with instance B, or with undefined if it failed to start alongside A. */
  #second: Promise<ServiceProcess | undefined> | undefined;
  readonly #active = new Map<string, ServiceProcess>();
  readonly #services: NamedServices;
  readonly #all = new Set<ServiceProcess>();
  readonly #starts = new Set<Promise<unknown>>();
  /** Each promise resolves with a ready spare, or with undefined if the spare failed to start. */
  readonly #spares: Promise<ServiceProcess | undefined>[] = [];
  /** Resolves when the current run ends. */
  #run: Promise<void> | undefined;
  #polls: ReadonlySet<string> = new Set();
  #isSaved = false;
  #isSpareWriting = false;
  #startupWrites = false;
  #isClosed = false;

  constructor(sandbox: AppSandbox) {
    this.sandbox = sandbox;
    this.config = sandbox.app.config;
    this.data = new DataReset(sandbox);
    this.#services = new NamedServices(sandbox, async (name, previous) => {
      if (previous) await this.#stop(previous);
      return this.#launch(name, undefined, previous ? undefined : this.#waiting(name));
    });
  }

  /** The named services, instances and workers. */
  get processes(): ServiceProcess[] {
    return [...this.#services.processes, ...this.#active.values()];
  }

  /** The processes that can send commands in a run, including ready spares. */
  get running(): ServiceProcess[] {
    return [...this.#all].filter(({ isReady, isStopped, service }) => isReady && !isStopped && !service?.helper);
  }

  /** Whether instance B has yet to {@link join}. Until then, A takes its requests. */
  get isAlone(): boolean {
    return !this.#active.has('B');
  }

  scenario(name: string): Scenario {
    return this.config.scenarios[name] as Scenario;
  }

  named(name: string): ServiceProcess {
    const found = this.processes.find((one) => one.name === (name === 'B' && this.isAlone ? 'A' : name));
    if (!found) throw new Error(`No process is named ${name}.`);
    return found;
  }

  /** Starts the processes one at a time, because each may migrate the schema. B loads while A starts. */
  async start(): Promise<void> {
    const { sandbox } = this;
    await this.#services.startAll();
    await this.addCopies();
    const began = performance.now();
    const follow = (): void => {
      this.#second ??= this.#launch('B', undefined, this.#waiting('B'), this.#gate).catch(() => undefined);
    };
    const timer = setInterval(() => {
      const first = [...this.#all].find(({ name }) => name === 'A');
      if (first && mayFollow(sandbox, first, performance.now() - began)) follow();
    }, 100);
    await this.#activate('A').finally(() => clearInterval(timer));
    this.startupTime = performance.now() - began;
    for (const { name, start } of this.config.workers) await this.#activate(name, start);
    await requireConnections(sandbox, this.processes);
    await this.addCopies();
    this.#startupWrites = false;
    if (!this.#second && this.startupTime < slowStart) return this.join();
    follow();
    // A service can go on seeding after it has opened its port.
    const isSeeding = (): boolean => this.named('A').gateway.isBusy || performance.now() - this.wroteAt < seedingGap;
    await until(() => !isSeeding() || sandbox.signal.aborted, { pause: 20, limit: this.startupTime });
  }

  /** Lets B finish its startup on the data that A's startup left. The data must then be saved again. */
  async join(): Promise<void> {
    if (!this.isAlone) return;
    await this.withCleanState(async () => {});
    this.#isSaved = false;
    this.#gate.open();
    const second = await this.#second;
    this.sandbox.signal.throwIfAborted();
    if (second) this.#use('B', second);
    else await this.#activate('B');
    await second?.gateway.subscribe();
  }

  /** Starts the second copy of each named service and worker that has used a server. Returns whether there were any. */
  async addCopies(): Promise<boolean> {
    const count = this.processes.length;
    for (const { name, service, worker, gateway } of this.processes) {
      const { copy } = service ?? this.config.workers.find((one) => one.name === name) ?? {};
      if (!copy || gateway.reached.size === 0 || this.processes.some((one) => one.name === copy)) continue;
      await (service ? this.#services.addCopy(name, copy) : this.#activate(copy, worker));
    }
    return this.processes.length > count;
  }

  async #activate(name: string, worker?: Command): Promise<void> {
    this.#use(name, await this.#launch(name, worker, this.#waiting(name)));
  }

  #use(name: string, ready: ServiceProcess): void {
    this.#active.set(name, ready);
    if (this.config.callsSelf && !ready.worker) this.sandbox.directory.publish(selfName, ready, name === 'B');
  }

  #waiting(name: string): (reason: Text) => void {
    return ({ en, 'zh-cn': zh }) =>
      this.sandbox.progress(text(`Waiting for ${name} to start (${en})`, `正在等待 ${name} 启动（${zh}）`));
  }

  /**
   * Saves the data that every later run starts with. Earlier runs do not reset anything.
   * @param polls the shapes of the commands that the idle service sends
   */
  async save(polls: ReadonlySet<string>): Promise<void> {
    await this.untilIdle();
    await this.data.save();
    this.subscriptions.learn(this.processes);
    this.#polls = polls;
    this.#isSaved = true;
  }

  /** Starts spares in the background. Only one starts at a time if the service writes data during startup. */
  stockSpares(wanted: number): void {
    while (this.#spares.length < Math.min(wanted, this.#startupWrites ? 1 : 2)) {
      const failed = (error: unknown): undefined =>
        void this.sandbox.log(`A spare did not start: ${errorMessage(error).split('\n')[0]}`);
      this.#spares.push(this.#launch(spareName).catch(failed));
    }
  }

  async untilSpareIsReady(): Promise<void> {
    await this.#services.startAll();
    await this.#spares[0];
  }

  async discardSpares(): Promise<void> {
    const spares = this.#spares.splice(0);
    await Promise.all([...this.#all].filter(({ name }) => name === spareName).map((one) => this.#stop(one)));
    for (const spare of await Promise.all(spares)) if (spare) await this.#stop(spare);
  }

  /** Kills a process and replaces it. Returns whether a spare took over, in which case no startup code ran. */
  async replace(old: ServiceProcess, mayUseSpare = true): Promise<boolean> {
    const { name, worker } = old;
    await this.#stop(old);
    if (name === spareName) return true;
    // No fault has been injected yet, so the copy cannot run beside the first.
    if (old.isCopy && !this.#isSaved) throw old.failure(await old.program.ended);
    if (old.service) return this.#services.start(old.service.name).then(() => false);
    const standby = this.processes.filter((one) => worker && one.worker === worker && !this.#pollsOf(one).length);
    // A spare that writes during startup cannot become ready until the run ends.
    const isAvailable = this.#spares.length > 0 && (!this.#run || (await Promise.race([this.#spares[0], undefined])));
    const spare = mayUseSpare && !worker && isAvailable ? await this.#spares.shift() : undefined;
    const isUsable = spare !== undefined && !spare.program.ending;
    if (isUsable) spare.gateway.client.id = name;
    this.#use(name, isUsable ? spare : await this.#launch(name, worker));
    if (isUsable) await spare.gateway.subscribe();
    // A worker can connect long before it takes jobs, so its replacement is ready only when it polls too.
    if (worker) await this.named(name).untilPolling(this.#pollsOf(old), standby);
    return isUsable;
  }

  #pollsOf({ gateway }: ServiceProcess): string[] {
    return [...gateway.shapes].filter((one) => this.#polls.has(one));
  }

  /** Replaces every process except the helpers, so that no state remains in memory. */
  async restartAll(): Promise<void> {
    const own = [...this.#active.values()];
    await Promise.all(own.map((one) => this.#stop(one)));
    // A starting spare may still need the named services.
    await this.#untilSparesHaveWritten();
    await Promise.all(this.#services.processes.map((one) => this.#stop(one)));
    await this.data.restore();
    await this.#services.startAll();
    // As spares, both instances start at once.
    if (this.config.spare && !this.#startupWrites && !this.#run && !this.isAlone)
      this.stockSpares(instanceNames.length);
    for (const one of own) await this.replace(one);
  }

  /** Lets instances A and B trade places. */
  swapInstances(): void {
    const [a, b] = [this.named('A'), this.named('B')];
    [a.gateway.client.id, b.gateway.client.id] = [b.name, a.name];
    for (const one of [a, b]) this.#use(one.name, one);
  }

  /** Waits until no command or transaction is in progress. Returns the processes that are still busy at the limit. */
  async untilIdle(): Promise<ServiceProcess[]> {
    let stuck = this.running;
    const isIdle = (): boolean => {
      stuck = stuck.filter(({ gateway }) => gateway.isBusy);
      return !this.running.some(({ gateway }) => gateway.isBusy);
    };
    return (await until(isIdle, { pause: 1, limit: busyLimit })) ? [] : stuck;
  }

  /** Waits until the messages that were published outside a run have been handled. */
  async untilDrained(): Promise<void> {
    const { broker } = this.sandbox;
    const isDrained = async (): Promise<boolean> => {
      await this.untilIdle();
      await broker?.backlog();
      return !broker?.queues.channels.some(({ unsettled }) => unsettled.size > 0);
    };
    await until(isDrained, { pause: 2, limit: busyLimit });
  }

  /** Resets the state of the servers and named services, and calls `run` while no spare can change it. */
  async withCleanState<T>(run: () => Promise<T>): Promise<T> {
    if (!this.#isSaved) return run();
    await this.#services.startAll();
    // A consumer must not start on a leftover message while the data is restored.
    await this.sandbox.broker?.restore().catch(() => {});
    const dead = this.processes.filter(({ program }) => program.ending);
    for (const one of new Set([...dead, ...(await this.untilIdle())])) await this.replace(one);
    await this.#untilSparesHaveWritten();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#run = promise;
    try {
      // Leftover messages must not reach the restored data, but a service's reset may need that data.
      await this.#services.reset('helpers');
      await this.data.restore().catch(async (error: unknown) => {
        this.sandbox.log(`Restarting the service. ${errorMessage(error)}`);
        await this.discardSpares();
        await this.restartAll();
        await this.data.restore();
      });
      await this.#services.reset('services');
      const result = await run();
      await this.#services.requireHelpers();
      return result;
    } finally {
      this.observer = undefined;
      this.#run = undefined;
      resolve();
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([...this.#all].map((one) => this.#stop(one)));
    this.#gate.open();
    await Promise.allSettled(this.#starts);
  }

  async #untilSparesHaveWritten(): Promise<void> {
    if (this.#isSpareWriting) await Promise.all([...this.#spares, this.#services.startAll()]);
    this.#isSpareWriting = false;
  }

  #launch(
    name: string,
    worker?: Command,
    waiting?: (reason: Text) => void,
    gate?: StartupGate,
  ): Promise<ServiceProcess> {
    let launched: ServiceProcess | undefined;
    const isStartingSpare = (): boolean => name === spareName && !launched?.isReady;
    const service = entryOf(this.config, name);
    const isUnobserved = (): boolean => service?.helper || (gate !== undefined && !launched?.isReady);
    const interceptor: Interceptor = {
      before: (command) => {
        const held = gate?.hold(command);
        if (held) return held.then(() => interceptor.before(command));
        if (command.arrival) return isUnobserved() ? undefined : this.observer?.before(command);
        this.#note(command);
        if (launched && (!this.#isSaved || launched.name === spareName)) this.startup.record(launched, command);
        const { call, connection, statement } = command;
        // A process that is starting must not wait for a service whose turn comes later.
        if (call && name !== spareName && !launched?.isReady) this.#services.start(connection.server).catch(() => {});
        const writes = statement.role === 'write' || statement.role === 'lock' || call !== undefined;
        this.#startupWrites ||= writes && !worker && !service && !launched?.isReady;
        if (isUnobserved()) return undefined;
        if (!isStartingSpare()) return this.observer?.before(command);
        // Startup code may seed or recover data. It waits for the current run, and the next run waits for it.
        this.#isSpareWriting ||= writes;
        return writes ? this.#run : undefined;
      },
      after: (command, reply) => {
        if (reply && (!launched?.isReady || !this.#isSaved)) this.startup.replied(command, reply);
        return isStartingSpare() || isUnobserved() ? undefined : this.observer?.after(command, reply);
      },
      closed: (connection) => this.observer?.closed(connection),
      isStandby: () =>
        (name === spareName || gate !== undefined) && ![...this.#active.values()].some((one) => one === launched),
    };
    const start = ServiceProcess.launch(this.sandbox, name, interceptor, worker).then(async (one) => {
      launched = one;
      this.#all.add(one);
      try {
        if (this.#isClosed || (name === spareName && this.#spares.length === 0)) await one.stop();
        await gate?.opened;
        if (gate?.hasTimedOut || one.isStopped) await one.stop();
        await one.untilReady(waiting, this.startup.lateShapes(name === spareName ? 'B' : name));
        await this.subscriptions.untilStarted(one);
        return one;
      } catch (error) {
        await this.#stop(one);
        throw error;
      } finally {
        this.#starts.delete(start);
      }
    });
    this.#starts.add(start);
    return start;
  }

  #note({ statement, operation, args, call, connection }: AppCommand): void {
    if (call && !this.config.services[connection.server]?.start) this.calledOutAt = performance.now();
    this.data.hasStructuralChange ||= statement.isStructural;
    if (statement.role === 'write' && !statement.blocks) this.wroteAt = performance.now();
    const script = operation === 'redis.eval' ? args[0] : operation === 'redis.script' ? args[1] : undefined;
    if (typeof script === 'string' && this.scripts.size < maxScripts) this.scripts.add(script);
  }

  async #stop(one: ServiceProcess): Promise<void> {
    await one.stop();
    this.#all.delete(one);
  }
}
