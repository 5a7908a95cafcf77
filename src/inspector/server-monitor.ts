/** Samples one server for an Inspector, reconnects when necessary, and keeps the server's record current. */
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { serialQueue } from '../common/platform/serial-queue.ts';
import { unlessAborted } from '../common/platform/timeouts.ts';
import type { InspectedKind, ServerRecord } from '../common/protocol/inspector/records.ts';
import { reportOf } from '../common/text/errors.ts';
import type { Endpoint } from '../servers/core/admin.ts';
import type { Limitation, Sampler, SamplerOptions } from '../servers/core/sampler.ts';
import { StatementGuard } from '../servers/core/statement-guard.ts';
import type { Inspector } from './inspector.ts';
import { type Connected, connectSampler, type Target } from './sampling/connect.ts';
import { explain, failureOf } from './sampling/errors.ts';
import { attachLimitations, incompleteScan } from './sampling/limitations.ts';

const pace = {
  sandbox: { intervalMs: 100, maxPauseMs: 1000 },
  attach: { intervalMs: 500, maxPauseMs: 5000 },
} as const;
/** After a slow sample, the monitor pauses for the sample's duration multiplied by this factor, up to `maxPauseMs`. */
const restFactor = 4;
/**
 * Delay before a full scan's final sample. For locks found after startup, some warnings require two samples taken one
 * second apart.
 */
const confirmationMs = 1100;

type Sink = Pick<Inspector, 'now' | 'scopeOf' | 'sample' | 'updateServer'>;

export interface MonitoredServer extends Target {
  readonly id: string;
  readonly mode: SamplerOptions['mode'];
  readonly limitations?: readonly Limitation[];
  /** The time limit for a single scan, which replaces periodic sampling. */
  readonly scanLimitMs?: number | undefined;
}

export class ServerMonitor {
  readonly #inspector: Sink;
  #server: MonitoredServer;
  readonly #options: SamplerOptions;
  readonly #closed = new AbortController();
  #connected: Connected | undefined;
  #everSampled = false;
  #failures = 0;
  #lastReadMs = 0;
  readonly #report: (change: Partial<ServerRecord>) => void;
  #published: Partial<ServerRecord> = {};
  readonly #enqueue = serialQueue();

  constructor(
    inspector: Sink,
    server: MonitoredServer,
    report = (change: Partial<ServerRecord>): void => inspector.updateServer(this.#server.id, change),
  ) {
    this.#report = report;
    this.#inspector = inspector;
    this.#server = server;
    const { id, mode } = server;
    this.#options = {
      mode,
      intervalMs: pace[mode].intervalMs,
      scope: inspector.scopeOf(id),
      guard: new StatementGuard(),
    };
  }

  /**
   * Returns the sampler, and connects first if necessary. It must not be called while a sample is in progress.
   * @throws HumanError if the connection fails.
   */
  async connect(): Promise<Sampler> {
    const unproven = this.#server.mode === 'attach' && !this.#everSampled;
    this.#connected ??= await connectSampler(this.#server, this.#options, unproven, this.#closed.signal);
    return this.#connected.sampler;
  }

  /** Corrects a SQL server's identity before its first sample. */
  rename(id: string, kind: InspectedKind): void {
    this.#server = { ...this.#server, id, kind };
  }

  /**
   * Takes a new sample after any sample in progress has finished. Connects to the server first if necessary.
   * @throws HumanError if the server cannot be read.
   */
  sample(): Promise<void> {
    return this.#enqueue(() => this.#sample());
  }

  /** Takes a sample without throwing. Any failure is reported in the server's record. */
  refresh(): Promise<void> {
    return this.sample().catch(() => {});
  }

  /**
   * Continues after the first sample: waits for the scan if the server is scanned only once, and otherwise starts to
   * sample periodically.
   * @throws HumanError if the server cannot be read.
   */
  async proceed(): Promise<void> {
    const { scanLimitMs } = this.#server;
    if (scanLimitMs === undefined) void this.run();
    else await this.#finishScan(scanLimitMs);
  }

  /** Samples as fast as the server's load allows until the scan completes or reaches the time limit. */
  async #finishScan(limitMs: number): Promise<void> {
    const { signal } = this.#closed;
    const deadline = performance.now() + limitMs;
    const sampler = this.#connected?.sampler;
    if (!sampler?.inFirstPass) return;
    while (sampler.inFirstPass && performance.now() < deadline) {
      await delay(sampler.scanPauseMs, undefined, { signal });
      await this.sample();
    }
    await delay(Math.min(confirmationMs, limitMs), undefined, { signal });
    await this.sample();
  }

  /** Samples periodically, and resolves when the monitor is closed. */
  async run(): Promise<void> {
    const { signal } = this.#closed;
    const { intervalMs, maxPauseMs } = pace[this.#server.mode];
    while (!signal.aborted) {
      const wanted = this.#failures > 0 ? intervalMs * 2 ** (this.#failures - 1) : this.#lastReadMs * restFactor;
      await delay(Math.min(maxPauseMs, Math.max(intervalMs, wanted)), undefined, { signal }).catch(() => {});
      await this.refresh();
    }
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await this.#disconnect();
  }

  async #sample(): Promise<void> {
    const { signal } = this.#closed;
    const { id, kind } = this.#server;
    signal.throwIfAborted();
    try {
      const sampler = await this.connect();
      await sampler.prepare?.();
      const from = this.#inspector.now();
      const sample = await sampler.read();
      const to = this.#inspector.now();
      signal.throwIfAborted();
      this.#publish({
        state: 'connected',
        error: undefined,
        limitations: this.#limitations(sampler),
        ...(sampler.version ? { version: sampler.version } : {}),
      });
      this.#inspector.sample(id, sample, { from, to });
      this.#lastReadMs = (to - from) / 1e6;
      this.#failures = 0;
      this.#everSampled = true;
    } catch (thrown) {
      const failure = failureOf(thrown);
      const error = this.#connected
        ? explain(kind, this.#connected.endpoint, thrown, failure === 'silent' ? 'stalled' : failure)
        : thrown;
      const { code, text, next } = reportOf(error);
      this.#failures += 1;
      this.#publish({ state: this.#everSampled ? 'reconnecting' : 'connecting', error: { code, text, next } });
      // The connection still works, and a new one would only add to the server's load.
      if (failure !== 'slow') await this.#disconnect();
      throw error;
    }
  }

  #limitations(sampler: Sampler): Limitation[] {
    const { kind, mode, scanLimitMs, limitations = [] } = this.#server;
    const general = mode === 'attach' ? attachLimitations(kind, pace.attach.intervalMs) : [];
    const all = [...sampler.limitations(), ...limitations, ...general];
    if (scanLimitMs === undefined) return all;
    const unfinished = sampler.inFirstPass ? [incompleteScan(scanLimitMs)] : [];
    return [...unfinished, ...all.filter(({ code }) => code !== 'slow-scan')];
  }

  #publish(change: Partial<ServerRecord>): void {
    if (this.#closed.signal.aborted || isDeepStrictEqual(change, this.#published)) return;
    this.#published = change;
    this.#report(change);
  }

  async #disconnect(): Promise<void> {
    const connected = this.#connected;
    this.#connected = undefined;
    await connected?.sampler.close();
  }
}

/**
 * Starts monitoring a sandbox server, and resolves after the first sampling attempt. The server must already have been
 * added to the Inspector.
 * @param signal Cancels startup only. Call `close` to stop monitoring.
 */
export async function monitorServer(
  inspector: Sink,
  server: { readonly id: string; readonly kind: InspectedKind; endpoint(): Endpoint },
  signal: AbortSignal,
): Promise<Pick<ServerMonitor, 'refresh' | 'close'>> {
  const { id, kind } = server;
  const monitor = new ServerMonitor(inspector, {
    id,
    kind,
    mode: 'sandbox',
    endpoints: () => [{ ...server.endpoint(), tls: false }],
  });
  try {
    await unlessAborted(signal, monitor.refresh());
  } catch (error) {
    await monitor.close();
    throw error;
  }
  void monitor.run();
  return monitor;
}
