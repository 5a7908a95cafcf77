/** Manages an Inspector process from the extension host, and keeps a copy of its recent events. */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import * as v from 'valibot';
import { EventWindow } from '../../common/inspector/event-window.ts';
import type { InspectorStatus } from '../../common/protocol/inspector/panel-messages.ts';
import {
  type EventBatch,
  eventBatch,
  type InspectorRequest,
} from '../../common/protocol/inspector/process-messages.ts';
import type { ServerRecord, Snapshot } from '../../common/protocol/inspector/records.ts';
import type { Inspection, InspectionHeader } from '../../common/protocol/inspector/state.ts';
import { type LogLevel, response } from '../../common/protocol/ipc-responses.ts';
import { cancelledError, HumanError, reportOf } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { defaultLimits, type RequestOptions, RequestProcess, type WithoutId } from '../processes/request-process.ts';

export type Mode = InspectorStatus['mode'];
type SessionRequest = WithoutId<InspectorRequest>;

interface SessionEvents {
  status: [];
  batch: [EventBatch];
  /** Emitted when a live session ends unexpectedly. */
  crash: [unknown];
}

const restartHints = {
  sandbox: text('Run Start Sandbox to start an empty sandbox.', '请运行“启动沙箱”，启动一个空的沙箱。'),
  attach: text('Run Inspect a Server… to connect again.', '请运行“检查服务器…”重新连接。'),
} as const;

export class InspectorSession extends EventEmitter<SessionEvents> {
  readonly mode: Mode;
  readonly #process: RequestProcess<SessionRequest, never>;
  #status: InspectorStatus;
  #header: InspectionHeader | undefined;
  #window = new EventWindow();
  /**
   * `now` is the inspection time in the latest batch, in nanoseconds. `receivedAt` is the extension host's time when
   * that batch arrived, in milliseconds.
   */
  #clock = { now: 0, receivedAt: 0 };
  #stopping: Promise<void> = Promise.resolve();

  constructor(mode: Mode, fork: () => ChildProcess, log: (level: LogLevel, line: string) => void) {
    super();
    this.mode = mode;
    this.#status = { mode, phase: 'stopped' };
    this.#process = new RequestProcess<SessionRequest, never>(
      {
        code: 'inspector-process',
        name: text('Inspector process', '检查器进程'),
        recovery: restartHints[mode],
        fork,
        longRequests: ['sandbox', 'attach', 'follow', 'events', 'fault'],
        read: async (message) => (v.is(response, message) ? message : undefined),
        log,
      },
      // Wait for the process to exit completely, so that the next sandbox can reuse its ports.
      { ...defaultLimits, dispose: defaultLimits.exit },
    );
  }

  get status(): InspectorStatus {
    return this.#status;
  }

  get live(): boolean {
    return this.#status.phase === 'live';
  }

  get active(): boolean {
    return this.#status.phase !== 'stopped' && this.#status.phase !== 'failed';
  }

  get servers(): readonly ServerRecord[] {
    return this.snapshot().servers;
  }

  /** Returns the current records. The snapshot is empty unless the session is live. */
  snapshot(): Snapshot {
    return (this.live ? this.#window : new EventWindow()).current(this.now());
  }

  /** Returns the retained events, which remain available after the session has ended. */
  history(): Inspection | undefined {
    const header = this.#header;
    return header && { header, from: this.#window.from, now: this.now(), events: this.#window.events() };
  }

  /**
   * Starts the process, sends the initial request and returns the result. This method must not be called concurrently.
   */
  async start(request: SessionRequest, options: RequestOptions = {}): Promise<unknown> {
    await this.#stopping;
    this.#setStatus({ phase: 'starting' });
    try {
      const result = await this.#process.request(request, {
        ...options,
        progress: (progress, fraction) => {
          this.#setStatus({ phase: 'starting', progress });
          options.progress?.(progress, fraction);
        },
      });
      options.signal?.throwIfAborted();
      await this.#readBatch();
      this.#setStatus({ phase: 'live' });
      void this.#follow();
      return result;
    } catch (error) {
      const cancelled = this.#status.phase !== 'starting' || options.signal?.aborted;
      await this.#end(cancelled ? undefined : error);
      throw cancelled ? cancelledError() : error;
    }
  }

  /** @throws HumanError 'inspector-stopped' if the session is not live. */
  async ask(request: SessionRequest, options?: RequestOptions): Promise<unknown> {
    if (!this.live) throw this.#notRunning();
    return this.#process.request(request, options).catch((error: unknown) => {
      throw this.live ? error : this.#notRunning();
    });
  }

  /** Stops the session or cancels its start, and resolves when the process has exited. */
  stop(): Promise<void> {
    return this.#end(undefined);
  }

  #end(failure: unknown): Promise<void> {
    if (this.live || this.#status.phase === 'starting') {
      this.#clock.now = this.now();
      this.#setStatus({ phase: 'stopping' });
      this.#stopping = this.#process
        .dispose()
        .then(() => this.#setStatus(failure ? { phase: 'failed', error: reportOf(failure) } : { phase: 'stopped' }));
    }
    return this.#stopping;
  }

  /**
   * Requests events one batch at a time, so that a busy extension host is never flooded. If the Inspector process
   * crashes, the pending request fails and the crash is reported.
   */
  async #follow(): Promise<void> {
    try {
      while (this.live) await this.#readBatch();
    } catch (error) {
      if (!this.live) return;
      await this.#end(error);
      this.emit('crash', error);
    }
  }

  async #readBatch(): Promise<void> {
    if (!this.#process.running) throw this.#notRunning();
    const batch = v.parse(eventBatch, await this.#process.request({ method: 'events' }));
    if (batch.reset) {
      this.#header = batch.reset.header;
      this.#window = new EventWindow(batch.reset.from);
    }
    this.#window.add(batch.events);
    this.#clock = { now: batch.now, receivedAt: performance.now() };
    this.emit('batch', batch);
  }

  /** Returns the inspection's time in nanoseconds. The clock stops when the session ends. */
  now(): number {
    const { now, receivedAt } = this.#clock;
    return this.live ? now + Math.round((performance.now() - receivedAt) * 1e6) : now;
  }

  #setStatus(status: Omit<InspectorStatus, 'mode'>): void {
    this.#status = { mode: this.mode, ...status };
    this.emit('status');
  }

  #notRunning(): HumanError {
    const cause = text('The Inspector is not running.', '检查器没有在运行。');
    return new HumanError('inspector-stopped', cause, restartHints[this.mode]);
  }
}
