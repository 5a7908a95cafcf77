/** The client processes of a run. Starts and stops them together, and passes their messages to the recorder. */

import { randomBytes } from 'node:crypto';
import type { Address } from '../../network/link.ts';
import { isModule } from '../../platform/programming-languages.ts';
import type { FromClient } from '../../protocol/client-messages.ts';
import { HumanError } from '../../protocol/errors.ts';
import type { SourceLine } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { PendingOperations } from '../recording/pending-operations.ts';
import type { Recorder } from '../recording/recorder.ts';
import { ValueOwners } from '../recording/value-owners.ts';
import { ArmedCrashPoints } from './armed-crash-points.ts';
import { debugTimeout, type LoadOptions, loadMessage, sourceRootOf } from './client-config.ts';
import { type ClientFailure, clientError } from './client-errors.ts';
import type { ClientProcess, ExceededLimit } from './client-process.ts';
import { watchForHang } from './hang-detection.ts';
import { ProcessAllocator, type ProcessOptions } from './process-allocator.ts';
import { namesOf, type ProcessSpec } from './process-spec.ts';

interface ClientGroupOptions extends LoadOptions, ProcessOptions {
  /** A client's code has failed in a way that is no outcome of an operation. */
  onFailure(error: HumanError): void;
  /** A client got a turn so much too late, ms, and not for what it was doing itself. */
  onLate(ms: number): void;
}

type RestOf<T extends readonly unknown[]> = T extends [unknown, unknown, ...infer Rest] ? Rest : never;

/** Longest that code may take to load and to connect, ms. */
const loadTimeout = 15_000;
/** The same of a program that its language may have to compile first, ms; the program's own limit is shorter, and says why. */
const buildTimeout = 100_000;

export class ClientGroup {
  readonly clients = new Map<string, ClientProcess>();
  readonly owners: ValueOwners;
  /** What clients speak to a service by, where they say so: by id of the service. */
  readonly libraries = new Map<string, string>();
  readonly #options: ClientGroupOptions;
  readonly #operations: PendingOperations;
  readonly #waiting = new Map<string, (error?: Error) => void>();
  /** Of those that stand still: what ends the watch for their hanging. */
  readonly #hanging = new Map<string, () => void>();
  /** Who waits for a client to connect to a service, by 'A>redis'. */
  readonly #connecting = new Map<string, PromiseWithResolvers<void>>();
  readonly #loaded = new Set<string>();
  readonly #excused = new Map<string, () => void>();
  readonly #processes: ProcessAllocator;
  readonly #points = new ArmedCrashPoints();
  readonly #token = randomBytes(24).toString('base64url');
  /** Where processes can be called, by name. */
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
   * Forks all clients and has them load their code and connect.
   * @throws HumanError 'does-not-compile', 'threw', 'does-not-fit', 'ended-early'… when the code of one cannot be run
   */
  async start(): Promise<void> {
    const { sharing = [], processes } = this.#options.plan;
    const groups = Map.groupBy(processes, ({ name }) => sharing.find((group) => group.includes(name)) ?? name);
    await this.#start([...groups.values()]);
  }

  /**
   * Starts a client again that has ended, with nothing but what its services have kept.
   * @throws HumanError as {@link start}; 'run-over' when the run ends first
   */
  async restart(name: string): Promise<void> {
    const recorder = this.#recorder;
    if (!recorder) throw runOver();
    await this.#start([this.#options.plan.processes.filter((participant) => participant.name === name)]);
    this.clients.get(name)?.send({ type: 'begin', epoch: recorder.epoch.toString() });
    this.#record((time) => ({ type: 'life', time, of: name, phase: 'ready' }));
  }

  /** @param groups each a process */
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
    for (const group of groups) this.#seat(group);
    signal.throwIfAborted();
    const timeout = plan.processes.every(({ file }) => isModule(file)) ? loadTimeout : buildTimeout;
    const late = setTimeout(() => this.#late(), debug ? debugTimeout : timeout);
    await Promise.all(loaded).finally(() => clearTimeout(late));
    for (const name of names) this.#waiting.delete(name);
  }

  /** The run begins: from now on all that happens is recorded. */
  begin(recorder: Recorder): void {
    this.#recorder = recorder;
    for (const client of new Set(this.clients.values())) {
      client.send({ type: 'begin', epoch: recorder.epoch.toString() });
    }
  }

  /** Asks a client for an operation; returns its number. */
  invoke(process: string, operation: string, key: string | undefined, value: unknown): number {
    const asked = this.#operations.ask(process, operation, key, value);
    this.clients.get(process)?.send({ type: 'invoke', name: process, ...asked });
    return asked.op;
  }

  /** Has a client stand at a boundary: as {@link ArmedCrashPoints.arm}. */
  crashPoint(name: string, ...where: RestOf<Parameters<ArmedCrashPoints['arm']>>): Promise<() => void> {
    const client = this.clients.get(name);
    if (!client) throw new Error(`The scene has no client ${name}.`);
    return this.#points.arm(client, name, ...where);
  }

  /** Where a process can be called at present; while it cannot be, where nobody listens. */
  addressOf(process: string): Address {
    return { host: '127.0.0.1', port: this.#ports.get(process) ?? 0 };
  }

  /** Resolves when a client has told that it has connected to a service anew; never, when it does not. */
  connects(process: string, service: string): Promise<void> {
    const name = `${process}>${service}`;
    const waiting = this.#connecting.get(name) ?? Promise.withResolvers<void>();
    this.#connecting.set(name, waiting);
    return waiting.promise;
  }

  /** The next error that nobody catches in a process ends that process alone, and is told. */
  tolerateCrash(process: string, crashed: () => void): void {
    this.#excused.set(process, crashed);
  }

  /** Nothing more is recorded, and all clients leave: as {@link ProcessAllocator.end}. */
  async stop(): Promise<void> {
    this.#recorder = undefined;
    for (const end of this.#hanging.values()) end();
    for (const loaded of this.#waiting.values()) loaded(runOver());
    await this.#processes.end();
  }

  /** Seats these clients in one process; what it says without a name is the first one's. */
  #seat(participants: readonly ProcessSpec[]): void {
    const { log } = this.#options;
    const names = namesOf(participants);
    const [first = ''] = names;
    const forked = this.#processes.take(participants);
    forked.join({
      message: (message) => {
        // What a process says when another has its place comes too late.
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
      exit: (reason, why) => {
        for (const name of names) this.#exit(name, reason, why);
      },
    });
    for (const participant of participants) {
      const { name } = participant;
      this.clients.set(name, forked);
      this.#loaded.delete(name);
      const firstCommand = this.#operations.nextCommand(name);
      forked.send(loadMessage(participant, this.#options, { token: this.#token, firstCommand }));
    }
  }

  /** Who has not loaded by now never will. */
  #late(): void {
    for (const name of this.#waiting.keys()) {
      if (this.#loaded.has(name)) continue;
      this.#onFailure({ kind: 'hung', process: name, error: '', stack: '', operation: 'import' });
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
      case 'late':
        this.#options.onLate(message.late);
        break;
      case 'armed':
      case 'crash-point':
        this.#points.receive(name, message);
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
    const crashed = this.#excused.get(process);
    this.#excused.delete(process);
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
    this.#hanging.get(name)?.();
    const client = this.clients.get(name);
    if (!paused || !client || this.#options.debug || this.#options.plan.allowBlocking) return;
    const hung = (line: SourceLine | undefined): void => {
      if (!this.#recorder && !this.#waiting.has(name)) return;
      this.#onFailure({ kind: 'hung', process: name, error: '', stack: '', line });
    };
    this.#hanging.set(name, watchForHang(client, sourceRootOf(this.#options.plan), hung));
  }

  #exit(name: string, reason: string, why: 'ours' | ExceededLimit | undefined): void {
    this.#hanging.get(name)?.();
    this.#ports.delete(name);
    const kinds = { output: 'flooded', memory: 'out-of-memory' } as const;
    if (why !== 'ours') {
      this.#onFailure({ kind: why ? kinds[why] : 'ended-early', process: name, error: reason, stack: '' });
    }
    this.#record((time) => ({ type: 'life', time, of: name, phase: 'exit', reason }));
    this.#operations.died(name);
  }

  #onFailure(failure: ClientFailure): void {
    const error = clientError(failure);
    this.#options.log(`${failure.process}: ${failure.stack || error.text.en}`);
    this.#waiting.get(failure.process)?.(error);
    this.#options.onFailure(error);
  }

  #record(event: (time: number) => Parameters<Recorder['record']>[0]): void {
    if (this.#recorder) this.#recorder.record(event(this.#recorder.now()));
  }
}

function runOver(): HumanError {
  return new HumanError('run-over', text('The run is over.', '运行已经结束。'));
}
