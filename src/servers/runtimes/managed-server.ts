/**
 * Manages the lifecycle of a server that runs in a container or as a local process. This module serializes operations,
 * waits for the server to become ready and detects unexpected exits.
 */

import { serialQueue } from '../../common/platform/serial-queue.ts';
import { within } from '../../common/platform/timeouts.ts';
import { registerPassword } from '../../common/redaction/process-secrets.ts';
import type { ServerKind } from '../../common/servers/server-kinds.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Endpoint, ServerProbe } from '../core/admin.ts';
import type { PeerNetwork, ServerNode, StartOptions } from './runtime.ts';

/**
 * Server operations that each runtime implements. {@link ManagedNode} calls these methods one at a time. The only
 * exception is `remove`, which may be called while the server is starting.
 */
export interface ServerInstance {
  /** The server's address, available after `boot`. */
  readonly endpoint: Endpoint;
  readonly peers: PeerNetwork | undefined;
  /**
   * Starts the server. Resolves once it is running, which may be before it accepts requests.
   * @throws EarlyExitError if the server is no longer running.
   */
  boot(signal: AbortSignal): Promise<Running>;
  /** Returns whether a retry could succeed after the server exited during startup, for example on another port. */
  canRetry(): Promise<boolean>;
  /** Sends SIGKILL and waits for the server to exit. Its data is preserved. */
  kill(): Promise<void>;
  /** Deletes the server's data. The server must not be running. */
  clear(): Promise<void>;
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Terminates the server, regardless of its state, and removes all of its resources. */
  remove(): Promise<void>;
  /** Returns the last lines of the server's output. */
  recentOutput(): Promise<string>;
}

export interface Running {
  /** Resolves with the reason when the server exits, whether expectedly or not. Never rejects. */
  readonly ended: Promise<string>;
}

/**
 * Readiness timeout in milliseconds. A JVM that starts in 5 s on an idle machine can take a minute on an overloaded
 * one.
 */
const readyLimit = 120_000;
const tries = 5;

/** Thrown when a server was started but never responded. */
class NotReadyError extends Error {}
/** Thrown when a server exits, or has to be killed, before its first response. */
export class EarlyExitError extends NotReadyError {}

export class ManagedNode implements ServerNode {
  readonly id: string;
  readonly kind: ServerKind;
  version = '';
  readonly #service: ServerProbe;
  readonly #instance: ServerInstance;
  /** Aborted when the node is stopped. */
  readonly #life = new AbortController();
  readonly #listeners: ((reason: string) => void)[] = [];
  #running: Running | undefined;
  #down: string | undefined;
  readonly #queue = serialQueue();
  #stopped: Promise<void> | undefined;

  private constructor(id: string, service: ServerProbe, instance: ServerInstance) {
    this.id = id;
    this.kind = service.kind;
    this.#service = service;
    this.#instance = instance;
  }

  /** Boots the instance and waits until it responds. If startup fails or is aborted, the instance is removed. */
  static async start(
    id: string,
    service: ServerProbe,
    instance: ServerInstance,
    options: StartOptions,
  ): Promise<ManagedNode> {
    const node = new ManagedNode(id, service, instance);
    try {
      await node.#launch(options.signal);
      // The signal may have been aborted just as the server became ready.
      options.signal.throwIfAborted();
      return node;
    } catch (error) {
      // Ignore cleanup errors so that the startup error is reported. Any remaining resources are removed by a later
      // cleanup sweep.
      await node.stop().catch(() => {});
      throw error;
    }
  }

  get endpoint(): Endpoint {
    return this.#instance.endpoint;
  }

  /**
   * The network between this server and its peers. Network changes bypass the operation queue, because a queued
   * operation may be waiting for a partition to heal.
   */
  get peers(): PeerNetwork | undefined {
    return this.#instance.peers;
  }

  kill(): Promise<void> {
    return this.#enqueue(async () => {
      this.#running = undefined;
      await this.#instance.kill();
    });
  }

  restart(options: { readonly empty?: boolean } = {}): Promise<void> {
    return this.#enqueue(async () => {
      this.#running = undefined;
      await this.#instance.kill();
      if (options.empty) await this.#instance.clear();
      await this.#launch(this.#life.signal);
    });
  }

  pause(): Promise<void> {
    return this.#enqueue(() => this.#instance.pause());
  }

  resume(): Promise<void> {
    return this.#enqueue(() => this.#instance.resume());
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#remove();
    return this.#stopped;
  }

  onDown(listener: (reason: string) => void): void {
    this.#listeners.push(listener);
    if (this.#down !== undefined) listener(this.#down);
  }

  async #remove(): Promise<void> {
    this.#running = undefined;
    this.#life.abort(new Error(`${this.id} is stopped`));
    await this.#queue(() => {});
    await this.#instance.remove();
  }

  /** Runs operations one at a time, so that calls such as `restart` and `kill` never overlap. */
  #enqueue(operation: () => Promise<void>): Promise<void> {
    return this.#queue(() => {
      this.#life.signal.throwIfAborted();
      return operation();
    });
  }

  async #launch(signal: AbortSignal): Promise<void> {
    for (let left = tries; ; left -= 1) {
      try {
        await this.#launchOnce(AbortSignal.any([signal, this.#life.signal]));
        return;
      } catch (error) {
        signal.throwIfAborted();
        if (!(error instanceof NotReadyError)) throw error;
        const again = left > 1 && error instanceof EarlyExitError && (await this.#instance.canRetry());
        if (!again) throw await this.#notReady(error.message);
      }
    }
  }

  async #launchOnce(signal: AbortSignal): Promise<void> {
    const running = await this.#instance.boot(signal);
    registerPassword(this.#instance.endpoint.password);
    const startup = new AbortController();
    running.ended.then((reason) => startup.abort(new EarlyExitError(`it exited (${reason})`)));
    const attempt = AbortSignal.any([signal, startup.signal]);
    const readiness = this.#service.ready(this.#instance.endpoint, attempt);
    const late = (): Error => new NotReadyError(`it did not respond within ${readyLimit / 1000} s`);
    try {
      ({ version: this.version } = await within(readyLimit, readiness, late, attempt));
    } catch (error) {
      startup.abort(error);
      attempt.throwIfAborted();
      throw error;
    }
    this.#running = running;
    this.#down = undefined;
    running.ended.then((reason) => this.#ended(running, reason));
  }

  /**
   * Reports an unexpected exit. Exits caused by `kill`, `restart` or `stop` are ignored, because those methods clear
   * `#running` first.
   */
  #ended(running: Running, reason: string): void {
    if (this.#running !== running) return;
    this.#running = undefined;
    this.#down = reason;
    for (const listener of this.#listeners) listener(reason);
  }

  async #notReady(reason: string): Promise<HumanError> {
    const output = (await this.#instance.recentOutput()).trim();
    const [en, zh] = output ? [` Last output:\n${output}\n`, `它最后的输出：\n${output}\n`] : ['', ''];
    return new HumanError(
      'not-ready',
      text(`${this.id} did not become ready: ${reason}.${en}`, `${this.id} 未能就绪：${reason}。${zh}`),
      text(
        'Run "Distributed Lab: Doctor", or choose another runtime.',
        '请运行“Distributed Lab: 环境诊断”，或换一种运行方式。',
      ),
    );
  }
}
