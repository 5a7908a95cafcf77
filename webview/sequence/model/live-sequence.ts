/**
 * Maintains the last rows of a live run's sequence diagram. Each update rebuilds only those rows and the rows for recent
 * events, so its cost does not grow with the run. Events that have no row, such as idle polls, displace nothing.
 */
import { reportDelay } from '../../../src/common/run-model/cause-matching.ts';
import type { Change, RunOperation } from '../../../src/common/run-model/model-types.ts';
import { wroteRows } from '../../../src/common/run-model/sql-commands.ts';
import { isOpen } from '../../../src/common/run-model/sql-transactions.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { DraftRow } from './draft-row.ts';
import { type Iteration, mergeRepeats } from './merge-rows.ts';
import { RunIndex } from './run-index.ts';
import { draftsOf, finishRows } from './sequence.ts';
import type { Sequence } from './sequence-types.ts';

const shownRows = 30;
/** More rows are kept than shown, because later events can merge rows. */
const keptRows = 60;
/** The number of latest events that are examined again in each update, because they can arrive out of order. */
const recentEvents = 150;

const sequences = new WeakMap<RunModel, LiveSequence>();

export function liveSequenceOf(model: RunModel): Sequence {
  const live = sequences.get(model) ?? new LiveSequence(model);
  sequences.set(model, live);
  return live.update();
}

class LiveSequence {
  readonly #run: RunIndex;
  #sequence: Sequence | undefined;
  #size = 0;
  /** The `index` of each event that the next update needs, apart from recent events. */
  #needed: number[] = [];
  /** The rows before this time have been discarded. */
  #horizon = 0;
  #discarded = 0;
  /** The retries that are only counted instead of being rebuilt, by the ID of the row that represents them. */
  readonly #retries = new Map<string, { readonly count: number; readonly change: Change | undefined }>();
  readonly #countedEvents = new Set<number>();

  constructor(model: RunModel) {
    this.#run = new RunIndex(model);
  }

  update(): Sequence {
    const run = this.#run;
    const { received } = run.model;
    if (this.#sequence && received.length === this.#size) return this.#sequence;
    const needed = this.#needed.flatMap((index) => run.model.eventAt(index) ?? []);
    run.select(new Set([...needed, ...received.slice(Math.max(0, this.#size - recentEvents))]));
    this.#size = received.length;

    const drafts = draftsOf(run).filter(
      ({ time, events }) => time >= this.#horizon && !this.#countedEvents.has(events[0] ?? -1),
    );
    for (const draft of drafts) this.#restoreRetries(draft);
    const iterations: Iteration[] = [];
    const rows = mergeRepeats(run, drafts, iterations);
    const shown = finishRows(run, rows.slice(-shownRows));
    const omitted = this.#discarded + rows.length - shown.length;
    this.#sequence = { participants: run.columns.participants, rows: shown, omitted };

    this.#horizon = rows.at(-keptRows)?.time ?? this.#horizon;
    const kept = rows.filter(({ time }) => time >= this.#horizon);
    this.#discarded += rows.length - kept.length;
    this.#countRetries(iterations, kept);
    this.#needed = [
      ...kept.flatMap(({ events }) => events).filter((index) => !this.#countedEvents.has(index)),
      ...run.operations.filter((one) => this.#mayGetRow(one)).flatMap((one) => run.startOf(one)),
    ];
    return this.#sequence;
  }

  /** A pending command gets a row if it is blocked, and an uncommitted write gets one if a fault interrupts it. */
  #mayGetRow(command: RunOperation): boolean {
    if (command.from < this.#horizon) return false;
    if (command.outcome === 'pending') return true;
    const transaction = this.#run.model.transactionOf(command);
    return !!transaction && isOpen(transaction) && transaction.statements.findLast(wroteRows) === command;
  }

  #restoreRetries(row: DraftRow): void {
    const { count = 0, change } = this.#retries.get(row.id) ?? {};
    row.count += count;
    // The only change that a retry can have is an update of its counter.
    if (change && row.changes[0]) row.changes[0] = { ...row.changes[0], state: change.state };
  }

  /** Replaces the iterations that can no longer change with a count. */
  #countRetries(iterations: readonly Iteration[], rows: readonly DraftRow[]): void {
    const run = this.#run;
    const pending = run.operations.filter(({ outcome }) => outcome === 'pending').flatMap((one) => run.startOf(one));
    const unsettled = new Set([
      ...pending,
      // A separate response or effect is rebuilt from its request.
      ...rows.flatMap(({ adds, origin }) => (adds && origin ? origin.events.slice(0, 1) : [])),
    ]);
    // A command may look like a retry only because its changes have not been reported yet.
    const isRecent = (index: number): boolean => run.model.end - (run.model.eventAt(index)?.time ?? 0) <= reportDelay;
    for (const iteration of iterations) {
      const events = iteration.flatMap(({ repeat }) => repeat.events);
      const isSettled = !events.some((index) => unsettled.has(index) || isRecent(index));
      for (const index of events) (isSettled ? this.#countedEvents : unsettled).add(index);
      for (const { first, repeat } of isSettled ? iteration : []) {
        const count = (this.#retries.get(first.id)?.count ?? 0) + repeat.count;
        this.#retries.set(first.id, { count, change: repeat.changes.at(-1) });
        this.#retries.delete(repeat.id);
      }
    }
  }
}
