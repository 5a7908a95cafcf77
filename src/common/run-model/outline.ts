/** Builds the outline of a request, job or delivery from its operations. */
import { commandRole } from '../commands/traits.ts';
import type { Outline, OutlineLock, OutlineStep, OutlineTransaction } from '../protocol/outline.ts';
import { dialectOf, isStatement } from '../sql/analyze.ts';
import { sqlRole } from '../sql/roles.ts';
import type { Operation } from './model-types.ts';
import { factsOf } from './outline-facts.ts';
import { RunModel } from './run-model.ts';
import { rowCountOf, sqlOf, writesOf } from './sql-commands.ts';
import { endingOf, isAborted, type Transaction } from './sql-transactions.ts';

/** A command or call with its events as in a history, and what a history does not record about it. Its `op` is negative if it is in no history. */
export interface OutlineOperation extends Operation {
  /** The step's text. */
  readonly text: string;
  /** Needed for a call and a handoff. Other kinds follow from the operation's name. */
  readonly kind?: OutlineStep['kind'] | undefined;
  /** The handoff whose thread ran it. */
  readonly handoff?: OutlineOperation | undefined;
  /** The result of `isolationOf`. */
  readonly isolation?: string | undefined;
  /** The names of the locks that it acquired, and of those that were not held after it. */
  readonly acquired?: readonly string[] | undefined;
  readonly released?: readonly string[] | undefined;
  /** Whether its connection closed after it. */
  readonly isLast?: boolean | undefined;
}

export interface OutlineHeader
  extends Pick<Outline, 'id' | 'kind' | 'name' | 'client' | 'pid' | 'reloaded' | 'status' | 'isPartial'> {
  /** Set if the operations can come from concurrent tasks, so that their order proves nothing. */
  readonly isMixed?: boolean | undefined;
}

const defaultIsolation = { postgres: 'read committed', mariadb: 'repeatable read' } as const;

const kinds: Readonly<Record<string, OutlineStep['kind']>> = {
  'rabbitmq.publish': 'message',
  'redis.publish': 'message',
  'redis.spublish': 'message',
  'redis.xadd': 'message',
  'rabbitmq.ack': 'acknowledgment',
  'redis.xack': 'acknowledgment',
};

/** @param all in the order in which they were sent. Those that only set up a connection get no step. */
export function outlineOf({ isMixed, ...header }: OutlineHeader, all: readonly OutlineOperation[]): Outline {
  const model = new RunModel();
  for (const { invoke, completion } of all) for (const event of [invoke, completion]) if (event) model.add(event);
  const operations = all.filter((one) => isStep(one, model.transactionOf(one)));
  const members = Map.groupBy(operations.keys(), (at) => model.transactionOf(operations[at] as Operation));
  const spans = [...members].flatMap(([transaction, positions]) => {
    if (!transaction) return [];
    const own = positions.map((at) => operations[at] as OutlineOperation);
    const unended = own.at(-1)?.isLast ? 'rolled-back' : header.isPartial ? 'unknown' : 'open';
    const outcome = outcomeOf(transaction) ?? unended;
    return { own, outcome, from: positions[0] ?? 0, to: outcome === 'open' ? undefined : positions.at(-1) };
  });
  const spanOf = new Map(spans.flatMap(({ own }, at) => own.map((one) => [one, at])));
  const during = new Map<OutlineOperation, number>();
  for (const [i, { own, from, to }] of isMixed ? [] : spans.entries())
    for (const one of operations.slice(from + 1, to))
      if (own[0]?.handoff === one.handoff && spanOf.get(one) !== i) during.set(one, i);
  const statements = operations.filter(({ invoke }) => isStatement(invoke.operation));
  const servers = new Map(statements.map(({ invoke }) => [invoke.connection, invoke.service ?? '']));
  const connectionOf = ({ invoke }: Operation): number => [...servers.keys()].indexOf(invoke.connection);

  const steps = operations.map((operation): OutlineStep => {
    const { invoke, completion, text, kind, handoff } = operation;
    const isSql = isStatement(invoke.operation);
    return {
      kind: kind ?? (isSql ? 'statement' : (kinds[invoke.operation] ?? 'command')),
      op: found(invoke.op),
      time: invoke.time,
      operation: invoke.operation,
      text,
      outcome: completion?.type ?? 'pending',
      connection: isSql ? connectionOf(operation) : undefined,
      transaction: spanOf.get(operation),
      during: during.get(operation),
      handoff: handoff && found(operations.indexOf(handoff)),
      line: invoke.line,
      stack: invoke.stack,
    };
  });
  const transactions = spans.map(({ own, outcome }): OutlineTransaction => {
    const first = own[0] as OutlineOperation;
    const chosen = own.findLast(({ isolation }) => isolation)?.isolation;
    const isolation = chosen ?? defaultIsolation[dialectOf(first.invoke.operation)];
    return { connection: connectionOf(first), isolation, isDefault: chosen ? undefined : true, outcome };
  });
  const times = operations.map(({ invoke, completion }) => (completion ?? invoke).time);
  const outline = {
    ...header,
    since: steps[0]?.time ?? 0,
    until: Math.max(0, ...times),
    connections: [...servers.values()],
    transactions,
    locks: locksOf(operations, (at) => spans[steps[at]?.transaction ?? -1]),
    steps,
  };
  return { ...outline, facts: isMixed ? [] : factsOf(outline, operations) };
}

const found = (position: number): number | undefined => (position < 0 ? undefined : position);

function isStep(operation: OutlineOperation, transaction: Transaction | undefined): boolean {
  const { invoke, completion, kind, acquired } = operation;
  const sql = sqlOf(operation);
  if (kind || acquired) return true;
  // The driver sends the script itself next.
  if (!sql) return commandRole(invoke.operation) !== 'setup' && !completion?.error?.startsWith('NOSCRIPT');
  const role = sqlRole(sql);
  // MySQL begins the transaction at the next statement.
  if (sql.verb === 'SET' && sql.step === 'begin') return false;
  if (!transaction) return role !== 'setup' && role !== 'commit' && role !== 'rollback';
  return role !== 'setup' || sql.step !== undefined || endingOf(transaction)?.command.invoke === invoke;
}

function outcomeOf(transaction: Transaction): OutlineTransaction['outcome'] | undefined {
  const ending = endingOf(transaction) ?? transaction.endings.at(-1);
  if (!ending) return transaction.prepare && 'prepared';
  const { commits, command } = ending;
  if (!commits || command.outcome === 'fail' || isAborted(transaction)) return 'rolled-back';
  return command.outcome === 'ok' ? 'committed' : command.outcome === 'pending' ? 'open' : 'unknown';
}

function locksOf(
  operations: readonly OutlineOperation[],
  spanAt: (position: number) => { readonly to: number | undefined } | undefined,
): OutlineLock[] {
  const locks: OutlineLock[] = [];
  const rows = new Set<string>();
  for (const [from, operation] of operations.entries()) {
    for (const name of operation.acquired ?? []) {
      const to = found(operations.findIndex(({ released }, at) => at >= from && released?.includes(name)));
      locks.push({ kind: 'named', name, from, to });
    }
    if (operation.completion?.type !== 'ok') continue;
    const [sql, span] = [sqlOf(operation), spanAt(from)];
    const written = span ? writesOf(operation).map(({ table }) => table) : [];
    const to = span ? span.to : from;
    // MySQL locks the gap where a row would be.
    const locksRead = sql?.lock && (rowCountOf(operation) !== 0 || dialectOf(operation.invoke.operation) === 'mariadb');
    for (const name of [...written, ...(locksRead ? sql.reads.slice(0, 1) : [])])
      if (rows.size < rows.add(`${to} ${name}`).size) locks.push({ kind: 'rows', name, from, to });
  }
  return locks;
}
