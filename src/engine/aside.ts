/** Runs that nobody watches: those that are played for their verdict, and those of a search. */
import { rm } from 'node:fs/promises';
import type { SearchResult } from '../protocol/search.ts';
import { KeptClients } from './kept-clients.ts';
import type { Judged, Play, Player } from './player.ts';
import { isOutput } from './player.ts';
import { type BreakOptions, breakCode, type Evidence } from './search/break-code.ts';
import { isSelfContainedFile } from './self-contained.ts';
import type { Services } from './services.ts';
import type { SideBySide } from './side-by-side.ts';
import { endStrays } from './strays.ts';

/** What is to be played; where, and beside how many, is found here. */
export type AsidePlay = Omit<Play, 'services' | 'alone' | 'kept' | 'signal'>;

export interface AsideSearch
  extends Pick<BreakOptions, 'workload' | 'seed' | 'seconds' | 'most' | 'extent' | 'progress' | 'found' | 'map'> {
  /** Whose code is searched. */
  readonly play: Omit<AsidePlay, 'scene'>;
  /** Where what was found is played in sight. */
  readonly services: Services;
}

export class Aside {
  readonly #sideBySide: SideBySide;
  readonly #player: Player;
  readonly #kept = new KeptClients();

  constructor(sideBySide: SideBySide, player: Player) {
    this.#sideBySide = sideBySide;
    this.#player = player;
  }

  /**
   * Plays a scene beside others that are asked for at the same time: as many as the machine carries, the rest in their turn. It
   * has a history, and its result is taken note of.
   * @param unexpected told of a run that did not come to what it should, before its history is kept
   * @throws HumanError 'cancelled' when it is ended
   */
  async run(play: AsidePlay, signal: AbortSignal, unexpected: (evidence: Evidence) => void): Promise<Judged> {
    const ended = await this.#sideBySide.play(play.lab, signal, async (services, alone) => {
      const began = performance.now();
      const tried = await this.#player.tryOut({ ...play, services, alone, kept: { ours: this.#kept }, signal });
      return { ...tried, duration: Math.round(performance.now() - began) };
    });
    signal.throwIfAborted();
    const { verdict, duration, events } = ended;
    if (!verdict.expected) unexpected(ended);
    return { ...(await this.#player.keep(ended)), duration, output: events.filter(isOutput) };
  }

  /** Searches for what breaks a client's code, and plays it back in sight. @throws as {@link breakCode} */
  async search(options: AsideSearch, signal: AbortSignal): Promise<SearchResult> {
    if (!(await isSelfContainedFile(options.play.client.file))) return this.#search(options, undefined, signal);
    const searched = new KeptClients();
    try {
      return await this.#search(options, searched, signal);
    } finally {
      await searched.close();
      await endStrays(searched.mark).catch(() => {});
    }
  }

  #search(
    { play, services, ...options }: AsideSearch,
    searched: KeptClients | undefined,
    signal: AbortSignal,
  ): Promise<SearchResult> {
    const kept = { ours: this.#kept, searched };
    return breakCode({
      ...options,
      signal,
      room: this.#sideBySide,
      tryOut: (scene, over, company) =>
        this.#sideBySide.play(
          play.lab,
          over,
          (own, alone) => this.#player.tryOut({ ...play, scene, services: own, alone, kept, signal: over }),
          company,
        ),
      play: async (scene, keeps) => {
        const judged = await this.#player.play({ ...play, scene, services, signal });
        if (!keeps(judged.verdict)) await rm(judged.file, { force: true });
        return judged;
      },
      keep: async (evidence) => {
        this.#player.show(evidence);
        return (await this.#player.keep(evidence)).file;
      },
    });
  }

  /** Ends the clients that wait for another run. */
  dismiss(): Promise<void> {
    return this.#kept.close();
  }

  /** Ends the clients and stops the servers that only these runs have used. */
  async close(): Promise<void> {
    await Promise.all([this.dismiss(), this.#sideBySide.close()]);
  }
}
