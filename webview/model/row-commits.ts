/** Finds the command that committed each row change. */
import { parseRow, tableOf } from './json-rows.ts';
import type { DatedState } from './key-spans.ts';
import type { Operation } from './run-types.ts';
import { lastIndex } from './sorted-lists.ts';
import type { Write } from './sql-transactions.ts';

/** Maximum delay between a write's response and the time that the observer reports for it, in nanoseconds. */
const reportDelay = 250e6;
const usualDelay = 10e6;
/** Number of recent writes to a table that are considered for each change. */
const reach = 16;

/** Returns the time by which a command had certainly taken effect, or Infinity if its outcome is unknown. */
export function confirmedAt(command: Operation | undefined): number {
  return (command?.outcome === 'ok' ? command.to : undefined) ?? Number.POSITIVE_INFINITY;
}

/**
 * Moves each change back to its commit. A change without a matching write stays where it was observed.
 * @param rows the states of each row, in order
 */
export function dateByCommits(rows: ReadonlyMap<string, readonly DatedState[]>, writes: readonly Write[]): void {
  const effective = writes.filter((write) => !changedNothing(write));
  const byWriter = Map.groupBy(effective, ({ command, table }) => `${command.process} ${table}`);
  const names = new Set([...rows.keys()].map((key) => key.split(',')[0]));
  for (const states of rows.values()) {
    const used = new Set<Write>();
    let next = Number.POSITIVE_INFINITY;
    for (const dated of states.toReversed()) {
      const { by, owner, key, cause } = dated.state;
      dated.time = Math.min(dated.time, next);
      const own = cause === 'seen' ? undefined : byWriter.get(`${by ?? owner} ${tableOf(key)}`);
      const write = own && writeOf(dated, own, used, names);
      if (write) used.add(write);
      dated.by = write && commitOf(write, dated.time);
      dated.time = Math.min(dated.time, confirmedAt(dated.by));
      next = dated.time;
    }
  }
  // No statement names a table that a trigger writes to, but the change shares its transaction with one that does.
  const changes = [...rows.values()].flat().filter(({ state }) => state.by && state.transaction);
  for (const together of Map.groupBy(changes, ({ state }) => state.transaction).values()) {
    const commit = together.find(({ by }) => by)?.by;
    for (const dated of together) if (commit && commit.from <= dated.time) dated.by ??= commit;
  }
}

/** Returns the command that committed a write, if it is known and was sent by `time`. */
function commitOf({ transaction: { end, isAmbiguous } }: Write, time: number): Operation | undefined {
  return end?.commits && !isAmbiguous && end.command.from <= time ? end.command : undefined;
}

/** The row count describes only the main command, so it says nothing about a write in a WITH clause. */
function changedNothing({ command: { reply, args } }: Write): boolean {
  return (reply as { rowCount?: unknown } | undefined)?.rowCount === 0 && !/^\s*with\b|;/i.test(String(args));
}

/**
 * Prefers the writes that fit the row best, and among those the latest commit, so that no change is dated too early.
 * @param names the table and the first key column of every row, such as 'orders/order-1'
 */
function writeOf(
  { state, time }: DatedState,
  writes: readonly Write[],
  used: ReadonlySet<Write>,
  names: ReadonlySet<unknown>,
): Write | undefined {
  const written = state.since ?? state.time;
  const end = lastIndex(writes, written, ({ command }) => command.from) + 1;
  const candidates = writes.slice(Math.max(0, end - reach), end).filter((write) => {
    const commit = write.transaction.end?.command;
    const isRecent = confirmedAt(state.since === undefined ? commit : write.command) >= written - reportDelay;
    return isRecent && !used.has(write) && canCause(write, state.cause);
  });
  if (candidates.length < 2) return candidates[0];
  const id = state.key.slice(state.key.indexOf('/') + 1).split(',');
  const inserted = state.cause === 'insert' ? Object.values(parseRow(state.value ?? undefined) ?? {}) : [];
  const ranked = candidates.map((write) => {
    const [sql = '', ...parameters] = (write.command.args as unknown[]).map(String);
    const values = [...parameters, ...sql.split("'").filter((_, i) => i % 2 === 1)];
    const mentions = (field: unknown): boolean => values.includes(String(field));
    // An inserted row can have a generated ID, so it is recognized by its other columns.
    const fit =
      inserted.length > 0
        ? inserted.filter((field) => typeof field === 'string' && mentions(field)).length
        : Number(id.every(mentions) || !values.some((value) => names.has(`${write.table}/${value}`)));
    const commit = commitOf(write, time);
    const onTime = Number(confirmedAt(write.command) >= written - usualDelay);
    return { write, fit, onTime, commit: commit ? (commit.to ?? time) : 0 };
  });
  return ranked.sort((a, b) => a.fit - b.fit || a.onTime - b.onTime || a.commit - b.commit).at(-1)?.write;
}

function canCause({ action }: Write, cause: string): boolean {
  const mayUpsert = action === 'INSERT INTO' && cause === 'update';
  return mayUpsert || action === 'MERGE INTO' || action.startsWith(cause.toUpperCase());
}
