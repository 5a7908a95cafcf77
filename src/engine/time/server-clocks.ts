/** Skips time on all of a run's servers. */
import type { TimeUse } from '../../common/protocol/time-skips.ts';
import type { ServerClock, TimeSkipSupport } from '../../servers/core/time-skip.ts';
import { servers } from '../../servers/registry.ts';
import { ExternalNode } from '../../servers/runtimes/external/external-runtime.ts';
import type { RunningServer, RunServers, ServerSpec } from '../servers/server-spec.ts';

/** Adapts a server's setup statements for a run that may skip time. */
export function withSkippableContent(server: ServerSpec & RunningServer): ServerSpec & RunningServer {
  const { kind, content, node } = server;
  if (content === undefined || node instanceof ExternalNode) return server;
  return { ...server, content: servers[kind].timeSkip?.prepare?.(content) ?? content };
}

interface ServerClocksOptions {
  readonly servers: RunServers;
  /** Whether the clients' clocks advance. */
  readonly movesClocks: boolean;
  /** Returns whether a client has used the server's clock in this way. */
  hasUsed(id: string, use: TimeUse): boolean;
  isDown(id: string): boolean;
}

export class ServerClocks {
  readonly #options: ServerClocksOptions;
  readonly #open = new Map<string, ServerClock>();
  /** The servers whose setup statements read the clock. */
  readonly #prepared: ReadonlySet<string>;

  constructor(options: ServerClocksOptions) {
    this.#options = options;
    const prepared = [...options.servers.values()].filter(
      (spec) => withSkippableContent(spec).content !== spec.content,
    );
    this.#prepared = new Set(prepared.map(({ id }) => id));
  }

  /**
   * Whether every clock that must advance can be reached. Data on an unreachable server merely expires later, but a clock
   * that stayed behind would make new rows look old.
   */
  get canSkip(): boolean {
    return ![...this.#options.servers.keys()].some((id) => this.#hasClock(id) && this.#options.isDown(id));
  }

  /** See {@link ServerClock.horizon}. */
  async horizon(): Promise<number> {
    return Math.max(0, ...(await this.#each((clock) => clock.horizon())));
  }

  /** See {@link ServerClock.skip}. */
  async skip(ms: number, total: number): Promise<boolean> {
    return (await this.#each((clock) => clock.skip(ms, total))).includes(true);
  }

  /** See {@link ServerClock.hold}. */
  async hold(): Promise<void> {
    await this.#each(async (clock) => clock.hold?.());
  }

  close(): void {
    for (const clock of this.#open.values()) clock.close();
  }

  #hasClock(id: string): boolean {
    return this.#options.movesClocks && (this.#prepared.has(id) || this.#options.hasUsed(id, 'stored-clock'));
  }

  /** A run either advances a server's clock or ages its data. Doing both would apply the skipped time twice. */
  #method(id: string, support: TimeSkipSupport | undefined): TimeSkipSupport['advanceClock'] {
    const { movesClocks, hasUsed } = this.#options;
    if (!support?.advanceClock) return support?.ageData;
    if (movesClocks) return this.#hasClock(id) ? support.advanceClock : undefined;
    return hasUsed(id, 'clock') || hasUsed(id, 'stored-clock') ? support.ageData : undefined;
  }

  async #each<T>(use: (clock: ServerClock) => Promise<T>): Promise<T[]> {
    const { isDown } = this.#options;
    const results: T[] = [];
    const all = [...this.#options.servers.values()].map(async ({ id, kind, node }) => {
      const open = this.#method(id, servers[kind].timeSkip);
      if (!open || isDown(id)) return;
      const clock = this.#open.get(id) ?? open(node.endpoint);
      this.#open.set(id, clock);
      try {
        results.push(await use(clock));
      } catch (error) {
        // A fault can hit the server during the skip.
        if (this.#hasClock(id) || !isDown(id)) throw error;
      }
    });
    await Promise.all(all).finally(() => Promise.allSettled(all));
    return results;
  }
}
