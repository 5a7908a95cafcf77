/**
 * Builds a database's lanes from both its commands and its observed state. The observer polls, so it reports changes
 * late and can miss a prepared transaction entirely. Each change is dated by the earliest evidence that it happened.
 */
import type { ServerState } from '../../src/common/protocol/history.ts';
import { confirmedAt } from './cause-matching.ts';
import type { ChangeCauses } from './change-causes.ts';
import { applyState, type DatedState } from './key-spans.ts';
import type { KeyLane, Operation } from './run-types.ts';
import { insertSorted, lastIndex, recentAt, startTime } from './sorted-lists.ts';
import { type Branch, endingOf } from './sql-transactions.ts';

export const isPreparedKey = (key: string): boolean => key.startsWith('prepared/');
export const isWaitKey = (key: string): boolean => key.startsWith('waiting/');

/** Number of recent statements that are searched for a blocked one. */
const reach = 64;

export class DatabaseLanes {
  readonly #service: string;
  readonly #causes: ChangeCauses;
  readonly #statements: Operation[] = [];
  readonly #states: ServerState[] = [];
  #lanes: KeyLane[] | undefined;

  constructor(service: string, causes: ChangeCauses) {
    this.#causes = causes;
    this.#service = service;
  }

  sent(command: Operation): void {
    insertSorted(this.#statements, command, startTime);
    this.invalidate();
  }

  observed(state: ServerState): void {
    this.#states.push(state);
    this.invalidate();
  }

  invalidate(): void {
    this.#lanes = undefined;
  }

  /** The lanes are rebuilt on demand, because a command and its effect can be reported in either order. */
  get lanes(): KeyLane[] {
    this.#lanes ??= this.#build();
    return this.#lanes;
  }

  #build(): KeyLane[] {
    const branches = this.#causes.transactions?.branches ?? [];
    const observed = this.#states.map((state): DatedState => {
      const cause = this.#causes.causeOf(state);
      const by = cause?.isReliable ? cause.command : undefined;
      return { state, time: Math.min(state.time, confirmedAt(by)), by };
    });
    const rows = Map.groupBy(observed, ({ state }) => state.key);
    const commits = new Set(observed.map(({ by }) => by));
    for (const [key, uses] of Map.groupBy(branches, ({ gid }) => `prepared/${gid}`)) {
      // An ID can be used again after its transaction has ended.
      const seen = Map.groupBy(rows.get(key) ?? [], ({ time }) => lastIndex(uses, time, ({ prepare }) => prepare.from));
      const states = uses.flatMap((branch, i) => this.#branchStates(key, branch, seen.get(i) ?? [], commits));
      rows.set(key, [...(seen.get(-1) ?? []), ...states]);
    }
    for (const [key, states] of rows) if (isWaitKey(key)) this.#dateWaits(key.slice(key.indexOf('/') + 1), states);
    // The first pass can move a change back to keep its key in order. The second moves the rest of its commit too.
    for (let pass = 0; pass < 2; pass++) alignTransactions([...rows.values()]);
    const lanes = [...rows].map(([key, states]) => {
      const lane: KeyLane = { service: this.#service, key, spans: [] };
      for (const state of states) applyState(lane, state);
      return lane;
    });
    return lanes
      .filter(({ spans }) => spans.length > 0)
      .sort((a, b) => (a.spans[0]?.from ?? 0) - (b.spans[0]?.from ?? 0));
  }

  /**
   * Returns the start and the end of a prepared transaction.
   * @param commits the commands that are known to have committed rows
   */
  #branchStates(key: string, branch: Branch, seen: readonly DatedState[], commits: ReadonlySet<unknown>): DatedState[] {
    const { gid, prepare } = branch;
    const end = endingOf(branch.transaction);
    const first = seen.find(({ state }) => state.value !== null)?.state;
    const gone = first && seen.findLast(({ state }) => state.value === null && state.time > first.time)?.state;
    // If the response to PREPARE was lost, a successful COMMIT PREPARED still proves that it took effect.
    const isProven = end?.command.outcome === 'ok' && (end.commits || prepare.name.startsWith('postgres.'));
    const evidence = first?.since ?? first?.time ?? (isProven ? end.command.from : Number.POSITIVE_INFINITY);
    const from = Math.max(prepare.from, Math.min(confirmedAt(prepare), evidence));
    if (!Number.isFinite(from)) return [];
    const common = { service: this.#service, key, owner: prepare.process, left: null };
    const state = { ...common, time: first?.time ?? from, value: JSON.stringify({ gid }), cause: 'prepared' };
    const begin = { state, time: from, by: prepare };
    const isConfirmed = end && (end.command.outcome === 'ok' || commits.has(end.command));
    // The observer would have seen a transaction that stayed prepared after a command whose response was lost.
    const to = Math.min(confirmedAt(end?.command), (first ? gone?.time : end?.command.to) ?? Number.POSITIVE_INFINITY);
    if (!Number.isFinite(to)) return [begin];
    const cause = isConfirmed ? (end.commits ? 'committed' : 'aborted') : (gone?.cause ?? 'unknown');
    const by = end && end.command.from <= to ? end.command : undefined;
    return [begin, { state: { ...common, time: gone?.time ?? to, value: null, cause }, time: to, by }];
  }

  /** A wait starts when the server says that it did, and is over once the blocked statements have returned. */
  #dateWaits(process: string, states: readonly DatedState[]): void {
    for (const [i, dated] of states.entries()) {
      const previous = states[i - 1];
      if (!previous?.state.value) {
        dated.time = Math.max(previous?.time ?? 0, Math.min(dated.time, dated.state.since ?? dated.time));
      } else if (dated.state.value === null) {
        const returned = recentAt(this.#statements, previous.state.time, reach)
          .filter((command) => command.process === process)
          .map((command) => (command.outcome === 'info' ? undefined : command.to) ?? dated.time);
        const last = Math.max(...returned);
        if (last > previous.time) dated.time = Math.min(dated.time, last);
      }
    }
  }
}

/** Gives all the changes of one commit the same time, while keeping each key's changes in order. */
function alignTransactions(rows: readonly DatedState[][]): void {
  const earliest = new Map<Operation | undefined, number>();
  for (const { by, time } of rows.flat()) if (by) earliest.set(by, Math.min(time, earliest.get(by) ?? time));
  for (const states of rows) {
    let next = Number.POSITIVE_INFINITY;
    for (const dated of states.toReversed()) {
      dated.time = Math.min(next, earliest.get(dated.by) ?? dated.time);
      next = dated.time;
    }
  }
}
