/** One server, whatever it runs in: the order of its operations, its readiness, and whether an end was meant. */

import { serialQueue } from '../platform/serial-queue.ts';
import { within } from '../platform/timeouts.ts';
import { HumanError } from '../protocol/errors.ts';
import type { ServerKind } from '../protocol/server-kinds.ts';
import { text } from '../protocol/text.ts';
import { registerPassword } from '../redaction/process-secrets.ts';
import type { Endpoint, ServerAdmin } from '../servers/core/admin.ts';
import type { PeerNetwork, ServerNode, StartOptions } from './runtime.ts';

/** What a runtime can do to one server. {@link ManagedNode} calls one at a time, `remove` also in the middle of `boot`. */
export interface ServerInstance {
  /** Where it listens; valid after `boot`. */
  readonly endpoint: Endpoint;
  readonly peers: PeerNetwork | undefined;
  /** Starts it and resolves when it runs, which is not yet when it answers. */
  boot(signal: AbortSignal): Promise<Running>;
  /** After an end during its start: whether another try can do better, for instance at another port. */
  canRetry(): Promise<boolean>;
  /** SIGKILL; resolves when it is gone. Its data stays. */
  kill(): Promise<void>;
  /** Throws its data away. It does not run. */
  clear(): Promise<void>;
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Ends it, whatever state it is in, and removes all it has left. */
  remove(): Promise<void>;
  /** The last lines it wrote. */
  recentOutput(): Promise<string>;
}

export interface Running {
  /** Resolves with the reason when the server ends, for whatever cause. Never rejects. */
  readonly ended: Promise<string>;
}

/** From the start to the first answer, ms: a JVM that takes 5 s on an idle machine has taken a minute on a crowded one. */
const readyLimit = 120_000;
const tries = 5;

/** It runs, or did, and cannot be talked to. */
class NotAnswered extends Error {}
/** It ended before it answered. */
class EndedEarly extends NotAnswered {}

export class ManagedNode implements ServerNode {
  readonly id: string;
  readonly kind: ServerKind;
  version = '';
  readonly #service: ServerAdmin;
  readonly #body: ServerInstance;
  /** Aborts when the node is stopped. */
  readonly #life = new AbortController();
  readonly #listeners: ((reason: string) => void)[] = [];
  #running: Running | undefined;
  #down: string | undefined;
  readonly #queue = serialQueue();
  #stopped: Promise<void> | undefined;

  private constructor(id: string, service: ServerAdmin, body: ServerInstance) {
    this.id = id;
    this.kind = service.kind;
    this.#service = service;
    this.#body = body;
  }

  /** Boots the body and waits until it answers; if that fails or is aborted, nothing of it remains. */
  static async start(
    id: string,
    service: ServerAdmin,
    body: ServerInstance,
    options: StartOptions,
  ): Promise<ManagedNode> {
    const node = new ManagedNode(id, service, body);
    try {
      await node.#launch(options.signal);
      // The answer and the cancellation may have come in the same moment.
      options.signal.throwIfAborted();
      return node;
    } catch (error) {
      // What cannot be removed now is swept later; the first error tells more.
      await node.stop().catch(() => {});
      throw error;
    }
  }

  get endpoint(): Endpoint {
    return this.#body.endpoint;
  }

  /** Not one of the operations that wait for one another: a server that is cut off may be waiting for just that to end. */
  get peers(): PeerNetwork | undefined {
    return this.#body.peers;
  }

  kill(): Promise<void> {
    return this.#inTurn(async () => {
      this.#running = undefined;
      await this.#body.kill();
    });
  }

  restart(options: { readonly empty?: boolean } = {}): Promise<void> {
    return this.#inTurn(async () => {
      this.#running = undefined;
      await this.#body.kill();
      if (options.empty) await this.#body.clear();
      await this.#launch(this.#life.signal);
    });
  }

  pause(): Promise<void> {
    return this.#inTurn(() => this.#body.pause());
  }

  resume(): Promise<void> {
    return this.#inTurn(() => this.#body.resume());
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
    await this.#body.remove();
  }

  /** One operation after the other, so that a restart never meets a kill half done. */
  #inTurn(operation: () => Promise<void>): Promise<void> {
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
        if (!(error instanceof NotAnswered)) throw error;
        const again = left > 1 && error instanceof EndedEarly && (await this.#body.canRetry());
        if (!again) throw await this.#notReady(error.message);
      }
    }
  }

  async #launchOnce(signal: AbortSignal): Promise<void> {
    const running = await this.#body.boot(signal);
    registerPassword(this.#body.endpoint.password);
    const over = new AbortController();
    running.ended.then((reason) => over.abort(new EndedEarly(`it ended: ${reason}`)));
    const attempt = AbortSignal.any([signal, over.signal]);
    const answered = this.#service.ready(this.#body.endpoint, attempt);
    const late = (): Error => new NotAnswered(`it did not answer within ${readyLimit / 1000} s`);
    try {
      ({ version: this.version } = await within(readyLimit, answered, late, attempt));
    } catch (error) {
      over.abort(error);
      attempt.throwIfAborted();
      throw error;
    }
    this.#running = running;
    this.#down = undefined;
    running.ended.then((reason) => this.#ended(running, reason));
  }

  /** An end that `kill`, `restart` or `stop` have brought about is not told: they have let go of it first. */
  #ended(running: Running, reason: string): void {
    if (this.#running !== running) return;
    this.#running = undefined;
    this.#down = reason;
    for (const listener of this.#listeners) listener(reason);
  }

  async #notReady(reason: string): Promise<HumanError> {
    const words = (await this.#body.recentOutput()).trim();
    const [en, zh] = words ? [` Its last words:\n${words}\n`, `它最后的输出：\n${words}\n`] : ['', ''];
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
