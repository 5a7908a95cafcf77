/**
 * Tracks which command caused each of a server's changes. A command and its effect can be reported in either order,
 * so changes are matched on demand, and again if new events affect them.
 */
import type { ServerState } from '../protocol/history.ts';
import type { Cause, MatchedRun } from './cause-matching.ts';
import { isStreamSummary } from './json-rows.ts';
import { KeyWrites } from './key-writes.ts';
import type { Change, Operation, RunOperation } from './model-types.ts';
import { RowCommits } from './row-commits.ts';
import { insertInto, insertSorted, lastIndex, timeOf } from './sorted-lists.ts';
import type { SqlTransactions } from './sql-transactions.ts';

/** The states that one transaction wrote, or else a single state. */
interface Group {
  readonly time: number;
  readonly states: [ServerState, ...ServerState[]];
  changes: Change[];
  cause?: Cause | undefined;
}

export class ChangeCauses {
  readonly #run: MatchedRun;
  readonly #rows = new RowCommits();
  readonly #keys: KeyWrites;
  readonly #newCommands: RunOperation[] = [];
  readonly #newCompletions: RunOperation[] = [];
  readonly #newStates: ServerState[] = [];
  readonly #states = new Map<string, ServerState[]>();
  /** The keys for which a database's journal reports changes. */
  readonly #journaled = new Set<string>();
  readonly #groups: Group[] = [];
  readonly #groupsById = new Map<string | ServerState, Group>();
  readonly #groupsByCommand = new Map<number, Group[]>();
  /** The time from which changes must be matched again. */
  #staleFrom = Infinity;

  constructor(run: MatchedRun) {
    this.#run = run;
    this.#keys = new KeyWrites(run);
  }

  sent(command: RunOperation): void {
    this.#newCommands.push(command);
    this.#invalidate(command.from);
  }

  completed(command: RunOperation): void {
    this.#newCompletions.push(command);
    this.#invalidate(command.from);
  }

  observed(state: ServerState): void {
    this.#newStates.push(state);
    this.#invalidate(state.time);
  }

  get transactions(): SqlTransactions {
    this.#addCommands();
    return this.#rows.transactions;
  }

  causeOf(state: ServerState): Cause | undefined {
    this.#update();
    return this.#groupsById.get(groupId(state))?.cause;
  }

  writeOf(state: ServerState): RunOperation | undefined {
    return this.#rows.writeOf(state, this.causeOf(state)?.write);
  }

  changesBy({ invoke }: Operation): Change[] {
    this.#update();
    return this.#groupsByCommand.get(invoke.op)?.flatMap(({ changes }) => changes) ?? [];
  }

  changeOf(state: ServerState): Change | undefined {
    this.#update();
    const { start } = this.#run;
    // A reading can overtake the journal entry that reports the same change.
    const isRedundant = ({ cause, time, key }: ServerState): boolean =>
      cause === 'seen' && time > start && this.#journaled.has(key);
    if (isStreamSummary(state.value) || isRedundant(state) || (state.cause === 'seen' && state.time <= start))
      return undefined;
    const states = this.#states.get(state.key) ?? [];
    let i = states.lastIndexOf(state, lastIndex(states, state.time, timeOf)) - 1;
    while (i >= 0 && isRedundant(states[i] as ServerState)) i--;
    const before = states[i]?.value ?? null;
    return before === state.value && !state.by ? undefined : { state, before };
  }

  #invalidate(time: number): void {
    this.#staleFrom = Math.min(this.#staleFrom, time);
  }

  #update(): void {
    if (this.#staleFrom === Infinity) return;
    this.#addCommands();
    for (const state of this.#newStates.splice(0)) this.#addState(state);
    const stale = this.#groups.slice(lastIndex(this.#groups, this.#staleFrom - 1, timeOf) + 1);
    this.#staleFrom = Infinity;
    for (const group of stale) this.#assign(group, undefined);
    for (const group of stale) this.#match(group);
  }

  #addCommands(): void {
    for (const command of this.#newCommands.splice(0).sort((a, b) => a.from - b.from)) {
      this.#rows.add(command);
      this.#keys.add(command);
    }
    for (const command of this.#newCompletions.splice(0)) this.#rows.transactions.completed(command);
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
    const known = (command: Operation): Change[] => this.changesBy(command);
    const states = this.#states.get(group.states[0].key) ?? [];
    const lastSeen = states[lastIndex(states, group.time - 1, timeOf)]?.time ?? Infinity;
    const cause = first && (this.#rows.find(first, known, group.states) ?? this.#keys.find(first, known, lastSeen));
    if (!cause) return;
    const earlier = this.#groupsByCommand.get(cause.command.op)?.findLast((one) => one.cause?.write);
    const isCommit = cause.write && first.state.transaction && this.transactions.of(cause.command);
    // A guess does not outweigh a reliable match. The change may come from background work, which is not recorded.
    if (!isCommit || !earlier?.cause?.isReliable || cause.isReliable) this.#assign(group, cause);
  }

  #assign(group: Group, cause: Cause | undefined): void {
    const siblings = group.cause && this.#groupsByCommand.get(group.cause.command.op);
    siblings?.splice(siblings.indexOf(group), 1);
    group.cause = cause;
    if (cause) insertInto(this.#groupsByCommand, cause.command.op, group, timeOf);
  }
}

const groupId = (state: ServerState): string | ServerState => (state.by && state.transaction) || state;
