/** Groups a run's SQL statements into transactions. */
import { isStatement } from '../../../src/protocol/command-classification.ts';
import { dialectOf, statementsOf, writesIn } from '../../../src/protocol/sql-statements.ts';
import type { Operation } from '../../model/run-types.ts';
import { argumentsOf, type RunIndex } from './run-index.ts';

export interface ParsedSql {
  /** A short name, such as 'UPDATE account' or 'XA PREPARE'. */
  readonly label: string;
  readonly begins: boolean;
  readonly ends: 'prepare' | 'commit' | 'rollback' | undefined;
  /** The global transaction ID, if the statement is a step of two-phase commit. */
  readonly gid: string | undefined;
  /** The tables that the statement writes to. */
  readonly tables: readonly string[];
  /** Whether the statement changes the schema or terminates a session. */
  readonly isAdministrative: boolean;
}

export interface Transaction {
  readonly statements: Operation[];
  prepare?: Operation;
  /** The statements that tried to commit the transaction and were not rejected. */
  readonly commits: Operation[];
}

const parsed = new Map<string, ParsedSql>();
const maxCachedStatements = 5000;

/** Parses a command's SQL, or returns undefined if it is not a SQL statement. */
export function sqlOf(command: Operation): ParsedSql | undefined {
  const [sql] = argumentsOf(command);
  return isStatement(command.name) && typeof sql === 'string' ? parseSql(sql, command.name) : undefined;
}

export function parseSql(sql: string, operation: string): ParsedSql {
  const cached = parsed.get(sql);
  if (cached) return cached;
  const statements = statementsOf(sql, dialectOf(operation));
  const ending = statements.findLast(
    ({ verb, shape }) => /COMMIT|ROLLBACK|PREPARE TRANSACTION|XA PREPARE/.test(verb) && !/\bto\b/i.test(shape),
  );
  const { verb = '', shape = '' } = ending ?? statements.at(-1) ?? {};
  const writes = statements.flatMap((statement) => writesIn(statement.shape));
  const write = writes.at(-1);
  const source = /\b(?:from|table)\s+(?:\w+\.)?(\w+)/i.exec(shape) ?? /^select\s+(\w+)\(/i.exec(shape);
  const joins = shape.match(/\bjoin\b/gi)?.length ?? 0;
  const name = write ? `${write.action.split(' ')[0]} ${write.table}` : `${verb || 'SQL'} ${source?.[1] ?? ''}`.trim();
  const gid = /(?:prepared|transaction|xa\s+\w+)\s+E?('[^;]*')[^']*$/i.exec(sql)?.[1]?.replace(/'|\s/g, '');
  const result: ParsedSql = {
    label: ending ? verb : joins > 0 && !write ? `${name} + ${joins} JOIN` : name,
    begins: statements.some((one) => /BEGIN|XA START/.test(one.verb) || /^set\s+autocommit\s*=\s*0/i.test(sql)),
    ends: ending && (verb.includes('COMMIT') ? 'commit' : verb.includes('ROLLBACK') ? 'rollback' : 'prepare'),
    gid: ending && verb.includes(' ') ? (gid ?? '') : undefined,
    tables: writes.map(({ table }) => table),
    isAdministrative: /^(ALTER|DROP|KILL)$/.test(verb) || shape.includes('pg_terminate_backend'),
  };
  if (parsed.size >= maxCachedStatements) parsed.clear();
  parsed.set(sql, result);
  return result;
}

/**
 * Maps statements to their explicit transactions. Histories do not identify connections, so an operation is assumed to
 * have at most one open transaction per database.
 */
export function transactionsOf(run: RunIndex): Map<Operation, Transaction> {
  const transactions = new Map<Operation, Transaction>();
  const open = new Map<string, Transaction>();
  const prepared = new Map<string, Transaction>();
  for (const command of run.operations) {
    const sql = sqlOf(command);
    if (!sql) continue;
    const session = `${command.service} ${command.parent}`;
    const branch = `${command.service} ${sql.gid || run.requestIdOf(command.op)}`;
    if (sql.begins) open.set(session, { statements: [], commits: [] });
    const isSecondPhase = sql.gid !== undefined && sql.ends !== 'prepare';
    const transaction = (isSecondPhase && prepared.get(branch)) || open.get(session);
    if (!transaction) continue;
    transactions.set(command, transaction);
    transaction.statements.push(command);
    if (sql.ends && open.get(session) === transaction) open.delete(session);
    if (command.outcome === 'fail') continue;
    if (sql.ends === 'commit') transaction.commits.push(command);
    if (sql.ends === 'prepare') {
      transaction.prepare = command;
      prepared.set(branch, transaction);
    }
  }
  return transactions;
}
