/** Groups a run's SQL statements into transactions. */

import { isStatement } from '../../../src/protocol/command-classification.ts';
import { dialectOf, statementsOf, writesIn } from '../../../src/protocol/sql-statements.ts';
import { fieldOf } from '../../model/json-rows.ts';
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
  /** The number of overlapping transactions that this object represents, and how many of them have ended. */
  begun: number;
  ended: number;
  /** The statements that tried to commit the transaction and were not rejected. */
  readonly commits: Operation[];
}

const parsed = new Map<string, ParsedSql>();
const maxCachedStatements = 5000;
const maxLabelLength = 72;

/** Parses a command's SQL, or returns undefined if it is not a SQL statement. */
export function sqlOf(command: Operation): ParsedSql | undefined {
  const [sql] = argumentsOf(command);
  return isStatement(command.name) && typeof sql === 'string' ? parseSql(sql, command.name) : undefined;
}

/** Returns whether a statement wrote at least one row. */
export function isWrite(statement: Operation): boolean {
  return (
    statement.outcome === 'ok' && !!sqlOf(statement)?.tables.length && fieldOf(statement.reply, 'rowCount') !== '0'
  );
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
  const outerQuery = shape.replace(/\([^()]*\)/g, '').replace(/\([^()]*\)/g, '');
  const source = /\b(?:from|table)\s+(?:\w+\.)?(\w+)/i.exec(outerQuery) ?? /^select\s+(\w+)\(/i.exec(shape);
  const joins = shape.match(/\bjoin\b/gi)?.length ?? 0;
  const action = /\b(do|duplicate\s+key)\s+update\b/i.test(shape) ? 'UPSERT' : write?.action.split(' ')[0];
  const name = write ? `${action} ${write.table}` : `${verb || 'SQL'} ${source?.[1] ?? ''}`.trim();
  const gid = /(?:prepared|transaction|xa\s+\w+)\s+E?('[^;]*')[^']*$/i.exec(sql)?.[1]?.replace(/'|\s/g, '');
  const result: ParsedSql = {
    label: ending
      ? verb
      : name.length > maxLabelLength
        ? 'SQL'
        : joins > 0 && !write
          ? `${name} + ${joins} JOIN`
          : name,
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
 * Maps statements to their explicit transactions. Histories do not identify connections, so transactions that one
 * operation runs concurrently on the same database are treated as one transaction with several commits.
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
    if (sql.begins) {
      const current = open.get(session);
      const isHealthy = current?.statements
        .slice(-current.begun)
        .every(({ outcome }) => outcome === 'ok' || outcome === 'pending');
      if (current && isHealthy && sql.label === 'BEGIN') current.begun++;
      else open.set(session, { statements: [], commits: [], begun: 1, ended: 0 });
    }
    const isSecondPhase = sql.gid !== undefined && sql.ends !== 'prepare';
    const transaction = (isSecondPhase && prepared.get(branch)) || open.get(session);
    if (!transaction) continue;
    transactions.set(command, transaction);
    transaction.statements.push(command);
    if (sql.ends && open.get(session) === transaction && ++transaction.ended === transaction.begun)
      open.delete(session);
    if (command.outcome === 'fail') continue;
    if (sql.ends === 'commit') transaction.commits.push(command);
    if (sql.ends === 'prepare') {
      transaction.prepare = command;
      prepared.set(branch, transaction);
    }
  }
  return transactions;
}
