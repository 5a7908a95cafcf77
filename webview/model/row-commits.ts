/** Finds the command that committed each row change. */
import { parseRow, tableOf } from './json-rows.ts';
import type { DatedState } from './key-spans.ts';
import type { Operation } from './run-types.ts';
import { lastIndex } from './sorted-lists.ts';
import type { Write } from './sql-transactions.ts';

/** Maximum delay between a write's response and the time that the observer reports for it, in nanoseconds. */
const reportDelay = 250e6;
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
export function dateByCommits(rows: Iterable<readonly DatedState[]>, writes: readonly Write[]): void {
  const committed = writes.filter((write) => write.transaction.end?.commits && !changedNothing(write));
  const byWriter = Map.groupBy(committed, ({ command, table }) => `${command.process} ${table}`);
  for (const states of rows) {
    const used = new Set<Write>();
    let next = Number.POSITIVE_INFINITY;
    for (const dated of states.toReversed()) {
      const { by, owner, key, cause } = dated.state;
      dated.time = Math.min(dated.time, next);
      const own = cause === 'seen' ? undefined : byWriter.get(`${by ?? owner} ${tableOf(key)}`);
      const write = own && writeOf(dated, own, used);
      if (write) used.add(write);
      dated.by = write?.transaction.end?.command;
      dated.time = Math.min(dated.time, confirmedAt(dated.by));
      next = dated.time;
    }
  }
}

/** The row count describes only the main command, so it says nothing about a write in a WITH clause. */
function changedNothing({ command: { reply, args } }: Write): boolean {
  return (reply as { rowCount?: unknown } | undefined)?.rowCount === 0 && !/^\s*with\b|;/i.test(String(args));
}

/** Prefers the write that mentions the row, and then the latest commit, so that no change is dated too early. */
function writeOf({ state, time }: DatedState, writes: readonly Write[], used: ReadonlySet<Write>): Write | undefined {
  const written = state.since ?? state.time;
  const end = lastIndex(writes, written, ({ command }) => command.from) + 1;
  const candidates = writes.slice(Math.max(0, end - reach), end).filter((write) => {
    const commit = write.transaction.end?.command;
    const isRecent = confirmedAt(state.since === undefined ? commit : write.command) >= written - reportDelay;
    return commit && commit.from <= time && isRecent && !used.has(write) && canCause(write, state.cause);
  });
  if (candidates.length < 2) return candidates[0];
  const id = state.key.slice(state.key.indexOf('/') + 1).split(',');
  const fields = state.cause === 'insert' ? Object.values(parseRow(state.value ?? undefined) ?? {}) : id;
  const ranked = candidates.map((write) => {
    const [sql, ...parameters] = (write.command.args as unknown[]).map(String);
    const mentions = fields.filter((field) => parameters.includes(String(field)) || sql?.includes(`'${field}'`));
    return { write, mentions: mentions.length, commit: write.transaction.end?.command.to ?? time };
  });
  return ranked.sort((a, b) => a.mentions - b.mentions || a.commit - b.commit).at(-1)?.write;
}

function canCause({ action }: Write, cause: string): boolean {
  const mayUpsert = action === 'INSERT INTO' && cause === 'update';
  return mayUpsert || action === 'MERGE INTO' || action.startsWith(cause.toUpperCase());
}
