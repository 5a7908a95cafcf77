/** Starts and stops a run's client processes as a group, and forwards their messages to the recorder. */

import { randomBytes } from 'node:crypto';
import type { FromClient, HeldCommand } from '../../common/protocol/client-messages.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';
import type { Address } from '../../servers/network/link.ts';
import { PendingOperations } from '../recording/pending-operations.ts';
import type { Recorder } from '../recording/recorder.ts';
import { ValueOwners } from '../recording/value-owners.ts';
import { ArmedCrashPoints } from './armed-crash-points.ts';
import { ClientClocks } from './client-clocks.ts';
import { debugTimeout, type LoadOptions, loadMessage, sourceRootOf } from './client-config.ts';
import { type ClientFailure, clientError, stalledError } from './client-errors.ts';
import type { ClientEvents, ClientProcess, ExceededLimit } from './client-process.ts';
import { type HangWatch, watchForHang, watchLoading } from './hang-detection.ts';
import { ProcessAllocator, type ProcessOptions } from './process-allocator.ts';
import { namesOf, type ProcessSpec } from './process-spec.ts';
import { RunHooks } from './run-hooks.ts';

interface ClientGroupOptions extends LoadOptions, ProcessOptions {
  /**
   * Called when a client itself fails, for example by crashing or hanging. Ordinary operation failures do not trigger
   * this callback.
   */
  onFailure(error: HumanError): void;
  /**
   * Reports a client's scheduling delay in milliseconds. Time that the client spends running its own code is excluded.
   */
  onLate(ms: number): void;
  /** Called when a process first executes a branch of the instrumented code. */
  onBranch?(index: number, process: string): void;
}

type RestOf<T extends readonly unknown[]> = T extends [unknown, unknown, ...infer Rest] ? Rest : never;

/** Timeout for loading the code and connecting, in milliseconds. */
const loadTimeout = 15_000;
/**
 * Timeout for loading a program that may need to be compiled first, in milliseconds. The program's own, shorter timeout
 * normally expires first and produces a more specific error.
 */
const buildTimeout = 100_000;

export class ClientGroup {
  readonly clients = new Map<string, ClientProcess>();
  readonly clocks = new ClientClocks(this.clients);
  readonly owners: ValueOwners;
  /** The driver library that clients reported using, by server ID. */
  readonly libraries = new Map<string, string>();
  /** Receives each command of a stepped run before it is sent. */
  onHeld: ((process: string, command: HeldCommand, send: () => void) => void) | undefined;
  readonly #options: ClientGroupOptions;
  readonly #operations: PendingOperations;
  readonly #waiting = new Map<string, (error?: Error) => void>();
  /** The clients whose main thread is blocked, with the watch that detects a hang. */
  readonly #blocked = new Map<string, HangWatch>();
  /** The processes that have been sent an operation. */
  readonly #invoked = new WeakSet<ClientProcess>();
  /** Promises that resolve when a client connects to a server, keyed by link name (such as 'A>redis'). */
  readonly #connecting = new Map<string, PromiseWithResolvers<void>>();
  readonly #loaded = new Set<string>();
  readonly #crashHandlers = new Map<string, () => void>();
  readonly #processes: ProcessAllocator;
  readonly #hooks = new RunHooks();
  readonly #points = new ArmedCrashPoints();
  readonly #token = randomBytes(24).toString('base64url');
  /** The port on which each process accepts calls, by process name. */
  readonly #ports = new Map<string, number>();
  #recorder: Recorder | undefined;

  constructor(options: ClientGroupOptions) {
    this.#options = options;
    this.#processes = new ProcessAllocator(options);
    const names = namesOf(options.plan.processes);
    this.owners = new ValueOwners(names);
    this.#operations = new PendingOperations(names, this.owners, () => this.#recorder);
  }

  /**
   * Starts all clients and waits for them to load their code and connect.
   * @throws HumanError such as 'does-not-compile', 'threw', 'does-not-fit' or 'ended-early' if a client cannot run.
   */
  async start(): Promise<void> {
    const { sharing = [], processes } = this.#options.plan;
    await this.#hooks.prepare(processes, this.#options);
    const groups = Map.groupBy(processes, ({ name }) => sharing.find((group) => group.includes(name)) ?? name);
    await this.#start([...groups.values()]);
  }

  /**
   * Restarts a client that has exited. Only the state stored on its servers survives.
   * @throws HumanError 'run-over' if the run ends first, or any error that {@link start} throws.
   */
  async restart(name: string): Promise<void> {
    const recorder = this.#recorder;
    if (!recorder) throw runOver();
    await this.#start([this.#options.plan.processes.filter((participant) => participant.name === name)]);
    this.clients.get(name)?.send({ type: 'begin', epoch: recorder.epoch.toString() });
    this.#record((time) => ({ type: 'life', time, of: name, phase: 'ready' }));
  }

  /** Starts one process for each group of clients. */
  async #start(groups: readonly (readonly ProcessSpec[])[]): Promise<void> {
    const { signal, debug, plan } = this.#options;
    const names = namesOf(groups.flat());
    const loaded = names.map(
      (name) =>
        new Promise<void>((resolve, reject) => {
          this.#waiting.set(name, (error) => (error ? reject(error) : resolve()));
          signal.addEventListener('abort', () => reject(signal.reason), { once: true });
        }),
    );
    for (const one of loaded) one.catch(() => {});
    for (const group of groups) this.#loadTogether(group);
    signal.throwIfAborted();
    const timeout = plan.processes.every(({ file }) => isModule(file)) ? loadTimeout : buildTimeout;
    const stopWatching = watchLoading(this.clients.values(), debug ? debugTimeout : timeout, () => this.#late());
    await Promise.all(loaded).finally(stopWatching);
    for (const name of names) this.#waiting.delete(name);
  }

  /** Starts recording and notifies the clients that the run has begun. */
  begin(recorder: Recorder): void {
    this.#recorder = recorder;
    for (const client of new Set(this.clients.values())) {
      client.send({ type: 'begin', epoch: recorder.epoch.toString() });
    }
  }

  /** Invokes an operation on a client and returns the operation's ID. */
  invoke(process: string, operation: string, key: string | undefined, value: unknown): number {
    const asked = this.#operations.ask(process, operation, key, value);
    const life = this.#recorder?.last((event) => event.type === 'life' && event.of === process);
    // A request to a process that is down fails at once, as a refused connection would.
    if (life?.type === 'life' && life.phase === 'exit') queueMicrotask(() => this.#operations.died(process));
    else this.clients.get(process)?.send({ type: 'invoke', name: process, ...asked });
    const client = this.clients.get(process);
    if (client) this.#invoked.add(client);
    return asked.op;
  }

  /**
   * Resolves when each blocked client has resumed or has been reported as hung. On a busy machine, this can take longer
   * than an operation's timeout.
   */
  async blockedClientsSettled(): Promise<void> {
    await Promise.all([...this.#blocked.values()].map((watch) => watch.settled));
  }

  /** Arms a crash point in a client. See {@link ArmedCrashPoints.arm}. */
  crashPoint(name: string, ...where: RestOf<Parameters<ArmedCrashPoints['arm']>>): Promise<() => void> {
    const client = this.clients.get(name);
    if (!client) throw new Error(`The scene has no client ${name}.`);
    return this.#points.arm(client, name, ...where);
  }

  /** Returns the address on which a process accepts calls. The port is 0 while the process is unavailable. */
  addressOf(process: string): Address {
    return { host: '127.0.0.1', port: this.#ports.get(process) ?? 0 };
  }

  /** Resolves when the client next reports a connection to the server. Has no timeout. */
  connects(process: string, service: string): Promise<void> {
    const name = `${process}>${service}`;
    const waiting = this.#connecting.get(name) ?? Promise.withResolvers<void>();
    this.#connecting.set(name, waiting);
    return waiting.promise;
  }

  /**
   * Allows a process to crash once without aborting the run. On the next uncaught error, the process is killed and
   * `crashed` is called.
   */
  tolerateCrash(process: string, crashed: () => void): void {
    this.#crashHandlers.set(process, crashed);
  }

  /** Stops recording and releases all client processes. See {@link ProcessAllocator.end}. */
  async stop(): Promise<void> {
    this.#recorder = undefined;
    for (const watch of this.#blocked.values()) watch.stop();
    for (const loaded of this.#waiting.values()) loaded(runOver());
    await this.#processes.end();
    await this.#hooks
      .close()
      .catch((error) => this.#options.log(`Could not remove the source line channels: ${error}`));
  }

  /**
   * Loads the given clients into a single process. Any message that does not name a client is attributed to the first
   * client.
   */
  #loadTogether(participants: readonly ProcessSpec[]): void {
    const { log } = this.#options;
    const names = namesOf(participants);
    const [first = ''] = names;
    const { client: forked, environment, isRepeated, killPrograms } = this.#processes.take(participants);
    const events: ClientEvents = {
      message: (message) => {
        // Ignore late messages from a process that has been replaced.
        if (this.clients.get(first) !== forked) return;
        const name = 'client' in message && names.includes(message.client) ? message.client : first;
        this.#message(name, message);
      },
      output: (line) => {
        log(`${names}: ${line}`);
        this.#record((time) => ({ type: 'log', time, of: first, text: line }));
      },
      paused: (paused) => {
        for (const name of names) this.#paused(name, paused);
      },
      evaluating: () => {
        for (const name of names) if (this.#blocked.has(name)) this.#watch(name);
      },
      exit: (reason, why) => {
        killPrograms();
        for (const name of names) this.#exit(name, reason, why);
      },
    };
    forked.join(events, isRepeated);
    for (const participant of participants) {
      const { name } = participant;
      this.clients.set(name, forked);
      this.#loaded.delete(name);
      const firstCommand = this.#operations.nextCommand(name);
      const skipped = this.#options.plan.skipsTime ? this.clocks.skipped : undefined;
      const message = loadMessage(participant, this.#options, { token: this.#token, firstCommand });
      forked.send({ ...message, skipped, environment, isRepeated, hooks: this.#hooks.of(participant) });
    }
  }

  /** Reports every client that is still loading. It is hung only if its own top-level statements have not finished. */
  #late(): void {
    for (const name of this.#waiting.keys()) {
      // A blocked client's watch reports the source line.
      if (this.#loaded.has(name) || this.#blocked.has(name)) continue;
      if (!this.clients.get(name)?.isEvaluating) this.#abort(name, stalledError(name));
      else this.#onFailure({ kind: 'hung', process: name, error: '', stack: '', operation: 'import' });
    }
  }

  #message(name: string, message: FromClient): void {
    switch (message.type) {
      case 'loaded':
        this.#loaded.add(name);
        if (message.port !== undefined) this.#ports.set(name, message.port);
        this.#waiting.get(name)?.();
        break;
      case 'unfit': {
        const kinds = { compile: 'does-not-compile', shape: 'does-not-fit', threw: 'threw' } as const;
        this.#onFailure({ ...message, kind: kinds[message.why], process: name });
        break;
      }
      case 'crashed':
        this.#crashed({ ...message, kind: 'threw', process: name });
        break;
      case 'session':
        this.owners.note(name, [message.id]);
        this.libraries.set(message.service, message.library);
        this.#connected(`${name}>${message.service}`);
        break;
      case 'connected':
        this.#connected(`${name}>${message.service}`);
        break;
      case 'debugger':
        if (this.#options.debug?.process === name) this.#options.debug.onReady(message.port);
        break;
      case 'branch':
        this.#options.onBranch?.(message.index, name);
        break;
      case 'late':
        this.#options.onLate(message.late);
        break;
      case 'timers':
      case 'time-use':
        this.clocks.receive(name, message);
        break;
      case 'armed':
      case 'crash-point':
        if (message.type === 'crash-point') this.#operations.reserve(name, message.command);
        this.#points.receive(name, message);
        break;
      case 'held':
        this.onHeld?.(name, message.held, () =>
          this.clients.get(name)?.send({ type: 'go', name, id: message.held.id }),
        );
        break;
      case 'done':
        this.#operations.done(name, message.op, message.outcome);
        break;
      case 'event':
        this.#operations.command(name, message.event);
        break;
    }
  }

  #crashed(failure: ClientFailure): void {
    const { process, error } = failure;
    const crashed = this.#crashHandlers.get(process);
    this.#crashHandlers.delete(process);
    if (!crashed) return this.#onFailure(failure);
    this.#record((time) => ({ type: 'log', time, of: process, text: error }));
    void this.clients.get(process)?.kill();
    crashed();
  }

  #connected(connection: string): void {
    this.#connecting.get(connection)?.resolve();
    this.#connecting.delete(connection);
  }

  #paused(name: string, paused: boolean): void {
    this.#record((time) => ({ type: 'life', time, of: name, phase: paused ? 'paused' : 'resumed' }));
    if (paused) this.#watch(name);
    else this.#unwatch(name);
  }

  /** Starts timing a blocked client. Time that it has been blocked so far does not count. */
  #watch(name: string): void {
    const { debug, plan } = this.#options;
    const client = this.clients.get(name);
    if (!client || debug || plan.allowBlocking) return;
    const hung = (line: SourceLine | undefined): void => {
      if (!this.#recorder && !this.#waiting.has(name)) return;
      // A program in another language has its own process, so it cannot block this one.
      const isOwnCode = client.hasRunCode && (line !== undefined || client.isEvaluating || this.#invoked.has(client));
      if (isOwnCode) this.#onFailure({ kind: 'hung', process: name, error: '', stack: '', line });
      else this.#abort(name, stalledError(name));
    };
    this.#unwatch(name);
    this.#blocked.set(name, watchForHang(client, sourceRootOf(plan), hung));
  }

  #unwatch(name: string): void {
    this.#blocked.get(name)?.stop();
    this.#blocked.delete(name);
  }

  #exit(name: string, reason: string, why: 'ours' | ExceededLimit | undefined): void {
    this.#unwatch(name);
    this.#ports.delete(name);
    const kinds = { output: 'flooded', memory: 'out-of-memory' } as const;
    if (why !== 'ours') {
      this.#onFailure({ kind: why ? kinds[why] : 'ended-early', process: name, error: reason, stack: '' });
    }
    this.#record((time) => ({ type: 'life', time, of: name, phase: 'exit', reason }));
    this.#operations.died(name);
  }

  #onFailure(failure: ClientFailure): void {
    this.#abort(failure.process, clientError(failure), failure.stack);
  }

  #abort(process: string, error: HumanError, stack = ''): void {
    this.#options.log(`${process}: ${stack || error.text.en}`);
    this.#waiting.get(process)?.(error);
    this.#options.onFailure(error);
  }

  #record(event: (time: number) => Parameters<Recorder['record']>[0]): void {
    if (this.#recorder) this.#recorder.record(event(this.#recorder.now()));
  }
}

function runOver(): HumanError {
  return new HumanError('run-over', text('The run has already ended.', '运行已经结束。'));
}
