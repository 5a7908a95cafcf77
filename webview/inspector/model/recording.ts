/** Stores an inspection's recent events and indexes them as they arrive. */

import { EventWindow } from '../../../src/common/inspector/event-window.ts';
import { type WaitNode, waitTrees } from '../../../src/common/inspector/wait-graph.ts';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import type { ProgramRun, Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { changeOf, type Inspection, type InspectionHeader } from '../../../src/common/protocol/inspector/state.ts';
import { ClientColours } from './client-colours.ts';
import { CommandLog } from './command-log.ts';
import { SpanIndex } from './spans.ts';

export interface Moment extends Omit<Snapshot, 'time'> {
  readonly trees: readonly WaitNode[];
}

const momentOf = (snapshot: Snapshot): Moment => ({ ...snapshot, trees: waitTrees(snapshot) });

export class Recording {
  readonly header: InspectionHeader;
  readonly spans = new SpanIndex();
  readonly commands = new CommandLog();
  readonly colours: ClientColours;
  readonly #window: EventWindow;
  readonly #runs = new Map<string, ProgramRun>();
  #lastTime: number;
  #latest: Moment | undefined;
  #earlier: { readonly time: number; readonly moment: Moment } | undefined;

  constructor({ header, from, events }: Inspection, colours = new ClientColours()) {
    this.header = header;
    this.colours = colours;
    this.#window = new EventWindow(from);
    this.#lastTime = from;
    this.add(events);
  }

  get from(): number {
    return this.#window.from;
  }

  /** The time of the latest event. */
  get lastTime(): number {
    return this.#lastTime;
  }

  /** The latest run of each program. */
  get runs(): ProgramRun[] {
    return [...this.#runs.values()];
  }

  get latest(): Moment {
    this.#latest ??= momentOf(this.#window.current(this.#lastTime));
    return this.#latest;
  }

  add(events: readonly HistoryEvent[]): void {
    const { from } = this;
    this.#window.add(events);
    for (const event of events) {
      this.#lastTime = Math.max(this.#lastTime, event.time);
      if ('op' in event) this.commands.apply(event);
      else {
        this.spans.apply(event);
        this.colours.apply(event);
        const change = changeOf(event);
        const run = change?.type === 'client' ? change.record?.run : undefined;
        if (run && run.number > (this.#runs.get(run.program)?.number ?? 0)) this.#runs.set(run.program, run);
        this.#latest = undefined;
        this.#earlier = undefined;
      }
    }
    if (this.from > from) this.spans.discardBefore(this.from);
  }

  at(time: number): Moment {
    if (time >= this.#lastTime) return this.latest;
    if (this.#earlier?.time !== time) this.#earlier = { time, moment: momentOf(this.#window.at(time)) };
    return this.#earlier.moment;
  }

  toInspection(now: number): Inspection {
    return { header: this.header, from: this.from, now, events: this.#window.events() };
  }
}
