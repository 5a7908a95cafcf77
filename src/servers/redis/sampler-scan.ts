/** Scans one Redis database continuously. Each sample advances the scan by a limited number of keys. */
import type { ReadCommands } from './sampler-commands.ts';

/** The scan rate on a busy server. */
const keysPerSecond = 5000;
/** One SCAN of this size occupies the server for well under a millisecond. */
const pageSize = 250;
/**
 * A scan step ends early when it reaches this many matches, because reading each matching key takes several more
 * commands. A burst can raise this limit.
 */
const maxMatches = 200;
/**
 * Maximum total queueing delay per scan step, as a fraction of the sampling interval. Queueing delay indicates a busy
 * server. It is estimated as a reply's latency minus the lowest latency observed so far.
 */
const maxQueuedShare = 0.01;
/**
 * The number of keys to scan at the start of each pass before slow replies can end a step. This minimum lets a sample
 * cover a small database even if the server is slow. The rate and match limits still apply.
 */
export const unthrottledKeys = 1000;
/**
 * On an idle server, each scan step begins with a burst of SCAN commands that lasts for a fraction of the sampling
 * interval. During the first pass, the bursts are longer and use larger pages.
 */
const burst = { firstPassShare: 0.5, laterShare: 0.04, pageSize: 1000, matchesPerMs: 5 } as const;

export class KeyScan {
  readonly #wanted: (key: string) => boolean;
  readonly #intervalMs: number;
  #cursor = '0';
  #fastestMs = Number.POSITIVE_INFINITY;
  #pass = { started: 0, visited: 0, steps: 0 };
  #previous: { readonly ms: number; readonly steps: number } | undefined;

  constructor(wanted: (key: string) => boolean, intervalMs: number) {
    this.#wanted = wanted;
    this.#intervalMs = intervalMs;
  }

  get inFirstPass(): boolean {
    return this.#previous === undefined;
  }

  /**
   * Advances the scan and returns the matching keys.
   * @param idleness From 0 for a busy server to 1 for an idle server.
   * @param filter Additional arguments for SCAN.
   */
  async step(commands: ReadCommands, idleness: number, filter: readonly string[] = []): Promise<Buffer[]> {
    if (this.#cursor === '0') this.#pass = { started: performance.now(), visited: 0, steps: 0 };
    const pass = this.#pass;
    pass.steps += 1;
    const until = pass.visited + (keysPerSecond * this.#intervalMs) / 1000;
    const started = performance.now();
    // On a slow network, the scan's round trips must not delay reading the tracked keys.
    const deadline = started + this.#intervalMs / 2;
    const burstMs = idleness * this.#intervalMs * (this.inFirstPass ? burst.firstPassShare : burst.laterShare);
    const matches: Buffer[] = [];
    let queuedMs = 0;
    while (matches.length < Math.max(maxMatches, burstMs * burst.matchesPerMs)) {
      const sent = performance.now();
      const inBurst = sent < started + burstMs;
      const slow = queuedMs > this.#intervalMs * maxQueuedShare || sent > deadline;
      if (!inBurst && (pass.visited >= until || (slow && pass.visited >= unthrottledKeys))) break;
      const count = inBurst && this.inFirstPass ? burst.pageSize : pageSize;
      const [cursor, keys] = await commands.send<[Buffer, Buffer[]]>('scan', this.#cursor, 'COUNT', count, ...filter);
      const tookMs = performance.now() - sent;
      this.#fastestMs = Math.min(this.#fastestMs, tookMs);
      queuedMs += tookMs - this.#fastestMs;
      this.#cursor = String(cursor);
      pass.visited += count;
      matches.push(...keys.filter((key) => this.#wanted(key.toString())));
      if (this.#cursor === '0') break;
    }
    if (this.#cursor === '0') this.#previous = { ms: this.#elapsedMs(), steps: pass.steps };
    return matches;
  }

  /**
   * Estimates the time needed to scan `size` keys at the current rate. Returns 0 if the scan finishes within one
   * sample.
   */
  passMs(size: number): number {
    if (this.#cursor === '0') return this.#previous && this.#previous.steps > 1 ? this.#previous.ms : 0;
    return this.#elapsedMs() * Math.max(1, size / this.#pass.visited);
  }

  #elapsedMs(): number {
    return performance.now() - this.#pass.started + this.#intervalMs;
  }
}
