/** Plays scenes: in sight and with a history, or unseen for the verdict alone. */
import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { HistoryWriter } from '../history/write.ts';
import type { FaultKind } from '../protocol/faults.ts';
import type { HistoryEvent, LogLine, RunHeader, Verdict } from '../protocol/history.ts';
import type { View } from '../protocol/view.ts';
import { newHistoryFile } from './history-folder.ts';
import { type Code, idOf } from './lookup.ts';
import type { Publisher } from './publisher.ts';
import { Run } from './run.ts';
import type { RunOptions } from './run-options.ts';
import type { Evidence } from './search/break-code.ts';
import type { Services } from './services.ts';
import type { Ended } from './side-by-side.ts';

export interface Judged {
  readonly verdict: Verdict;
  /** Absolute path of the history. */
  readonly file: string;
  /** ms */
  readonly duration: number;
  /** What its clients have written. */
  readonly output: readonly LogLine[];
}

/** What is to be played. */
export interface Play extends Pick<RunOptions, 'lab' | 'scene' | 'signal' | 'debug' | 'faultless' | 'alone' | 'kept'> {
  readonly client: Code;
  /** Those of the lab run in it. */
  readonly services: Services;
}

export interface PlayerOptions extends Pick<RunOptions, 'processes' | 'log'> {
  /** Where histories are kept: a setting. */
  historyFolder(): string;
}

/** A run in sight that got its turns too late to be judged is played again, so often in all. */
const attempts = 3;

export class Player {
  readonly #options: PlayerOptions;
  readonly #publisher: Publisher;
  #run: Run | undefined;

  constructor(publisher: Publisher, options: PlayerOptions) {
    this.#publisher = publisher;
    this.#options = options;
  }

  /** Whether a run is in sight. */
  get busy(): boolean {
    return this.#run !== undefined;
  }

  /** Time of the clock of the run in sight, ns; -1 when none is under way. */
  now(): number {
    return this.#run?.now() ?? -1;
  }

  /** Places or undoes a fault in the run in sight. @throws HumanError 'no-such-fault' */
  async fault(fault: FaultKind, target: string, on: boolean): Promise<void> {
    await this.#run?.fault(fault, target, on);
  }

  /** Plays a scene in sight, with a history; again where the machine was too busy to judge it. */
  async play(play: Play): Promise<Judged> {
    const began = performance.now();
    for (let attempt = 1; ; attempt++) {
      const { starved, ...played } = await this.#inSight({ ...play, alone: attempt > 1 });
      if (!starved || attempt === attempts || play.signal.aborted) {
        return { ...played, duration: Math.round(performance.now() - began) };
      }
      await rm(played.file, { force: true });
    }
  }

  async #inSight(play: Play): Promise<Omit<Judged, 'duration'> & Ended> {
    const { lab, scene, client, services } = play;
    const id = newId(play);
    const file = await newHistoryFile(this.#options.historyFolder(), id);
    let writer: HistoryWriter | undefined;
    const output: LogLine[] = [];
    const run = this.#newRun(play, id, {
      onHeader: async (header) => {
        writer = await HistoryWriter.create(file, header);
        this.#publisher.run(header);
      },
      onEvents: (events) => {
        for (const event of events) writer?.append(event);
        output.push(...events.filter(isOutput));
        this.#publisher.events(events);
      },
    });
    this.#run = run;
    this.#publisher.standing({ phase: 'running' });
    try {
      const verdict = await run.play();
      this.#run = undefined;
      this.#publisher.standing({
        phase: services.has(lab.services) ? 'ready' : 'closed',
        results: this.#results(scene.id, client.id, verdict, file),
      });
      return { verdict: writer?.budget.annotate(verdict) ?? verdict, file, output, ...run.ended };
    } finally {
      this.#run = undefined;
      this.#publisher.flush();
      await writer?.close();
    }
  }

  /** Plays a scene for its verdict: nothing is shown or written. */
  async tryOut(play: Play): Promise<Evidence & Ended> {
    let header: RunHeader | undefined;
    const events: HistoryEvent[] = [];
    const run = this.#newRun(play, newId(play), {
      onHeader: async (told) => {
        header = told;
      },
      onEvents: (settled) => {
        events.push(...settled);
      },
    });
    const verdict = await run.play();
    if (!header) throw new Error('A run has ended without a header.');
    return { verdict, header, events, ...run.ended };
  }

  /** Writes down a run that nobody has watched, and takes note of its result. Resolves with the file and the verdict as stored. */
  async keep({ header, events, verdict }: Evidence): Promise<Pick<Judged, 'file' | 'verdict'>> {
    const file = await newHistoryFile(this.#options.historyFolder(), header.run);
    const writer = await HistoryWriter.create(file, header);
    for (const event of events) writer.append(event);
    await writer.close();
    this.#publisher.standing({ results: this.#results(header.scene, header.client, verdict, file) });
    return { file, verdict: writer.budget.annotate(verdict) };
  }

  /** Shows a run that nobody has watched. */
  show({ header, events }: Evidence): void {
    this.#publisher.run(header);
    this.#publisher.events(events);
    this.#publisher.flush();
  }

  #newRun({ services, ...play }: Play, id: string, heard: Pick<RunOptions, 'onHeader' | 'onEvents'>): Run {
    const { processes, log } = this.#options;
    const runtime = services.runtime?.kind ?? '';
    const running = services.pick(play.lab.services.map(idOf));
    return new Run({ ...play, ...heard, id, runtime, services: running, processes, log });
  }

  /** Latest result of each scene with each client, this one among them. */
  #results(
    scene: string,
    client: string,
    { outcome, reason, expected, figures }: Verdict,
    file: string,
  ): View['results'] {
    const { results } = this.#publisher.view;
    const last = results.find((known) => known.scene === scene && known.client === client);
    const before = last?.file === undefined ? {} : { before: last.file };
    const more = { ...(reason ? { reason } : {}), ...(figures ? { figures } : {}), ...before };
    return [...results.filter((known) => known !== last), { scene, client, outcome, expected, ...more, file }];
  }
}

export function isOutput(event: HistoryEvent): event is LogLine {
  return event.type === 'log';
}

function newId({ lab, scene, client }: Play): string {
  return `${lab.id}-${scene.id}-${client.id}-${randomBytes(3).toString('hex')}`;
}
