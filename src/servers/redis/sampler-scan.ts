/** An endless SCAN of one database that advances by a limited amount in each sample. */
import type { ReadCommands } from './sampler-commands.ts';

const keysPerSecond = 5000;
/** One SCAN of this size occupies the server for well under a millisecond. */
const pageSize = 250;
/** Each match costs several more commands, so a step ends early once it has this many. */
const maxMatches = 200;
/** Replies slower than the fastest mean that the server is busy. A step ends when their excess reaches this share of the interval. */
const maxQueuedShare = 0.01;
/** The start of a pass ignores slow replies, so that a small database is still covered in each sample. */
const unthrottledKeys = 1000;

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

  /** @param filter further arguments of SCAN */
  async step(commands: ReadCommands, filter: readonly string[] = []): Promise<Buffer[]> {
    if (this.#cursor === '0') this.#pass = { started: performance.now(), visited: 0, steps: 0 };
    const pass = this.#pass;
    pass.steps += 1;
    const until = pass.visited + (keysPerSecond * this.#intervalMs) / 1000;
    // On a slow network the round trips must not delay the tracked keys.
    const deadline = performance.now() + this.#intervalMs / 2;
    const matches: Buffer[] = [];
    let queuedMs = 0;
    while (pass.visited < until && matches.length < maxMatches) {
      const sent = performance.now();
      const [cursor, keys] = await commands.send<[Buffer, Buffer[]]>(
        'scan',
        this.#cursor,
        'COUNT',
        pageSize,
        ...filter,
      );
      const received = performance.now();
      this.#fastestMs = Math.min(this.#fastestMs, received - sent);
      queuedMs += received - sent - this.#fastestMs;
      this.#cursor = String(cursor);
      pass.visited += pageSize;
      matches.push(...keys.filter((key) => this.#wanted(key.toString())));
      const slow = queuedMs > this.#intervalMs * maxQueuedShare || received > deadline;
      if (this.#cursor === '0' || (slow && pass.visited >= unthrottledKeys)) break;
    }
    if (this.#cursor === '0') this.#previous = { ms: this.#elapsedMs(), steps: pass.steps };
    return matches;
  }

  /** How long a pass over `size` keys takes at the current pace; 0 if it fits into one sample. */
  passMs(size: number): number {
    if (this.#cursor === '0') return this.#previous && this.#previous.steps > 1 ? this.#previous.ms : 0;
    return this.#elapsedMs() * Math.max(1, size / this.#pass.visited);
  }

  #elapsedMs(): number {
    return performance.now() - this.#pass.started + this.#intervalMs;
  }
}
