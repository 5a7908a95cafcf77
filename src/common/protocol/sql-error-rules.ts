/**
 * Decides which errors a SQL statement can get. An error is omitted if the statement's text leaves any doubt.
 * Source: https://www.postgresql.org/docs/current/transaction-iso.html
 */
import { statementsOf } from './sql-statements.ts';

type PostgresError = '57P01' | '40001' | '40P01' | '57014';

/** The state of a Postgres session, as far as its statements reveal it. */
export interface SqlSession {
  readonly defaultIsolation: string;
  readonly transaction?: { readonly isolation: string; readonly hasWritten: boolean };
}

export const newSession: SqlSession = { defaultIsolation: 'read committed' };

const isolationLevel = /\b(serializable|repeatable read|read (?:un)?committed)\b/;
const accessesData = /^(select|insert|update|delete|merge|replace|with|lock)\b/;
const writes = /(^|[()] ?)(insert|update|delete|merge)\b/;
const locksRows = /\bfor (no key update|update|key share|share)\b/;
const commits = /^((commit|end)( work| transaction)?$|prepare transaction\b)/;

/** Splits SQL into lowercase statements, without comments or literals other than isolation levels. */
function shapesOf(sql: string): string[] {
  const unquoted = sql.toLowerCase().replace(/(_isolation\s*(?:=|to))\s*'([a-z ]+)'/g, '$1 $2');
  return statementsOf(unquoted).map(({ shape }) => shape.replace(/\s+/g, ' '));
}

function afterStatement(session: SqlSession, statement: string): SqlSession {
  const { defaultIsolation, transaction } = session;
  const level = isolationLevel.exec(statement)?.[0];
  if (/^(begin|start transaction)\b/.test(statement))
    return { defaultIsolation, transaction: { isolation: level ?? defaultIsolation, hasWritten: false } };
  if (/^(commit|end|abort|prepare transaction|rollback(?!( \w+)? to\b))\b/.test(statement)) return { defaultIsolation };
  if (/^(discard all|reset (all|default_transaction_isolation))/.test(statement)) return { ...session, ...newSession };
  if (/^set (session )?(characteristics .*isolation|default_transaction_isolation)/.test(statement))
    return { ...session, defaultIsolation: level ?? newSession.defaultIsolation };
  if (!transaction) return session;
  if (level && /^set (local )?transaction/.test(statement))
    return { defaultIsolation, transaction: { ...transaction, isolation: level } };
  return writes.test(statement) ? { defaultIsolation, transaction: { ...transaction, hasWritten: true } } : session;
}

export function sessionAfter(session: SqlSession, sql: string): SqlSession {
  return shapesOf(sql).reduce(afterStatement, session);
}

/** Returns whether the first statement commits or prepares the transaction. If it fails, the transaction is over. */
export function isCommit(sql: string): boolean {
  return commits.test(shapesOf(sql)[0] ?? '');
}

/** Returns the errors that the first statement in `sql` can get from Postgres. */
export function postgresErrors(sql: string, { defaultIsolation, transaction }: SqlSession): PostgresError[] {
  const [statement] = shapesOf(sql);
  if (!statement) return [];
  const isolation = transaction?.isolation ?? defaultIsolation;
  if (commits.test(statement) && isolation === 'serializable' && transaction?.hasWritten) return ['40001', '57P01'];
  if (!accessesData.test(statement)) return ['57P01'];

  const isWrite = writes.test(statement);
  const takesRowLocks = isWrite || locksRows.test(statement);
  const canConflict =
    isolation === 'serializable'
      ? takesRowLocks || (transaction !== undefined && /\bfrom (?!pg_)/.test(statement))
      : isolation === 'repeatable read' && takesRowLocks && /\b(update|delete|share|on conflict)\b/.test(statement);
  const takesLocks = takesRowLocks || /^lock\b|\bpg_advisory_(xact_)?lock/.test(statement);
  const errors: PostgresError[] = canConflict ? ['40001'] : [];
  if (takesLocks && !/\b(nowait|skip locked)\b/.test(statement)) errors.push('40P01');
  return [...errors, '57014', '57P01'];
}

/** Returns the errors that a statement can get from MariaDB. */
export function mariaDbErrors(sql: string): ('1317' | '1927')[] {
  const [statement] = shapesOf(sql);
  if (!statement) return [];
  return accessesData.test(statement) ? ['1317', '1927'] : ['1927'];
}
