/** Finds the command that caused each change. Observers report changes late, so their order in the history misleads. */
import type { ServerState } from '../../../src/protocol/history.ts';
import { isDatabase } from '../../../src/protocol/server-kinds.ts';
import { fieldOf, parseRow, rowIdOf, tableOf } from '../../model/json-rows.ts';
import type { Operation } from '../../model/run-types.ts';
import { lastIndex, startTime } from '../../model/sorted-lists.ts';
import type { ObservedChange } from './draft-row.ts';
import { argumentsOf, isStreamEntry, type RunIndex } from './run-index.ts';
import { sqlOf, type Transaction } from './sql-transactions.ts';

/** Changes by the command that caused them. The key `undefined` holds the changes that have no known cause. */
export type ChangesByCause = ReadonlyMap<Operation | undefined, ObservedChange[]>;

/** The number of recent commands that are considered as a change's cause. */
const maxCandidates = 40;
/** How much later than the write a journal's timestamp can be, in nanoseconds. */
const journalSkew = 30e6;
/** Maximum delay between a command's response and the report of its change, in nanoseconds. */
const reportDelay = 1e9;

const writeCommand =
  /\.(set\w*|create|del\w*|unlink|eval\w*|fcall|xadd|xdel|hset\w*|hdel|incr\w*|put|register|cancel|prepare|commit|rollback|ack)$/;
const brokerCommands = new Map([
  ['prepared', /\.prepare$/],
  ['ended', /\.(commit|rollback)$/],
  ['delivered', /\.commit$/],
  ['acknowledged', /\.ack$/],
]);

export function changesByCause(run: RunIndex, transactions: ReadonlyMap<Operation, Transaction>): ChangesByCause {
  const candidates = Map.groupBy(
    run.operations.filter(({ outcome }) => outcome !== 'fail'),
    (command) => {
      const sql = sqlOf(command);
      if (!sql) return writeCommand.test(command.name) ? command.service : undefined;
      if (sql.gid !== undefined && sql.tables.length === 0) return `${command.service} prepared/${sql.gid}`;
      return sql.tables.length > 0 || !(sql.begins || sql.ends) ? `${command.process}>${command.service}` : undefined;
    },
  );
  const recent = (group: string, time: number): Operation[] => {
    const commands = candidates.get(group) ?? [];
    const end = lastIndex(commands, time, startTime) + 1;
    return commands.slice(Math.max(0, end - maxCandidates), end);
  };
  const result = new Map<Operation | undefined, ObservedChange[]>();
  /** Returns whether a command is already known to have committed another transaction or changed the same key. */
  const isTaken = (command: Operation, { key, transaction, cause }: ServerState): boolean =>
    result
      .get(command)
      ?.some(
        ({ event }) =>
          (event.by && transaction !== undefined) ||
          event.key === key ||
          (brokerCommands.has(cause) && event.cause === cause),
      ) ?? false;

  /** For each commit, the statement that wrote the changes attributed to it. */
  const firstWrites = new Map<Operation, Operation>();
  const findCommit = (event: ServerState, group: readonly ObservedChange[]): Operation | undefined => {
    const { by, service, time, since = time } = event;
    const commitOf = (statement: Operation): Operation | undefined => {
      // Among concurrent transactions, a lone change cannot be told from a statement that committed by itself.
      if (group.length === 1 && (transactions.get(statement)?.begun ?? 1) > 1) return statement;
      const commits = transactions
        .get(statement)
        ?.commits.filter(({ from }) => from >= statement.from && from <= time) ?? [statement];
      return commits.find((commit) => commit.outcome === 'ok' && !isTaken(commit, event)) ?? commits.at(-1);
    };
    const tables = group.map((change) => tableOf(change.event.key));
    const ids = new Set<unknown>(group.map((change) => rowIdOf(change.event.key).split(',')[0]));
    const latest = Math.min(time, (group.at(-1)?.event.since ?? time) + journalSkew);
    // Each mismatch is expressed as a distance in nanoseconds from the journal's timestamp.
    const statement = cheapest(recent(`${by}>${service}`, latest), (one) => {
      if (one.outcome === 'ok' && since - (one.to ?? since) > reportDelay) return Infinity;
      const commit = commitOf(one);
      const writes =
        fieldOf(one.reply, 'rowCount') !== '0' && sqlOf(one)?.tables.some((table) => tables.includes(table));
      const early = (transactions.get(one)?.statements[0] ?? one).from - since;
      const late = since - (one.to ?? one.from) - (writes ? journalSkew : 0);
      const isNamed = argumentsOf(one).some((argument) => ids.has(argument));
      const mismatch =
        (writes ? 0 : 150e6) + (isNamed ? 0 : 20e6) + (commit ? 0 : 300e6) + (one.outcome === 'ok' ? 0 : 10e6);
      return Math.max(0, early * 10, late) + mismatch + (isTaken(commit ?? one, event) ? 500e6 : 0);
    });
    const commit = statement && commitOf(statement);
    if (!statement || !commit) return statement;
    // One COMMIT cannot commit two transactions, so the earlier write must have run on another connection.
    const outside = firstWrites.get(commit);
    if (
      outside &&
      outside !== statement &&
      event.transaction &&
      transactions.get(commit)?.begun === 1 &&
      !result.has(outside)
    ) {
      result.set(outside, result.get(commit) ?? []);
      result.delete(commit);
    }
    firstWrites.set(commit, statement);
    return commit;
  };

  const findCause = (change: ObservedChange, group: readonly ObservedChange[]): Operation | undefined => {
    const { event } = change;
    const { service, key, value, time, cause } = event;
    if (event.by) return findCommit(event, group);
    if (isDatabase(run.model.service(service)?.kind)) {
      const step = value !== null ? 'prepare' : cause === 'committed' ? 'commit' : 'rollback';
      return recent(`${service} ${key}`, time).findLast((command) => sqlOf(command)?.ends === step);
    }
    const wasErased = (command: Operation): boolean =>
      run.model.faults.some(
        ({ kind, target, from }) =>
          kind === 'restart-empty' && target === service && from > command.from && from <= time && value === null,
      );
    if (cause === 'expired' || key === 'standing' || tableOf(key) === 'overdue') return undefined;
    const commands = recent(service, time).filter((one) => !wasErased(one));
    // A broker reports every message in order, whereas a poll of a key sees only the latest write.
    return cheapest(
      brokerCommands.has(cause) ? commands : commands.reverse(),
      (one) => mismatchOf(run, one, change) + (isTaken(one, event) ? 4 : 0),
    );
  };

  const groups = Map.groupBy(observedChanges(run), ({ event }) =>
    event.by && event.transaction ? `${event.service} ${event.transaction}` : event.index,
  );
  for (const group of groups.values()) {
    const cause = group[0] && findCause(group[0], group);
    const changes = result.get(cause) ?? [];
    for (const change of group) changes.push(change);
    result.set(cause, changes);
  }
  return result;
}

/** Rates how badly a command other than SQL fits a change: 0 for a perfect fit, or Infinity if it is not the cause. */
function mismatchOf(run: RunIndex, command: Operation, { event, before }: ObservedChange): number {
  const { name, reply, outcome, op } = command;
  const { key, value, cause, time } = event;
  const args = argumentsOf(command);
  if (name.startsWith('rocketmq.')) {
    const isSame =
      brokerCommands.get(cause)?.test(name) &&
      fieldOf(command.args, 'key') === fieldOf(parseRow(value ?? before ?? ''), 'key');
    return !isSame ? Infinity : outcome === 'ok' && time < (command.to ?? time) + reportDelay ? 0 : 1;
  }
  if (outcome === 'ok' && time > (command.to ?? time) + reportDelay) return Infinity;
  if (!/^(redis|zookeeper)\./.test(name)) {
    return (value ?? '').length < (before ?? '').length === name.endsWith('.cancel') ? 0 : Infinity;
  }
  if (!args.includes(isStreamEntry(key) ? tableOf(key) : key)) return Infinity;
  if (reply === rowIdOf(key)) return value === null ? Infinity : 0;
  if (reply === 0 || (name === 'redis.xadd' && outcome === 'ok')) return Infinity;
  if (/\.(set|create)$/.test(name)) return reply !== null && (value === '' || args.includes(value)) ? 0 : Infinity;
  if (!isStreamEntry(key)) return args.includes(value ?? before) ? 1 : 2;
  return run.requestIdOf(op) === run.requestIdMentioned(key) ? 1 : Infinity;
}

/** Returns the first item with the lowest finite cost. */
function cheapest<T>(items: readonly T[], costOf: (item: T) => number): T | undefined {
  const costs = items.map(costOf);
  const lowest = Math.min(...costs);
  return Number.isFinite(lowest) ? items[costs.indexOf(lowest)] : undefined;
}

/** Returns whether a value describes a Redis stream and its consumer groups. */
export const isStreamSummary = (value: string | null): boolean => /^\{"length":\d+,"last":/.test(value ?? '');

/** Returns the state events that report a change, as opposed to an initial or repeated reading. */
function observedChanges({ states, operations }: RunIndex): ObservedChange[] {
  const values = new Map<string, string | null>();
  const journaled = new Set(states.flatMap(({ by, service, key }) => (by ? `${service} ${key}` : [])));
  const start = operations[0]?.from ?? Infinity;
  return states.flatMap((event) => {
    const id = `${event.service} ${event.key}`;
    const isReading = event.cause === 'seen';
    // A reading can overtake the journal entry that reports the same change.
    if (isStreamSummary(event.value) || (isReading && event.time > start && journaled.has(id))) return [];
    const before = values.get(id) ?? null;
    values.set(id, event.value);
    return (isReading && event.time <= start) || (before === event.value && !event.by) ? [] : { event, before };
  });
}
