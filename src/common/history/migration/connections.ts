/** Infers the connection and transaction of each SQL statement in a history that records neither. */
import type { HistoryEvent, Invoke } from '../../protocol/history.ts';
import { ConnectionLog, type SentCommand } from '../../run-model/connection-log.ts';
import { tableOf } from '../../run-model/json-rows.ts';
import { runModelOf } from '../../run-model/run-model.ts';
import { appendTo } from '../../run-model/sorted-lists.ts';
import { sqlOf, writesOf } from '../../run-model/sql-commands.ts';

interface Connection {
  /** Whether it is in a transaction. */
  isOpen: boolean;
  hasFailed: boolean;
  pending: number;
}

export function withConnections(events: readonly HistoryEvent[]): HistoryEvent[] {
  const first = assign(events, new Set());
  const outside = writesOutside(first);
  return outside.size > 0 ? assign(events, outside) : first;
}

/** @param outside the statements that ran on a connection of their own */
function assign(events: readonly HistoryEvent[], outside: ReadonlySet<number>): HistoryEvent[] {
  const log = new ConnectionLog();
  /** Each operation's connections to a database, in the order of their latest replies. */
  const pools = new Map<string, Connection[]>();
  const statements = new Map<number, SentCommand & { pool: Connection[]; connection: Connection }>();
  const committed = writesBeforeCommit(events);
  return events.map((event) => {
    if (event.type === 'invoke' && sqlOf({ invoke: event, completion: undefined })) {
      const pool = outside.has(event.op) ? [] : (pools.get(senderOf(event)) ?? []);
      if (!outside.has(event.op)) pools.set(senderOf(event), pool);
      const connection = connectionFor(event, pool);
      const sent = log.sent(connection, event);
      connection.pending++;
      connection.isOpen ||= sent.fields.transaction !== undefined;
      statements.set(event.op, { ...sent, pool, connection });
      return { ...event, ...sent.fields };
    }
    if (!('op' in event) || event.type === 'invoke') return event;
    const statement = statements.get(event.op);
    if (!statement) return event;
    const { pool, connection, fields } = statement;
    const transaction = statement.completed(
      event.type,
      (committed.has(event.op) && !outside.has(event.op)) || undefined,
    );
    Object.assign(connection, { isOpen: transaction !== undefined, hasFailed: event.type !== 'ok' });
    connection.pending--;
    pool.push(...pool.splice(pool.indexOf(connection), 1));
    return { ...event, ...fields, transaction };
  });
}

const senderOf = ({ parent, service }: Invoke): string => `${parent} ${service}`;

/** An operation can run several transactions at once. A statement then continues the one that was answered last. */
function connectionFor(invoke: Invoke, pool: Connection[]): Connection {
  const begins = sqlOf({ invoke, completion: undefined })?.steps[0] === 'begin';
  // A BEGIN after an error starts a retry, which abandons the failed transaction.
  if (begins) for (const one of pool) one.isOpen &&= !one.hasFailed;
  const open = pool.filter(({ isOpen }) => isOpen);
  const known = begins
    ? undefined
    : (open.findLast(({ pending }) => pending === 0) ?? open.at(-1) ?? pool.findLast(({ hasFailed }) => !hasFailed));
  const connection = known ?? { isOpen: false, hasFailed: false, pending: 0 };
  if (!known) pool.push(connection);
  return connection;
}

/** Returns the writes that a COMMIT follows. They were in a transaction even without a BEGIN, as autocommit was off. */
function writesBeforeCommit(events: readonly HistoryEvent[]): Set<number> {
  const found = new Set<number>();
  const writes = new Map<string, number[]>();
  for (const invoke of events.filter((event) => event.type === 'invoke')) {
    const sql = sqlOf({ invoke, completion: undefined });
    if (sql?.writes.length && !sql.ends) appendTo(writes, senderOf(invoke), invoke.op);
    if (sql?.ends === 'commit' && !sql.isTwoPhase) for (const op of writes.get(senderOf(invoke)) ?? []) found.add(op);
    if (sql?.ends || sql?.steps.includes('begin')) writes.delete(senderOf(invoke));
  }
  return found;
}

/** Returns the writes that a journal shows apart from the commit of the transaction that they seem to be in. */
function writesOutside(events: readonly HistoryEvent[]): Set<number> {
  const model = runModelOf(events);
  const found = new Set<number>();
  const latest = new Map<number, number>();
  for (const state of model.states) {
    const { command, write } = (state.by && model.causeOf(state)) || {};
    if (!command || !write || !model.transactionOf(write) || sqlOf(write)?.ends) continue;
    if (!writesOf(write).some(({ table }) => table === tableOf(state.key))) continue;
    if (command === write) found.add(write.op);
    if (state.transaction === undefined) continue;
    // One COMMIT cannot commit two transactions, so the earlier one was a lone write.
    const earlier = latest.get(command.op) ?? write.op;
    if (earlier !== write.op) found.add(earlier);
    latest.set(command.op, write.op);
  }
  return found;
}
