/**
 * Builds a database's lanes from both its commands and its observed state. The observer polls, so it reports changes
 * late and can miss a prepared transaction entirely. Each change is dated by the earliest evidence that it happened.
 */

import { confirmedAt } from '../../src/common/run-model/cause-matching.ts';
import { rowIdOf } from '../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import type { RunModel } from '../../src/common/run-model/run-model.ts';
import { lastIndex, recentAt } from '../../src/common/run-model/sorted-lists.ts';
import { type Branch, endingOf } from '../../src/common/run-model/sql-transactions.ts';
import { applyState } from './key-spans.ts';
import { LaneChange } from './lane-change.ts';
import type { KeyLane } from './run-types.ts';

export const isPreparedKey = (key: string): boolean => key.startsWith('prepared/');
export const isWaitKey = (key: string): boolean => key.startsWith('waiting/');

/** Number of recent statements that are searched for a blocked one. */
const reach = 64;

/** The lanes are built from scratch, because a command and its effect can be reported in either order. */
export function databaseLanes(model: RunModel, service: string): KeyLane[] {
  const branches = model.branchesOf(service);
  const statements = model.commands.filter((command) => command.service === service).sort((a, b) => a.from - b.from);
  const observed = model.states
    .filter((state) => state.service === service)
    .map((state) => new LaneChange(model, state, Math.min(state.time, confirmedAt(model.reliableCauseOf(state)))));
  const rows = Map.groupBy(observed, ({ state }) => state.key);
  const commits = new Set(observed.map(({ by }) => by));
  for (const [key, uses] of Map.groupBy(branches, ({ gid }) => `prepared/${gid}`)) {
    // An ID can be used again after its transaction has ended.
    const seen = Map.groupBy(rows.get(key) ?? [], ({ time }) => lastIndex(uses, time, ({ prepare }) => prepare.from));
    const states = uses.flatMap((branch, i) => branchStates(model, key, branch, seen.get(i) ?? [], commits));
    rows.set(key, [...(seen.get(-1) ?? []), ...states]);
  }
  for (const [key, states] of rows) if (isWaitKey(key)) dateWaits(statements, rowIdOf(key), states);
  // The first pass can move a change back to keep its key in order. The second moves the rest of its commit too.
  for (let pass = 0; pass < 2; pass++) alignTransactions([...rows.values()]);
  const lanes = [...rows].map(([key, states]) => {
    const lane: KeyLane = { service, key, spans: [] };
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
function branchStates(
  model: RunModel,
  key: string,
  branch: Branch,
  seen: readonly LaneChange[],
  commits: ReadonlySet<unknown>,
): LaneChange[] {
  const { gid, prepare } = branch;
  const end = endingOf(branch.transaction);
  const first = seen.find(({ state }) => state.value !== null)?.state;
  const gone = first && seen.findLast(({ state }) => state.value === null && state.time > first.time)?.state;
  // If the response to PREPARE was lost, a successful COMMIT PREPARED still proves that it took effect.
  const isProven = end?.command.outcome === 'ok' && (end.commits || prepare.name.startsWith('postgres.'));
  const evidence = first?.since ?? first?.time ?? (isProven ? end.command.from : Number.POSITIVE_INFINITY);
  const from = Math.max(prepare.from, Math.min(confirmedAt(prepare), evidence));
  if (!Number.isFinite(from)) return [];
  const { service = '', process: owner } = prepare;
  const common = { type: 'state', index: -1, service, key, owner, left: null } as const;
  const state = { ...common, time: first?.time ?? from, value: JSON.stringify({ gid }), cause: 'prepared' };
  const begin = new LaneChange(model, state, from, prepare);
  const isConfirmed = end && (end.command.outcome === 'ok' || commits.has(end.command));
  // The observer would have seen a transaction that stayed prepared after a command whose response was lost.
  const to = Math.min(confirmedAt(end?.command), (first ? gone?.time : end?.command.to) ?? Number.POSITIVE_INFINITY);
  if (!Number.isFinite(to)) return [begin];
  const cause = isConfirmed ? (end.commits ? 'committed' : 'aborted') : (gone?.cause ?? 'unknown');
  const by = end && end.command.from <= to ? end.command : undefined;
  return [begin, new LaneChange(model, { ...common, time: gone?.time ?? to, value: null, cause }, to, by)];
}

/** A wait starts when the server says that it did, and is over once the blocked statements have returned. */
function dateWaits(statements: readonly RunOperation[], process: string, states: readonly LaneChange[]): void {
  for (const [i, dated] of states.entries()) {
    const previous = states[i - 1];
    if (!previous?.state.value) {
      dated.time = Math.max(previous?.time ?? 0, Math.min(dated.time, dated.state.since ?? dated.time));
    } else if (dated.state.value === null) {
      const returned = recentAt(statements, previous.state.time, reach)
        .filter((command) => command.process === process)
        .map((command) => (command.outcome === 'info' ? undefined : command.to) ?? dated.time);
      const last = Math.max(...returned);
      if (last > previous.time) dated.time = Math.min(dated.time, last);
    }
  }
}

/** Gives all the changes of one commit the same time, while keeping each key's changes in order. */
function alignTransactions(rows: readonly LaneChange[][]): void {
  const earliest = new Map<RunOperation | undefined, number>();
  for (const { by, time } of rows.flat()) if (by) earliest.set(by, Math.min(time, earliest.get(by) ?? time));
  for (const states of rows) {
    let next = Number.POSITIVE_INFINITY;
    for (const dated of states.toReversed()) {
      dated.time = Math.min(next, earliest.get(dated.by) ?? dated.time);
      next = dated.time;
    }
  }
}
