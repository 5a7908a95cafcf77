/**
 * Tracks which command caused each of a server's changes, for both the timeline and the sequence diagram. A command and
 * its effect can be reported in either order, so changes are matched on demand, and again if new events affect them.
 */
import type { ServerState } from '../../src/common/protocol/history.ts';
import type { Cause, ObservedChange } from './cause-matching.ts';
import { isStreamSummary } from './json-rows.ts';
import type { KeyWrites } from './key-writes.ts';
import { RowCommits } from './row-commits.ts';
import type { Operation } from './run-types.ts';
import { insertInto, insertSorted, lastIndex, timeOf } from './sorted-lists.ts';
import type { SqlTransactions } from './sql-transactions.ts';

/** The states that one transaction wrote, or else a single state. */
interface Group {
  readonly time: number;
  readonly states: [ServerState, ...ServerState[]];
  changes: ObservedChange[];
  cause?: Cause | undefined;
  /** The earlier group from which this one took its COMMIT, and that group's original cause. */
  displaced?: readonly [Group, Cause] | undefined;
}

export class ChangeCauses {
  readonly #matcher: RowCommits | KeyWrites;
  readonly #start: () => number;
  readonly #newCommands: Operation[] = [];
  readonly #newStates: ServerState[] = [];
  readonly #states = new Map<string, ServerState[]>();
  /** The keys for which a database's journal reports changes. */
  readonly #journaled = new Set<string>();
  readonly #groups: Group[] = [];
  readonly #groupsById = new Map<string | ServerState, Group>();
  readonly #groupsByCommand = new Map<Operation, Group[]>();
  /** The time from which changes must be matched again. */
  #staleFrom = Infinity;

  /** @param start returns the time of the run's first operation */
  constructor(matcher: RowCommits | KeyWrites, start: () => number) {
    this.#matcher = matcher;
    this.#start = start;
  }

  sent(command: Operation): void {
    this.#newCommands.push(command);
    this.#invalidate(command.from);
  }

  completed(command: Operation): void {
    this.#invalidate(command.from);
  }

  observed(state: ServerState): void {
    this.#newStates.push(state);
    this.#invalidate(state.time);
  }

  /** The server's transactions, if it is a database. */
  get transactions(): SqlTransactions | undefined {
    this.#update();
    return this.#matcher instanceof RowCommits ? this.#matcher.transactions : undefined;
  }

  causeOf(state: ServerState): Cause | undefined {
    this.#update();
    return this.#groupsById.get(groupId(state))?.cause;
  }

  changesBy(command: Operation): ObservedChange[] {
    this.#update();
    return this.#groupsByCommand.get(command)?.flatMap(({ changes }) => changes) ?? [];
  }

  /** Returns the change that an event reports, or undefined for an initial or repeated reading. */
  changeOf(event: ServerState): ObservedChange | undefined {
    this.#update();
    const start = this.#start();
    // A reading can overtake the journal entry that reports the same change.
    const isRedundant = ({ cause, time, key }: ServerState): boolean =>
      cause === 'seen' && time > start && this.#journaled.has(key);
    if (isStreamSummary(event.value) || isRedundant(event) || (event.cause === 'seen' && event.time <= start))
      return undefined;
    const states = this.#states.get(event.key) ?? [];
    let i = states.lastIndexOf(event, lastIndex(states, event.time, timeOf)) - 1;
    while (i >= 0 && isRedundant(states[i] as ServerState)) i--;
    const before = states[i]?.value ?? null;
    return before === event.value && !event.by ? undefined : { event, before };
  }

  #invalidate(time: number): void {
    this.#staleFrom = Math.min(this.#staleFrom, time);
  }

  #update(): void {
    if (this.#staleFrom === Infinity) return;
    for (const command of this.#newCommands.splice(0).sort((a, b) => a.from - b.from)) this.#matcher.add(command);
    for (const state of this.#newStates.splice(0)) this.#addState(state);
    const stale = this.#groups.slice(lastIndex(this.#groups, this.#staleFrom - 1, timeOf) + 1);
    this.#staleFrom = Infinity;
    for (const group of stale.toReversed()) {
      this.#assign(group, undefined);
      if (group.displaced) this.#assign(...group.displaced);
      group.displaced = undefined;
    }
    for (const group of stale) this.#match(group);
  }

  #addState(state: ServerState): void {
    insertInto(this.#states, state.key, state, timeOf);
    if (state.by) this.#journaled.add(state.key);
    const existing = this.#groupsById.get(groupId(state));
    const group: Group = existing ?? { time: state.time, states: [state], changes: [] };
    if (existing) existing.states.push(state);
    else insertSorted(this.#groups, group, timeOf);
    this.#groupsById.set(groupId(state), group);
    this.#invalidate(group.time);
  }

  #match(group: Group): void {
    group.changes = group.states.flatMap((state) => this.changeOf(state) ?? []);
    const [first] = group.changes;
    const cause = first && this.#matcher.find(first, (command) => this.changesBy(command), group.states);
    if (!cause) return;
    // One COMMIT cannot commit two transactions, so the earlier write must have run on another connection.
    const earlier = this.#groupsByCommand.get(cause.command)?.findLast((one) => one.cause?.write);
    const outside = earlier?.cause?.write;
    const isSingleCommit = cause.write && first.event.transaction && this.transactions?.of(cause.command)?.begun === 1;
    if (
      earlier?.cause &&
      outside &&
      outside !== cause.write &&
      isSingleCommit &&
      this.changesBy(outside).length === 0
    ) {
      group.displaced = [earlier, earlier.cause];
      this.#assign(earlier, { ...earlier.cause, command: outside });
    }
    this.#assign(group, cause);
  }

  #assign(group: Group, cause: Cause | undefined): void {
    const siblings = group.cause && this.#groupsByCommand.get(group.cause.command);
    siblings?.splice(siblings.indexOf(group), 1);
    group.cause = cause;
    if (cause) insertInto(this.#groupsByCommand, cause.command, group, timeOf);
  }
}

const groupId = (state: ServerState): string | ServerState => (state.by && state.transaction) || state;
